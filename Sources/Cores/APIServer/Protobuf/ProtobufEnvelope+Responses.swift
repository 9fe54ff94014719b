import APIResources
import APISchema
import APITypes
import Base
import JSON
import Objects

extension ProtobufEnvelope {
    package static let streamMediaType: String = mediaType + ";stream=watch"

    /// The body for the JSON of an object, a list or a Status; nil when its kind has no protobuf
    /// form, as a custom resource or a Table.
    package static func body(of text: [UInt8]) -> [UInt8]? {
        encode(text) { encoder, form in
            encoder.writeHead(form)
            let start: Int = encoder.writer.begin(2)
            encoder.writeContent(form)
            encoder.writer.end(start)
        }
    }

    /// The body of a list up to its items.
    ///
    /// - Parameter list: has no items.
    static func head(ofList list: [UInt8], itemBytes: Int) -> [UInt8] {
        let metadata: [UInt8] = encode(list) { $0.writeContent($1) } ?? []
        let head: [UInt8]? = encode(list) { encoder, form in
            encoder.writeHead(form)
            encoder.writer.announce(2, byteCount: metadata.count + itemBytes)
        }
        return (head ?? []) + metadata
    }

    static func items(ofList list: [UInt8]) -> [UInt8] {
        encode(list) { $0.writeItems($1) } ?? []
    }

    /// A `metav1.WatchEvent` behind its length in four bytes. Only its object has an envelope.
    static func frame(event type: String, _ text: [UInt8]) -> [UInt8] {
        let object: [UInt8] = body(of: text) ?? text
        var event: ProtobufWriter = ProtobufWriter(capacity: object.count)
        event.write(1, text: type)
        let start: Int = event.begin(2)
        event.write(1, bytes: object)
        event.end(start)
        let count: Int = event.count
        return [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: count >> $0) } + event.bytes
    }

    /// What a text says that it is.
    fileprivate struct Form {
        let apiVersion: String
        let kind: String
        /// Of the items, in a list.
        let plan: ProtobufPlan
        let isList: Bool

        /// One list has its two fields the other way round.
        var itemsNumber: UInt32 { apiVersion == "meta.k8s.io/v1beta1" ? 1 : 2 }
    }

    private static func encode(_ text: [UInt8], _ write: (inout ProtobufEncoder, Form) -> Void)
        -> [UInt8]?
    {
        text.withUnsafeBufferPointer { bytes in
            func member(_ name: StaticString) -> String {
                var scanner: JSONScanner = JSONScanner(bytes)
                guard scanner.find(name), scanner.next == UInt8(ascii: "\"") else { return "" }
                let value: Range<Int> = scanner.readText().range
                return String(decoding: scanner[value], as: UTF8.self)
            }
            let (apiVersion, kind): (String, String) = (member("apiVersion"), member("kind"))
            let own: ObjectSchema? = responseType(apiVersion, kind)
            guard own != nil || kind.hasByteSuffix("List"),
                let type = own ?? responseType(apiVersion, String(kind.dropLastBytes(4)))
            else { return nil }
            var encoder: ProtobufEncoder = ProtobufEncoder(bytes)
            write(
                &encoder,
                Form(apiVersion: apiVersion, kind: kind, plan: .of(type), isList: own == nil))
            return encoder.writer.bytes
        }
    }

    private static func responseType(_ apiVersion: String, _ kind: String) -> ObjectSchema? {
        switch (apiVersion, kind) {
        case ("v1", "Status"): AnswerTypes.status
        case ("authentication.k8s.io/v1", "TokenRequest"): AnswerTypes.tokenRequest
        case ("meta.k8s.io/v1", "PartialObjectMetadata"),
            ("meta.k8s.io/v1beta1", "PartialObjectMetadata"):
            AnswerTypes.partialMetadata
        default: type(apiVersion, kind, .builtIn)
        }
    }
}

extension ProtobufEncoder {
    fileprivate mutating func writeHead(_ form: ProtobufEnvelope.Form) {
        writer.append(ProtobufEnvelope.magic)
        let start: Int = writer.begin(1)
        writer.write(1, text: form.apiVersion)
        writer.write(2, text: form.kind)
        writer.end(start)
    }

    fileprivate mutating func writeContent(_ form: ProtobufEnvelope.Form) {
        guard form.isList else { return writeMembers(form.plan) }
        if scanner.find("metadata") { write(3 - form.itemsNumber, .of(MetaV1.listMeta)) }
        writeItems(form)
    }

    fileprivate mutating func writeItems(_ form: ProtobufEnvelope.Form) {
        scanner.position = 0
        guard scanner.find("items"), scanner.next == UInt8(ascii: "[") else { return }
        while scanner.nextElement() { write(form.itemsNumber, form.plan) }
    }
}

extension APIRequest {
    /// Whether `Accept` puts protobuf before JSON. The shell then sends
    /// ``APIResponse/inProtobuf``, wherever the response or error comes from.
    package var prefersProtobuf: Bool {
        let format: ResponseFormat? = try? ResponseFormat(
            accept: accept, offer: .objects, hasProtobuf: true, query: QueryParameters(""))
        return format?.isProtobuf ?? false
    }
}

extension APIResponse {
    /// The response with its JSON body converted; unchanged where that has no protobuf form.
    package var inProtobuf: APIResponse {
        guard contentType == "application/json", let converted = ProtobufEnvelope.body(of: body)
        else { return self }
        var response: APIResponse = self
        response.contentType = ProtobufEnvelope.mediaType
        response.body = converted
        return response
    }
}
