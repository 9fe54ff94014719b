import APIResources
import Base
import JSON
import Objects
import Store

/// Objects of one type, as a list or a deletecollection answers with them.
struct DocumentList: Sendable {
    let definition: ResourceDefinition
    let metadata: JSON
    /// In the version that is served.
    let documents: [Document]

    func bytes(in format: ResponseFormat, now: WallTime) -> [UInt8] {
        switch format.shape {
        case .document, .aggregatedDiscovery:
            return concatenated
        case .partialMetadata, .partialMetadataList:
            let items = documents.map { ResourceDefinition.partialMetadata($0.servedJSON) }
            return format.bytes(of: [
                "kind": "PartialObjectMetadataList", "apiVersion": "meta.k8s.io/v1",
                "metadata": metadata, "items": .array(items),
            ])
        case .table(let include):
            let table = definition.table(
                documents.map(\.servedJSON), listMetadata: metadata, include: include, now: now)
            return format.bytes(of: table)
        }
    }

    /// The list as the stored texts one after the other.
    private var concatenated: [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(documents.reduce(256) { $0 + $1.bytes.count + 48 })
        bytes.append(contentsOf: "{\"kind\":\"\(definition.listKind)\",\"apiVersion\":\"".utf8)
        bytes.append(contentsOf: definition.resource.apiVersion.utf8)
        bytes.append(contentsOf: "\",\"metadata\":".utf8)
        metadata.write(into: &bytes)
        bytes.append(contentsOf: ",\"items\":[".utf8)
        for (index, document) in documents.enumerated() {
            if index > 0 { bytes.append(UInt8(ascii: ",")) }
            definition.renderer.append(document, namesType: definition.itemsNameType, to: &bytes)
        }
        bytes.append(contentsOf: "]}\n".utf8)
        return bytes
    }
}
