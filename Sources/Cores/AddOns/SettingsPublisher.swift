import APIResources
import Base
import JSON
package import Objects
import Store

/// Decides when this node applies the ``ClusterSettings`` that its configuration sets: at its
/// start, and when one is missing. It never answers another value with its own, so nodes that
/// disagree do not fight.
///
/// A field is withdrawn only if this installation's file has named it. So a server that is
/// reinstalled under its old name keeps its predecessor's settings.
package struct SettingsPublisher: Sendable {
    private let manager: String
    private let fields: [(key: ClusterSettings.Field, value: String)]
    /// The keys that the file had when it was last published.
    private let formerKeys: Set<String>
    private var inherited: [(key: ClusterSettings.Field, value: String)] = []
    private(set) var isPublished: Bool = false
    private var settings: ClusterSettings = ClusterSettings([:])
    /// Only an edit of the ConfigMap causes these, since files are validated.
    private(set) var problems: [String] = []
    /// Tells the ConfigMap from one that replaced it.
    private var creation: Revision?
    /// Those of a deleted ConfigMap. They are in no configuration file.
    private var lostDefaults: String?
    private var restoredAt: Instant = .zero

    /// How long the nodes have to put their fields back into a deleted ConfigMap.
    private static let restorePeriod: Span = .seconds(5)

    package init(node: String, fields: [ClusterSettings.Field: String], formerKeys: Set<String>) {
        self.formerKeys = formerKeys
        manager = safeName("podmesh-node-", node)
        self.fields = fields.sorted { $0.key.rawValue < $1.key.rawValue }
    }

    /// The settings, unless fields may still be missing from them.
    func complete(at now: Instant) -> ClusterSettings? {
        isPublished && lostDefaults == nil && now >= restoredAt ? settings : nil
    }

    mutating func observe(_ document: Document?, at now: Instant) {
        if creation != nil, document?.createRevision != creation {
            lostDefaults = lostDefaults ?? settings[.enabledByDefault]
            restoredAt = now + Self.restorePeriod
        }
        creation = document?.createRevision
        let formerHosts: String? = settings[.dnsHosts]
        settings = ClusterSettings(document?.parse() ?? [:])
        if settings[.dnsHosts] != formerHosts {
            problems = FixedNames(settings[.dnsHosts] ?? "").problems.sorted(by: <).map {
                "dns.hosts: \(JSON.string($0.key).text) is ignored, because it \($0.value)"
            }
        }
        if settings[.enabledByDefault] != nil { lostDefaults = nil }
        let own: JSON? = settings.metadata.json["managedFields"]?.array?
            .first { $0["manager"]?.string == manager }
        if fields.isEmpty, own == nil { isPublished = true }
        inherited = settings.json["data"].stringMap.sorted(by: <).compactMap { key, value in
            guard own?["fieldsV1"]?["f:data"]?["f:\(key)"] != nil, !formerKeys.contains(key),
                let field = ClusterSettings.Field(rawValue: key),
                !fields.contains(where: { $0.key == field })
            else { return nil }
            return (field, value)
        }
    }

    /// The next write, if one is needed.
    var request: AddOnRequest? {
        if let lostDefaults {
            return Self.apply([(.enabledByDefault, lostDefaults)], manager: "podmesh-defaults")
        }
        let isMissing: Bool = fields.contains { settings[$0.key] == nil }
        return isPublished && !isMissing ? nil : Self.apply(fields + inherited, manager: manager)
    }

    /// ``request`` has succeeded.
    mutating func onApplied(into out: inout Outbox<AddOnEffect>) {
        guard lostDefaults == nil else { return }
        isPublished = true
        for (field, value) in fields {
            guard let old = settings[field], old != value else { continue }
            // Arguments may hold credentials, and the hosts are many lines.
            let change: String =
                [.traefikArguments, .dnsHosts].contains(field)
                ? "" : " from \(JSON.string(old).text) to \"\(value)\""
            out.append(
                .warn(
                    "this node's configuration changed the cluster's \(field.rawValue)\(change)"
                        + "; if other nodes set it, make "
                        + "them agree, because the node that starts last wins"))
        }
    }

    private static func apply(
        _ fields: [(key: ClusterSettings.Field, value: String)], manager: String
    ) -> AddOnRequest {
        var object: JSON = [
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": ["name": .string(ClusterSettings.key.name)],
        ]
        for (field, value) in fields { object[path: ["data", field.rawValue]] = .string(value) }
        return .apply(object, to: ClusterSettings.key, manager: manager)
    }
}
