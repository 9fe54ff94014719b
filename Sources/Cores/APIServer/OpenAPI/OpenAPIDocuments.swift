package import APIResources
import JSON
import Objects
import Synchronization

/// The OpenAPI documents of the resources served. `kubectl explain`, `kubectl apply` and
/// client-side validation read them.
package struct OpenAPIDocuments: Sendable {
    /// The resources that every server has. Their documents are never made a second time.
    private let builtIn: OpenAPISection
    /// Those that users define, one section for each group version. All copies share them.
    private let custom: Made = Made()
    private var registry: ResourceRegistry
    /// Those that other servers describe.
    private var remotes: [RemoteAPI] { registry.remotes }

    private final class Made: Sendable {
        let sections: Mutex<[String: OpenAPISection]> = Mutex([:])
    }

    package init(_ registry: ResourceRegistry) {
        builtIn = OpenAPISection(
            registry.definitions.filter { $0.custom == nil } + ReviewKind.all.map(\.definition)
                + UsageKind.all.map(\.definition),
            isCustom: false)
        self.registry = registry
    }

    /// Takes up custom resources that have changed. Whatever has not keeps its documents.
    package mutating func serve(
        _ registry: ResourceRegistry, forgetting old: [ResourceDefinition]
    ) {
        self.registry = registry
        custom.sections.withLock { for each in old { $0[each.resource.apiVersion] = nil } }
    }

    private var sections: [OpenAPISection] {
        let groups: [(key: String, value: [ResourceDefinition])] = Dictionary(
            grouping: registry.definitions.filter { $0.custom != nil }, by: \.resource.apiVersion
        ).sorted { $0.key < $1.key }
        return [builtIn]
            + custom.sections.withLock { known in
                groups.map { apiVersion, definitions in
                    if let old = known[apiVersion], old.describes(definitions) { return old }
                    let fresh: OpenAPISection = OpenAPISection(definitions, isCustom: true)
                    known[apiVersion] = fresh
                    return fresh
                }
            }
    }

    /// The answer of `/openapi/v3`: each group version's path, with a hash by which clients know
    /// whether their copy is still good.
    package func index() -> [UInt8] {
        var paths: JSON = [:]
        for entry in sections.flatMap({ $0.documents() }) {
            paths[entry.path] = [
                "serverRelativeURL": .string("/openapi/v3/\(entry.path)?hash=\(entry.hash)")
            ]
        }
        for remote in remotes {
            // Without a server there is no document, and clients would ask in vain.
            let url = remote.served.isAvailable ? remote.discovery?.documentURL ?? "" : ""
            paths["apis/\(remote.served.apiVersion)"] =
                url.isEmpty ? JSON?.none : ["serverRelativeURL": .string(url)]
        }
        return (["paths": paths] as JSON).bytes
    }

    /// The OpenAPI v3 document at a path such as `api/v1` or `apis/apps/v1`; nil when there is no
    /// such group version.
    package func document(_ path: String) -> [UInt8]? { entry(path)?.bytes }

    /// The hash of that document, as the index tells it; also its ETag.
    package func hash(_ path: String) -> String? { entry(path)?.hash }

    private func entry(_ path: String) -> OpenAPISection.Document? {
        let section: OpenAPISection? =
            builtIn.hasDocument(path) ? builtIn : sections.first { $0.hasDocument(path) }
        return section?.documents().first { $0.path == path }
    }

    /// The answer of `/openapi/v2` as JSON: one Swagger document for everything.
    package func swagger() -> [UInt8] {
        let own = sections.map { $0.swagger() }
        let others = RemoteSwagger(remotes, knowing: own.map(\.names))
        let parts = own.map { (paths: $0.paths, definitions: $0.definitions) }
            + [(paths: others.paths.memberBytes, definitions: others.definitions.memberBytes)]
        var bytes = Array(#"{"swagger":"2.0","info":"#.utf8)
        OpenAPISection.info.write(into: &bytes)
        bytes += Array(#","paths":{"#.utf8)
        bytes += parts.map(\.paths).joinedMembers
        bytes += Array(#"},"definitions":{"#.utf8)
        bytes += parts.map(\.definitions).joinedMembers
        return bytes + Array("}}".utf8)
    }

    /// The same as protobuf, as far as kubectl reads it. Messages that follow each other are read
    /// as one that has the fields of all.
    func swaggerProtobuf() -> [UInt8] {
        let own = sections.flatMap { $0.swaggerProtobuf() }
        guard !remotes.isEmpty else { return own }
        let names = sections.map { $0.swagger().names }
        let others = RemoteSwagger(remotes, knowing: names).definitions
        return own + SwaggerProtobuf.bytes(of: ["definitions": .object(others)])
    }

    /// FNV-1a in 64 bits, in hexadecimal: it tells copies apart and keeps no secret.
    static func hash(_ bytes: [UInt8]) -> String {
        var hash: UInt64 = 0xCBF2_9CE4_8422_2325
        for byte in bytes {
            hash ^= UInt64(byte)
            hash = hash &* 0x100_0000_01B3
        }
        return String(hash, radix: 16, uppercase: true)
    }
}

extension [[UInt8]] {
    /// The members of several JSON objects, as those of one.
    fileprivate var joinedMembers: [UInt8] {
        [UInt8](filter { !$0.isEmpty }.joined(separator: [UInt8(ascii: ",")]))
    }
}
