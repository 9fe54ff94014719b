import APIResources
import APISchema
import APITypes
import Base
package import JSON
import Objects

extension ProtobufEnvelope {
    package static let streamMediaType: String = mediaType + ";stream=watch"

    /// The body for an object, a list or a Status; nil when its kind has no protobuf form, as a
    /// custom resource or a Table.
    package static func body(of document: JSON) -> [UInt8]? {
        let apiVersion: String = document.text("apiVersion")
        let kind: String = document.text("kind")
        guard let message = message(of: document, apiVersion, kind) else { return nil }
        return head(apiVersion, kind, messageBytes: message.count) + message
    }

    /// The body of a list up to its items.
    ///
    /// - Parameter list: has no items.
    static func head(ofList list: JSON, itemBytes: Int) -> [UInt8] {
        let (apiVersion, kind): (String, String) = (list.text("apiVersion"), list.text("kind"))
        let metadata: [UInt8] = message(of: list, apiVersion, kind) ?? []
        return head(apiVersion, kind, messageBytes: metadata.count + itemBytes) + metadata
    }

    private static func head(_ apiVersion: String, _ kind: String, messageBytes: Int) -> [UInt8] {
        magic
            + ProtobufEncoder.message { envelope in
                envelope.write(1) { type in
                    type.write(1, text: apiVersion)
                    type.write(2, text: kind)
                }
                envelope.begin(2, bytes: messageBytes)
            }
    }

    static func items(ofList list: JSON) -> [UInt8] {
        var items: JSON = list
        items["metadata"] = .none
        return message(of: items, list.text("apiVersion"), list.text("kind")) ?? []
    }

    /// A `metav1.WatchEvent` behind its length in four bytes. Only its object has an envelope.
    static func frame(event type: String, _ object: JSON) -> [UInt8] {
        let event: [UInt8] = ProtobufEncoder.message { event in
            event.write(1, text: type)
            event.write(2) { $0.write(1, bytes: body(of: object) ?? object.bytes) }
        }
        return [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: event.count >> $0) } + event
    }

    private static func message(
        of document: JSON, _ apiVersion: String, _ kind: String
    ) -> [UInt8]? {
        if let type = responseType(apiVersion, kind) {
            return ProtobufEncoder.message { $0.writeFields(of: document, type) }
        }
        guard kind.hasByteSuffix("List"),
            let type = responseType(apiVersion, String(kind.dropLastBytes(4)))
        else { return nil }
        // This one list has its two fields the other way round.
        let isSwapped: Bool = apiVersion == "meta.k8s.io/v1beta1"
        return ProtobufEncoder.message { list in
            if let metadata = document["metadata"] {
                list.write(isSwapped ? 2 : 1) { $0.writeFields(of: metadata, MetaV1.listMeta) }
            }
            for item in document["items"]?.array ?? [] {
                list.write(isSwapped ? 1 : 2) { $0.writeFields(of: item, type) }
            }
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

extension APIRequest {
    /// Whether `Accept` ranks protobuf above JSON. The shell then sends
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
        guard contentType == "application/json",
            let document = try? JSON(parsing: body, limits: .trusted),
            let converted = ProtobufEnvelope.body(of: document)
        else { return self }
        var response: APIResponse = self
        response.contentType = ProtobufEnvelope.mediaType
        response.body = converted
        return response
    }
}
