import APIResources
import APIServer
import Base
import Objects
package import Store

/// What an API server tells Prometheus of requests and objects, under the names of Kubernetes.
package struct APIServerMetrics {
    private let kinds: RequestKinds
    private let counts: RequestMeter.Counts
    private let snapshot: Snapshot

    package init(meter: RequestMeter, snapshot: Snapshot) {
        kinds = meter.kinds
        counts = meter.counts
        self.snapshot = snapshot
    }

    package var text: String {
        var text = MetricsText()
        addRequests(to: &text)
        addDeprecated(to: &text)
        addLevels(to: &text)
        addObjects(to: &text)
        return text.text
    }

    private func addRequests(to text: inout MetricsText) {
        let tallies = counts.tallies.sorted { Self.isBefore($0.key, $1.key) }
        text.add(
            .counter, "apiserver_request_total",
            "[STABLE] Counter of apiserver requests broken out for each verb, dry run value, "
                + "group, version, resource, scope, component, and HTTP response code.",
            tallies.flatMap { kind, tally -> [(labels: MetricsText.Labels, value: String)] in
                tally.codes.map { code, count in
                    ([("code", "\(code)")] + labels(kind, isDryRunTold: true), "\(count)")
                }
            })
        text.add(
            "apiserver_request_duration_seconds",
            "[STABLE] Response latency distribution in seconds for each verb, dry run value, "
                + "group, version, resource, subresource, scope and component.",
            tallies.map { (labels($0.key, isDryRunTold: true), $0.value.durations) })
        // Its buckets begin at a twentieth of a second.
        text.add(
            "apiserver_request_sli_duration_seconds",
            "[ALPHA] Response latency distribution (not counting webhook duration and priority & "
                + "fairness queue wait times) in seconds for each verb, group, version, resource, "
                + "subresource, scope and component.",
            tallies.filter { $0.key.dryRun == .none && $0.key.verb != .watch }
                .map { (labels($0.key), $0.value.durations.withoutBounds(2)) })
        text.add(
            .gauge, "apiserver_longrunning_requests",
            "[STABLE] Gauge of all active long-running apiserver requests broken out by verb, "
                + "group, version, resource, scope and component. Not all requests are tracked "
                + "this way.",
            counts.longRunning.sorted { Self.isBefore($0.key, $1.key) }
                .map { (labels($0.key), "\($0.value)") })
    }

    /// What clients will have to do without, though no release is named yet.
    private func addDeprecated(to text: inout MetricsText) {
        let asked = Set(counts.tallies.keys.map(\.subject)).sorted().map { kinds.subjects[$0] }
        text.add(
            .gauge, "apiserver_requested_deprecated_apis",
            "[STABLE] Gauge of deprecated APIs that have been requested, broken out by API group, "
                + "version, resource, subresource, and removed_release.",
            asked.filter(\.isDeprecated).map { subject in
                (
                    [
                        ("group", subject.group), ("removed_release", ""),
                        ("resource", subject.resource), ("subresource", subject.subresource),
                        ("version", subject.version),
                    ], "1"
                )
            })
    }

    /// By this clients know that a priority level is in force.
    private func addLevels(to text: inout MetricsText) {
        text.add(
            .gauge, "apiserver_flowcontrol_nominal_limit_seats",
            "[BETA] Nominal number of execution seats configured for each priority level",
            FairnessCore.nominalSeats(in: snapshot).map {
                ([("priority_level", $0.level)], "\($0.seats)")
            })
    }

    private static func isBefore(_ left: RequestKind, _ right: RequestKind) -> Bool {
        (left.subject, left.verb.rawValue, left.scope.rawValue, left.dryRun.rawValue)
            < (right.subject, right.verb.rawValue, right.scope.rawValue, right.dryRun.rawValue)
    }

    private func labels(_ kind: RequestKind, isDryRunTold: Bool = false) -> MetricsText.Labels {
        let subject = kinds.subjects[kind.subject]
        let dryRun =
            switch kind.dryRun {
            case .none: ""
            case .all: "All"
            case .invalid: "invalid"
            }
        var labels: MetricsText.Labels = [("component", "apiserver")]
        if isDryRunTold { labels.append(("dry_run", dryRun)) }
        return labels + [
            ("group", subject.group), ("resource", subject.resource),
            ("scope", kind.scope == .none ? "" : "\(kind.scope)"),
            ("subresource", subject.subresource),
            ("verb", kind.verb == .other ? "other" : "\(kind.verb)".uppercased()),
            ("version", subject.version),
        ]
    }

    private func addObjects(to text: inout MetricsText) {
        let builtIn = ResourceRegistry.builtIn.definitions.filter(\.isStored).map {
            (plural: $0.resource.plural, group: $0.resource.group)
        }
        let objects = (builtIn + customResources).map { plural, group in
            let count = snapshot.count(.resource(group: group, resource: plural))
            let name = group.isEmpty ? plural : "\(plural).\(group)"
            return (group: group, plural: plural, name: name, count: "\(count)")
        }
        let help = "Number of stored objects at the time of last check split by kind."
        text.add(
            .gauge, "apiserver_resource_objects", "[ALPHA] " + help,
            objects.map { ([("group", $0.group), ("resource", $0.plural)], $0.count) })
        text.add(
            .gauge, "apiserver_storage_objects", "[STABLE] (Deprecated since 1.34.0) " + help,
            objects.map { ([("resource", $0.name)], $0.count) })
    }

    /// By the names of their definitions, whose documents are long.
    private var customResources: [(plural: String, group: String)] {
        let resource = Resource.customResourceDefinitions
        return snapshot.list(.resource(group: resource.group, resource: resource.plural)).map {
            CustomResource.names(ofDefinition: $0.key.name)
        }
    }
}
