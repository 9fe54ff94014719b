import APIResources
import APISchema
import APIServer
import Base
import Foundation
import JSON
import Objects
import Store
import Testing

/// Reading an object and writing it back changes nothing, however the client spells it.
@Suite struct WriteBackTests {
    /// Objects as people write them. A sample's `status` is written after the object is created.
    static let samples: [JSON] = {
        let file = URL(filePath: #filePath).deletingLastPathComponent()
            .appending(path: "Fixtures/write-back.json")
        return (try? JSON(parsing: [UInt8](Data(contentsOf: file))))?.array ?? []
    }()

    private static let writable = ResourceRegistry.builtIn.definitions.filter {
        $0.verbs.contains("update")
    }

    private static func isSample(_ sample: JSON, of definition: ResourceDefinition) -> Bool {
        sample["apiVersion"]?.string == definition.resource.apiVersion
            && sample["kind"]?.string == definition.resource.kind
    }

    @Test func `every resource that can be updated has a sample`() {
        let missing = Self.writable.filter { definition in
            !Self.samples.contains { Self.isSample($0, of: definition) }
        }
        #expect(missing.map(\.resource.kind) == [], "add them to Fixtures/write-back.json")
    }

    @Test(arguments: samples.indices)
    func `an object that is written back does not change`(index: Int) throws {
        var sample = Self.samples[index]
        let name = sample["metadata"]?["name"]?.string ?? "sample"
        sample[path: ["metadata", "name"]] = .string(name)
        let definition = try #require(Self.writable.first { Self.isSample(sample, of: $0) })
        var harness = try VerbsHarness()
        let collection = Self.collection(definition.resource)
        var object = try harness.expect(.post, collection, sample, code: 201)
        try writeBack(name, of: definition, &harness)
        guard definition.hasStatusSubresource else { return }
        object["status"] = sample["status"]
        try harness.expect(.put, "\(collection)/\(name)/status", object, code: 200)
        try writeBack(name, of: definition, &harness)
    }

    private static func collection(_ resource: Resource) -> String {
        (resource.group.isEmpty ? "/api/" : "/apis/") + resource.apiVersion
            + (resource.isNamespaced ? "/namespaces/default/" : "/") + resource.plural
    }

    /// Through every version and every subresource.
    private func writeBack(
        _ name: String, of stored: ResourceDefinition, _ harness: inout VerbsHarness
    ) throws {
        let key = stored.key(namespace: "default", name: name)
        for definition in Self.writable
        where definition.key(namespace: "default", name: name) == key {
            let path = "\(Self.collection(definition.resource))/\(name)"
            try writeBack(to: path, from: path, definition.schema, &harness)
            for subresource in definition.subresources
            where subresource.verbs.contains("update") && subresource.name != "proxy" {
                let target = "\(path)/\(subresource.name)"
                try writeBack(
                    to: target, from: subresource.verbs.contains("get") ? target : path,
                    (subresource.documents ?? definition).schema, &harness)
            }
        }
    }

    private func writeBack(
        to path: String, from source: String, _ type: ObjectSchema, _ harness: inout VerbsHarness
    ) throws {
        let read = try harness.expect(.get, source, code: 200)
        let encoded = try #require(ProtobufEnvelope.body(of: read.bytes))
        let fromGo = asGoWrites(try ProtobufEnvelope.document(in: encoded, .builtIn), .object(type))
        var random = Random(seed: 1)
        let bodies = [
            ("application/json", shuffled(read, &random).bytes),
            ("application/json", shuffled(read, &random).bytes),
            (ProtobufEnvelope.mediaType, encoded),
            (ProtobufEnvelope.mediaType, try #require(ProtobufEnvelope.body(of: fromGo.bytes))),
        ]
        for (contentType, body) in bodies {
            var request = harness.request(.put, path, contentType: contentType)
            request.body = body
            let revision = harness.store.revision
            let response = try harness.run(request)
            try #require(
                response.code == 200 && harness.store.revision == revision,
                """
                \(path) in \(contentType)
                read \(read.text)
                got \(String(decoding: response.body, as: UTF8.self))
                """)
        }
    }

    /// Clients write members in their own order: Go in that of its structs, others sorted by name.
    private func shuffled(_ value: JSON, _ random: inout Random) -> JSON {
        if let elements = value.array { return .array(elements.map { shuffled($0, &random) }) }
        guard let object = value.object else { return value }
        let members = object.map { (random.next(), $0.name, shuffled($0.value, &random)) }
        return .object(JSONObject(members.sorted { $0.0 < $1.0 }.map { ($0.1, $0.2) }))
    }

    /// Go writes every field that is no pointer: scalars, times and structs. The structs are
    /// `metadata`, `status` and those to which the schema gives an empty default.
    private func asGoWrites(_ value: JSON, _ schema: Schema) -> JSON {
        switch schema {
        case .list(let element, _):
            return .array((value.array ?? []).map { asGoWrites($0, element) })
        case .map(let element, _):
            let members = (value.object ?? [:]).map { ($0.name, asGoWrites($0.value, element)) }
            return .object(JSONObject(members))
        case .userSchema where value.object != nil:
            return asGoWrites(value, .object(ApiextensionsV1.userSchema))
        case .object(let type):
            var result = value
            let plain = Self.plainFields(type.numbers)
            for field in type.fields {
                let zero = plain.contains(field.name) ? Self.zero(of: field, in: type) : nil
                result[field.name] = (value[field.name] ?? zero).map {
                    asGoWrites($0, field.schema)
                }
            }
            return result
        default:
            return value
        }
    }

    private static func plainFields(_ numbers: MessageNumbers?) -> [String] {
        (numbers?.ordered ?? []).flatMap { entry in
            switch entry.number {
            case .embedded(_, let name): return plainFields(numbers?.embedded(name))
            case .plain: return [entry.name]
            case .kept: return []
            }
        }
    }

    private static func zero(of field: Field, in type: ObjectSchema) -> JSON? {
        switch field.schema {
        case .string, .choice, .time: return ""
        case .integer: return 0
        case .boolean: return false
        case .object:
            let isPart = ["metadata", "status"].contains(field.name) && type.field("kind") != nil
            return isPart || field.default == [:] ? [:] : JSON?.none
        default: return nil
        }
    }
}
