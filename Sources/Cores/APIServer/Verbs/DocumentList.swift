import APIResources
import Base
import JSON
import Objects
import Store

/// Objects of one type, as a list or a deletecollection answers with them.
struct DocumentList: Sendable {
    let definition: ResourceDefinition
    let metadata: JSON
    /// As they are stored, or as a webhook has converted them. They share the Store's bytes.
    var documents: [Document]

    /// A short list is written at once, and a long one as its client reads.
    func response(in format: ResponseFormat, now: WallTime) -> APIResponse {
        var response: APIResponse = APIResponse(
            code: 200, contentType: format.contentType, body: [])
        let storedBytes: Int = documents.reduce(0) { $0 + $1.bytes.count }
        let first: [Document] = storedBytes > ListPieces.bytesMin ? [] : piece(from: 0)
        if first.count == documents.count {
            response.body = bytes(of: first, in: format, now: now)
        } else {
            response.longList = LongList(self, format, now)
        }
        return response
    }

    /// The documents of one piece, in the version that is served. Defaults can make them far
    /// larger than they are stored.
    func piece(from start: Int, bytesMin: Int = ListPieces.bytesMin) -> [Document] {
        var piece: [Document] = []
        var bytes: Int = 0
        for stored in documents[start...] {
            guard bytes <= bytesMin else { break }
            let document: Document = definition.served(stored)
            bytes += document.bytes.count
            piece.append(document)
        }
        return piece
    }

    /// The whole list, if it had only these documents of the version that is served.
    func bytes(of documents: [Document], in format: ResponseFormat, now: WallTime) -> [UInt8] {
        switch format.shape {
        case .document, .aggregatedDiscovery:
            return concatenated(documents)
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
    private func concatenated(_ documents: [Document]) -> [UInt8] {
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
