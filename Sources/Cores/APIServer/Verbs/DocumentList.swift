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
        let renderer: DocumentRenderer = definition.renderer
        let apiVersion: String = format.isBeta ? "meta.k8s.io/v1beta1" : "meta.k8s.io/v1"
        switch format.shape {
        case .document, .aggregatedDiscovery:
            let list: JSON = empty(definition.listKind, definition.resource.apiVersion)
            return text(of: list, with: documents) {
                renderer.append($0, namesType: definition.itemsNameType, to: &$1)
            }
        case .partialMetadata, .partialMetadataList:
            return text(of: empty("PartialObjectMetadataList", apiVersion), with: documents) {
                renderer.appendMetadata(of: $0, as: apiVersion, to: &$1)
            }
        case .table(let include):
            var table: JSON = definition.table(
                [], listMetadata: metadata, include: include, now: now)
            table["apiVersion"] = .string(apiVersion)
            return text(of: table, with: definition.inRowOrder(documents) { $0.parse() }) {
                definition.row(renderer.parseUnmanaged($0), now: now).write(into: &$1)
                $1.removeLast()
                $1 += ",\"object\":".utf8
                switch include {
                case .none: $1 += "null".utf8
                case .metadata: renderer.appendMetadata(of: $0, as: apiVersion, to: &$1)
                case .object: renderer.append($0, to: &$1)
                }
                $1.append(UInt8(ascii: "}"))
            }
        }
    }

    private func empty(_ kind: String, _ apiVersion: String) -> JSON {
        [
            "kind": .string(kind), "apiVersion": .string(apiVersion), "metadata": metadata,
            "items": [],
        ]
    }

    /// - Parameter list: its last member is an empty array, which gets an item for each document.
    private func text(
        of list: JSON, with documents: [Document], _ append: (Document, inout [UInt8]) -> Void
    ) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(documents.reduce(256) { $0 + $1.bytes.count + 48 })
        list.write(into: &bytes)
        bytes.removeLast(2)
        for (index, document) in documents.enumerated() {
            if index > 0 { bytes.append(UInt8(ascii: ",")) }
            append(document, &bytes)
        }
        bytes += "]}\n".utf8
        return bytes
    }
}
