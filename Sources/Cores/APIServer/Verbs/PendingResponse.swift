import APIResources
import Base
package import JSON
package import Objects
package import Store

/// An answer that waits for the revision of its transaction.
package struct PendingResponse: Sendable {
    enum Body: Sendable {
        /// A document as it is stored, without `resourceVersion`.
        case document(JSON, ResourceDefinition)
        /// A document as a dry run leaves it: it has no version, because it was never stored.
        case unversioned(JSON, ResourceDefinition)
        /// A document that has no version of its own, such as a Status.
        case plain(JSON)
        /// A document whose `metadata.resourceVersion` is the revision, such as a Scale.
        case derived(JSON)
        /// What a deletecollection has found. It is written only when it is sent.
        indirect case list(DocumentList)
    }

    var code: Int
    var body: Body
    var format: ResponseFormat
    var warnings: [String]
    /// What the ``ObjectWrite`` gets where a client gets something else: a deletion's Status.
    var written: JSON?
    var wall: WallTime
    /// The text of a document that the transaction stores. To add its version is cheaper than to
    /// write the document again.
    var text: [UInt8]?
    var auditAnnotations: [AuditAnnotation] = []

    /// The answer, once the transaction is committed in that revision.
    package func finish(at revision: Revision) -> APIResponse {
        var response: APIResponse = unadorned(at: revision)
        response.headers = APIResponse.warningHeaders(warnings)
        response.auditAnnotations = auditAnnotations
        return response
    }

    private func stored(in revision: Revision) -> [UInt8]? {
        guard let text, format.shape == .document, case .document(_, let definition) = body,
            var bytes = definition.renderer.text(text, version: revision)
        else { return nil }
        bytes.append(UInt8(ascii: "\n"))
        return bytes
    }

    private func unadorned(at revision: Revision) -> APIResponse {
        if let bytes = stored(in: revision) {
            return APIResponse(code: code, contentType: format.contentType, body: bytes)
        }
        let json: JSON
        switch body {
        case .list(let list):
            return list.response(in: format, now: wall)
        case .plain(let document):
            json = document
        case .unversioned(let document, let definition):
            json = format.rendered(document, definition, now: wall)
        case .derived(let document):
            json = format.rendered(
                document.withResourceVersion(revision), .scales, now: wall)
        case .document(let document, let definition):
            json = format.rendered(
                document.withResourceVersion(revision), definition, now: wall)
        }
        return APIResponse(
            code: code, contentType: format.contentType, body: format.bytes(of: json))
    }

    /// What was stored as that text, which spares reading it; nil when it is not known.
    package func value(of stored: [UInt8]) -> JSON? {
        guard let text, text == stored, case .document(let document, _) = body else { return nil }
        return document
    }

    /// The result for a controller, once the transaction is committed in that revision.
    package func result(at revision: Revision) -> WriteResult {
        if let written { return .success(written.withResourceVersion(revision)) }
        switch body {
        case .list(let list): return .success(["metadata": list.metadata])
        case .plain(let document), .unversioned(let document, _): return .success(document)
        case .derived(let document), .document(let document, _):
            return .success(document.withResourceVersion(revision))
        }
    }
}

extension APIResponse {
    /// RFC 7234 §5.5, as Kubernetes sends them: code 299 and no agent, and each once.
    static func warningHeaders(_ warnings: [String]) -> [Header] {
        var told: Set<String> = []
        return warnings.prefix(warningsMax).filter { told.insert($0).inserted }.map { text in
            var quoted = ""
            for character in text.unicodeScalars {
                switch character {
                case "\"", "\\": quoted += "\\" + String(character)
                case "\0"..<" ", "\u{7F}": quoted += " "
                default: quoted.unicodeScalars.append(character)
                }
            }
            return Header("Warning", "299 - \"\(quoted)\"")
        }
    }

    /// The refusal as a client sees it.
    package static func status(_ error: StatusError) -> APIResponse {
        var headers: [Header] = []
        if let seconds = error.retryAfterSeconds {
            headers.append(Header("Retry-After", String(seconds)))
        }
        return APIResponse(
            code: error.code, headers: headers, body: ResponseFormat.json.bytes(of: error.json))
    }
}
