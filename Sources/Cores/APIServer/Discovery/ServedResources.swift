import APIResources
import Objects
import Store

/// The resources that the API serves: those built in, those that users have defined, and those of
/// other servers. Read once from a Store and kept until a definition changes.
struct ServedResources: Sendable {
    private(set) var registry: ResourceRegistry
    private(set) var openAPI: OpenAPIDocuments
    private(set) var aggregatedDiscovery: AggregatedDiscovery
    private let builtIn: ResourceRegistry
    private let conversions = ConversionMemory()
    private var origins: [Key: Origin] = [:]
    private var remotes = RemoteAPIIndex()
    /// The state of the Store that was compared last.
    private var revision = Revision(0)

    /// A CustomResourceDefinition as it was read.
    private struct Origin: Sendable {
        let revision: Revision
        let definitions: CustomDefinitions
    }

    private static let range = KeyRange.all(of: .customResourceDefinitions)

    init(_ builtIn: ResourceRegistry) {
        self.builtIn = builtIn
        registry = builtIn
        openAPI = OpenAPIDocuments(builtIn)
        aggregatedDiscovery = AggregatedDiscovery(builtIn)
    }

    /// Brings the resources up to date. A state older than the one that is known changes nothing:
    /// what is served today, clients may also read as it was.
    mutating func refresh(from snapshot: Snapshot) {
        guard snapshot.revision > revision else { return }
        revision = snapshot.revision
        var fresh: [Key: Origin] = [:]
        var isChanged = false
        snapshot.forEach(in: Self.range) { key, document in
            if let known = origins[key], known.revision == document.modRevision {
                fresh[key] = known
            } else {
                isChanged = true
                fresh[key] = Origin(
                    revision: document.modRevision,
                    definitions: ResourceDefinition.custom(key, document, conversions))
            }
            return true
        }
        let areRemotesNew = remotes.refresh(from: snapshot)
        guard isChanged || fresh.count != origins.count || areRemotesNew else { return }
        origins = fresh
        let custom = fresh.values.flatMap(\.definitions.served).sorted {
            let (left, right) = ($0.resource, $1.resource)
            if left.group != right.group { return left.group < right.group }
            if left.version != right.version {
                return VersionRank(left.version) < VersionRank(right.version)
            }
            return left.plural < right.plural
        }
        let kept = fresh.sorted { $0.key < $1.key }.flatMap(\.value.definitions.kept)
        registry = ResourceRegistry(
            builtIn.definitions + custom, kept: kept, remotes: remotes.all)
        openAPI.serve(registry)
        aggregatedDiscovery = AggregatedDiscovery(registry)
    }

    /// Follows changes that led from one state to another. When none of them is about a definition,
    /// nothing need be compared at the next ``refresh(from:)``.
    mutating func follow(_ changes: [Change], from: Revision, to: Revision) {
        guard from == revision,
            !changes.contains(where: {
                Self.range.contains($0.key) || RemoteAPIIndex.isAbout($0.key)
            })
        else { return }
        revision = to
    }
}

/// The order in which clients prefer versions: v2, v1, v1beta1, v1alpha1, and last those with
/// other names (`k8s.io/apimachinery/pkg/version`).
struct VersionRank: Comparable {
    private enum Stage: Int {
        case stable, beta, alpha, other
    }

    private var stage = Stage.other
    private var major = 0
    private var minor = 0
    private let name: String

    init(_ name: String) {
        self.name = name
        guard name.first == "v" else { return }
        let digits = name.dropFirst().prefix { $0.isASCII && $0.isNumber }
        let rest = name.dropFirst(1 + digits.count)
        let word = rest.prefix { $0.isLetter }
        guard let major = Int(digits),
            let stage: Stage = ["": .stable, "beta": .beta, "alpha": .alpha][String(word)]
        else { return }
        let minor = Int(rest.dropFirst(word.count))
        guard rest.isEmpty || minor != nil else { return }
        self.stage = stage
        self.major = major
        self.minor = minor ?? 0
    }

    static func < (left: VersionRank, right: VersionRank) -> Bool {
        if left.stage != right.stage { return left.stage.rawValue < right.stage.rawValue }
        if left.stage == .other { return left.name < right.name }
        return (right.major, right.minor) < (left.major, left.minor)
    }
}
