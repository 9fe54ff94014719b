import APIResources
import APISchema
import Base
import JSON
import Objects

/// A parsed request body with the names that occur twice in it.
struct RequestBody: Sendable {
    var value: JSON
    var duplicates: [String] = []
    /// The same of a text in YAML, with its lines.
    var repetitions: [String] = []
    /// Whether the text was seen to have the shape that its resource's documents have.
    var isFitting = false
}

extension APICore {
    /// The document in a request's body. The shell has made JSON of YAML by now.
    func body(
        of request: APIRequest, as definition: ResourceDefinition? = nil
    ) throws(StatusError) -> RequestBody {
        switch request.mediaType {
        case "", "application/json", "application/yaml", "*/*": break
        case ProtobufEnvelope.mediaType:
            return RequestBody(
                value: try ProtobufEnvelope.document(
                    in: request.body, registry, as: definition?.resource))
        default:
            throw StatusError(
                .unsupportedMediaType,
                "the body of the request was in an unknown format - accepted media types "
                    + "include: application/json, application/yaml, "
                    + ProtobufEnvelope.mediaType)
        }
        do throws(JSONError) {
            return try parse(request.body, as: definition)
        } catch {
            let fault = "couldn't get version/kind; json parse error: \(error.message)"
            guard let kind = definition?.resource.kind else {
                throw StatusError(.badRequest, fault)
            }
            throw StatusError(
                .badRequest,
                "the object provided is unrecognized (must be of type \(kind)): \(fault) "
                    + "(\(Self.summary(of: request.body)))")
        }
    }

    /// The patch in a request's body; ``PatchBody`` judges its media type.
    func patchBody(
        of request: APIRequest, to target: ResourceTarget
    ) throws(StatusError) -> RequestBody {
        let mediaTypes = PatchBody.mediaTypes(for: target)
        guard mediaTypes.contains(request.mediaType) else {
            throw PatchBody.unknownMediaType(mediaTypes)
        }
        do throws(JSONError) {
            var body = try parse(request.body)
            body.repetitions = request.repetitions
            return body
        } catch {
            throw PatchBody.unreadable(error, request.mediaType)
        }
    }

    private func parse(
        _ bytes: [UInt8], as definition: ResourceDefinition? = nil
    ) throws(JSONError) -> RequestBody {
        let limits = JSONLimits(
            depthMax: JSONLimits.clientDepthMax, bytesMax: configuration.limits.bodyBytesMax)
        let tape = try JSONTape(bytes[...], limits: limits)
        return RequestBody(
            value: JSON(tape), duplicates: tape.duplicates(limits: limits),
            isFitting: definition?.shape.fits(tape) ?? false)
    }

    /// How a body begins: as text when it could be an object, else in hexadecimal.
    private static func summary(of bytes: [UInt8]) -> String {
        guard let first = bytes.first else { return "<empty>" }
        let start = bytes.prefix(30)
        let text =
            first == UInt8(ascii: "{")
            ? String(decoding: start, as: UTF8.self)
            : start.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
        return bytes.count > start.count ? text + " ..." : text
    }
}

extension APIRequest {
    /// The content type without its parameters.
    var mediaType: String {
        // What nearly all clients say.
        if contentType == "application/json" { return contentType }
        return (contentType.splitBytes(separator: ";").first ?? "").trimmedSpaces.lowercased()
    }

    /// The token that a TokenReview asks about; nil when the request is none.
    package var reviewedToken: String? {
        guard method == .post, path.hasByteSuffix("/tokenreviews") else { return nil }
        return document(.builtIn)?["spec"]?["token"]?.string
    }

    /// What the body says, in whatever form; nil when it cannot be read.
    func document(_ registry: ResourceRegistry) -> JSON? {
        guard mediaType == ProtobufEnvelope.mediaType else { return try? JSON(parsing: body) }
        let resource: Resource? =
            switch RequestTarget(path: path, registry: registry) {
            case .resource(let target) where method != .delete: target.definition.resource
            case .review(let kind, _): kind.definition.resource
            default: nil
            }
        return try? ProtobufEnvelope.document(in: body, registry, as: resource)
    }
}
