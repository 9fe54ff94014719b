import APIResources
import APISchema
import Base
import JSON
import Objects

/// The form of an answer that the client asked for with `Accept`.
struct ResponseFormat: Sendable, Hashable {
    enum Shape: Sendable, Hashable {
        case document
        case table(TableObjectPolicy)
        case partialMetadata
        case partialMetadataList
        /// `apidiscovery.k8s.io/v2`
        case aggregatedDiscovery

        /// Metadata has a protobuf form for every kind, and a Table has none.
        fileprivate func allowsProtobuf(_ hasProtobuf: Bool) -> Bool {
            switch self {
            case .document: hasProtobuf
            case .partialMetadata, .partialMetadataList: true
            case .table, .aggregatedDiscovery: false
            }
        }
    }

    var shape: Shape = .document
    var isYAML = false
    /// Only watches encode it here; whole responses stay JSON until the shell sends them.
    var isProtobuf: Bool = false
    /// Whether the client knows tables and partial metadata as `meta.k8s.io/v1beta1`.
    var isBeta = false

    static let json = ResponseFormat()

    var contentType: String {
        switch shape {
        case .aggregatedDiscovery:
            "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
        default: isYAML ? "application/yaml" : "application/json"
        }
    }

    /// The text of an answer that was made in this form.
    func write(_ json: JSON, into bytes: inout [UInt8]) {
        versioned(json).write(into: &bytes)
    }

    /// One event of a watch: a line of JSON, or a protobuf frame.
    func writeEvent(_ type: StaticString, _ object: JSON, into bytes: inout [UInt8]) {
        if isProtobuf {
            bytes += ProtobufEnvelope.frame(event: type.description, versioned(object).bytes)
        } else {
            bytes += "{\"type\":\"\(type)\",\"object\":".utf8
            write(object, into: &bytes)
            bytes += "}\n".utf8
        }
    }

    private func versioned(_ json: JSON) -> JSON {
        guard isBeta else { return json }
        var json = json
        json.renameMetaVersion()
        json.updateEach("items") { $0.renameMetaVersion() }
        json.updateEach("rows") { row in row.update("object") { $0.renameMetaVersion() } }
        return json
    }

    /// A whole answer, which ends its line as those of Go's encoder do.
    func bytes(of json: JSON) -> [UInt8] {
        var bytes: [UInt8] = []
        write(json, into: &bytes)
        bytes.append(UInt8(ascii: "\n"))
        return bytes
    }

    /// The metadata of a list are of another kind than those of one object, and neither stands for
    /// the other.
    func checkShape(isList: Bool, of resource: Resource) throws(StatusError) {
        guard shape == (isList ? .partialMetadata : .partialMetadataList) else { return }
        let type = "*\(resource.goType)"
        throw StatusError(
            .notAcceptable,
            isList
                ? "you requested PartialObjectMetadata, but the requested object is a list "
                    + "(\(type)List)"
                : "you requested PartialObjectMetadataList, but the requested object is not a list "
                    + "(\(type))")
    }

    /// One object in this form.
    func rendered(_ document: JSON, _ definition: ResourceDefinition, now: WallTime) -> JSON {
        switch shape {
        case .document, .aggregatedDiscovery:
            return document
        case .partialMetadata, .partialMetadataList:
            return ResourceDefinition.partialMetadata(document)
        case .table(let include):
            var metadata: JSON = [:]
            metadata["resourceVersion"] = document["metadata"]?["resourceVersion"]
            return definition.table(
                [document], listMetadata: metadata, include: include, now: now)
        }
    }
}

extension JSON {
    fileprivate mutating func renameMetaVersion() {
        if self["apiVersion"] == "meta.k8s.io/v1" { self["apiVersion"] = "meta.k8s.io/v1beta1" }
    }
}

/// What an endpoint can answer with besides plain JSON and YAML.
enum ResponseOffer: Sendable {
    case plain
    case objects
    case events
    case discovery

