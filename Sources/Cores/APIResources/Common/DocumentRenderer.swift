package import JSON
import Objects
package import Store

/// Serves stored documents without parsing them. A stored document begins
/// `{"apiVersion":…,"kind":…,"metadata":{` and has no `resourceVersion`; it is spliced in there.
package struct DocumentRenderer: Sendable {
    private let prefix: [UInt8]

    init(_ resource: Resource) {
        let kind = "\"kind\":\"\(resource.kind)\""
        prefix = Array(
            "{\"apiVersion\":\"\(resource.apiVersion)\",\(kind),\"metadata\":{".utf8)
    }

    /// Whether a document is kept in the version and kind that are served.
    func isOwn(_ document: Document) -> Bool { document.bytes.starts(with: prefix) }

    private static let barePrefix = Array("{\"metadata\":{".utf8)
    private static let versionName = Array("\"resourceVersion\":\"".utf8)

    /// Appends the document with its version. Stored text of another shape, which only an older
    /// podmesh could have written, is appended as it is.
    ///
    /// - Parameter namesType: whether `apiVersion` and `kind` are written.
    package func append(
        _ document: Document, version: Revision? = nil, namesType: Bool = true,
        to output: inout [UInt8]
    ) {
        let bytes = document.bytes
        guard bytes.count > prefix.count, bytes.starts(with: prefix) else {
            output.append(contentsOf: bytes)
            return
        }
        output.append(contentsOf: namesType ? prefix : Self.barePrefix)
        output.append(contentsOf: Self.versionName)
        output.append(contentsOf: (version ?? document.modRevision).description.utf8)
        output.append(UInt8(ascii: "\""))
        if bytes[prefix.count] != UInt8(ascii: "}") { output.append(UInt8(ascii: ",")) }
        output.append(contentsOf: bytes[prefix.count...])
    }

    /// The text of a stored document with a version; nil when it has another shape.
    package func text(_ bytes: [UInt8], version: Revision) -> [UInt8]? {
        guard bytes.starts(with: prefix) else { return nil }
        var output: [UInt8] = []
        output.reserveCapacity(bytes.count + 48)
        append(
            Document(bytes: bytes, createRevision: version, modRevision: version), to: &output)
        return output
    }

    /// The text of `metadata.labels` in a stored document, or nil when it has none.
    func labels(of document: Document) -> ArraySlice<UInt8>? {
        guard isOwn(document) else { return nil }
        return document.bytes.withUnsafeBufferPointer { bytes in
            var scanner: JSONScanner = JSONScanner(bytes, at: prefix.count - 1)
            return scanner.find("labels") ? document.bytes[scanner.skipValue()] : nil
        }
    }

    /// Appends the document's `PartialObjectMetadata`.
    package func appendMetadata(
        of document: Document, as apiVersion: String, to output: inout [UInt8]
    ) {
        output += "{\"kind\":\"PartialObjectMetadata\",\"apiVersion\":\"".utf8
        output += apiVersion.utf8
        output += "\",\"metadata\":{".utf8
        output += Self.versionName
        output += document.modRevision.description.utf8
        output.append(UInt8(ascii: "\""))
        document.bytes.withUnsafeBufferPointer { bytes in
            var scanner: JSONScanner = JSONScanner(bytes)
            let members: Range<Int> =
                scanner.find("metadata") ? scanner.skipValue().dropFirst().dropLast() : 0..<0
            if !members.isEmpty { output.append(UInt8(ascii: ",")) }
            output += scanner[members]
        }
        output += "}}".utf8
    }

    /// The document without its managed fields, which are often half of its text.
    package func parseUnmanaged(_ document: Document) -> JSON {
        let text: [UInt8] = document.bytes.withUnsafeBufferPointer { bytes in
            var scanner: JSONScanner = JSONScanner(bytes)
            guard scanner.find("metadata"), scanner.find("managedFields") else {
                return document.bytes
            }
            let managed: Range<Int> = scanner.skipValue()
            var text: [UInt8] = []
            text.reserveCapacity(bytes.count)
            text += scanner[0..<managed.lowerBound]
            text += "[]".utf8
            text += scanner[managed.upperBound..<bytes.count]
            return text
        }
        return JSON(stored: text).withResourceVersion(document.modRevision)
    }
}