    fileprivate func mediaTypes(hasProtobuf: Bool) -> String {
        let types: [String] =
            self == .events
            ? ["application/json;stream=watch", ProtobufEnvelope.streamMediaType]
            : ["application/json, application/yaml", ProtobufEnvelope.mediaType]
        return types.dropLast(hasProtobuf ? 0 : 1).joined(separator: ", ")
    }
}

extension ResponseFormat {
    /// Picks the first media type of `Accept`, by weight and then by order, that is on offer.
    /// Throws 406 when there is none.
    ///
    /// - Parameter hasProtobuf: whether the endpoint's own type has a protobuf form.
    init(
        accept: String, offer: ResponseOffer, hasProtobuf: Bool = false, query: QueryParameters
    ) throws(StatusError) {
        // What nearly all clients say.
        if accept == "application/json" || accept == "*/*" { return }
        if accept == "application/vnd.kubernetes.protobuf,application/json" {
            isProtobuf = hasProtobuf
            return
        }
        let ranges = accept.splitBytes(separator: ",").map(MediaRange.init)
            .enumerated().sorted { ($1.element.weight, $0.offset) < ($0.element.weight, $1.offset) }
        if ranges.isEmpty { return }
        for (_, range) in ranges {
            guard let format = Self.matching(range, offer: offer),
                !format.isProtobuf || format.shape.allowsProtobuf(hasProtobuf)
            else { continue }
            self = format
            if case .table = shape, let include = query.first("includeObject") {
                let name = include.isEmpty ? "Metadata" : include
                guard let policy = TableObjectPolicy(rawValue: name) else {
                    throw StatusError(
                        .badRequest,
                        "includeObject: Invalid value: \(quotedText(include)): must be 'Metadata', "
                            + "'Object', 'None', or empty")
                }
                shape = .table(policy)
            }
            return
        }
        throw StatusError(
            .notAcceptable,
            "only the following media types are accepted: "
                + offer.mediaTypes(hasProtobuf: hasProtobuf))
    }

    /// What `meta.k8s.io` calls them.
    private static let shapes: [String: Shape] = [
        "Table": .table(.metadata), "PartialObjectMetadata": .partialMetadata,
        "PartialObjectMetadataList": .partialMetadataList,
    ]

    private static func matching(_ range: MediaRange, offer: ResponseOffer) -> ResponseFormat? {
        var format = ResponseFormat()
        switch range.type {
        case "application/json", "*/*", "application/*": break
        case "application/yaml" where offer != .events: format.isYAML = true
        case ProtobufEnvelope.mediaType: format.isProtobuf = true
        default: return nil
        }
        guard let target = range.parameters["as"] else {
            // A group or version of nothing cannot be had.
            return range.parameters["g"] == nil && range.parameters["v"] == nil ? format : nil
        }
        let version = range.parameters["v"]
        switch (target, range.parameters["g"]) {
        case ("APIGroupDiscoveryList", "apidiscovery.k8s.io") where offer == .discovery:
            guard version == "v2" else { return nil }
            format.shape = .aggregatedDiscovery
        case (_, "meta.k8s.io") where offer == .objects || offer == .events:
            guard version == "v1" || version == "v1beta1", let shape = shapes[target] else {
                return nil
            }
            format.shape = shape
            format.isBeta = version == "v1beta1"
        default:
            return nil
        }
        return format
    }
}

/// One entry of an `Accept` header.
struct MediaRange {
    private static func weight(_ text: String) -> Double {
        guard let weight = Double(text), weight.isFinite else { return 0 }
        return weight
    }

    var type = ""
    var parameters: [String: String] = [:]
    var weight = 1.0

    init(_ text: Substring) {
        for (index, part) in text.splitBytes(separator: ";").enumerated() {
            let part = part.trimmedSpaces
            if index == 0 {
                type = part.lowercased()
                continue
            }
            let halves = part.splitBytes(separator: "=", maxSplits: 1)
            guard halves.count == 2 else { continue }
            let name = halves[0].trimmedSpaces
            let value = halves[1].trimmedSpaces
            if name == "q" { weight = Self.weight(value) } else { parameters[name] = value }
        }
    }
}
