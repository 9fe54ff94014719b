import APISchema
import APITypes
import Base
import JSON
import Objects

extension ResourceDefinition {
    static let events = ResourceDefinition(
        .events, shortNames: ["ev"], schema: CoreV1.event,
        columns: [
            TableColumn("Last Seen", "Time since it last happened."),
            TableColumn("Type", "Normal or Warning."),
            TableColumn("Reason", "What happened, in one word."),
            TableColumn("Object", "The object that it happened to."),
            TableColumn("Subobject", "The part of the object that is meant.", priority: 1),
            TableColumn("Source", "Who reports it.", priority: 1),
            TableColumn("Message", "What happened."),
            TableColumn("First Seen", "Time since it first happened.", priority: 1),
            TableColumn("Count", "How often it happened.", priority: 1),
            TableColumn("Name", format: "name", "Name of the Event.", priority: 1),
        ],
        selectableFields: [
            SelectableField("involvedObject.kind"), SelectableField("involvedObject.namespace"),
            SelectableField("involvedObject.name"), SelectableField("involvedObject.uid"),
            SelectableField("involvedObject.apiVersion"),
            SelectableField("involvedObject.resourceVersion"),
            SelectableField("involvedObject.fieldPath"), SelectableField("reason"),
            SelectableField("reportingComponent"), SelectableField("type"),
            SelectableField("source") { event in
                let component = event["source"]?.text("component") ?? ""
                return component.isEmpty ? event.text("reportingComponent") : component
            },
        ],
        strategy: ResourceStrategy(
            deletion: DeletionStrategy(hasDependents: false), blank: ["source"], isFleeting: true,
            allowsCreateOnUpdate: true,
            validate: { validateEvent($0, about: "involvedObject", &$1) },
            cells: eventCells))

    /// Judges whether an Event is kept where it belongs, and one of the newer form whether it says
    /// all that it must (`legacyValidateEvent`).
    ///
    /// - Parameter name: the field that names the object.
    static func validateEvent(_ event: JSON, about name: String, _ v: inout Validation) {
        let namespace = event["metadata"]?.text("namespace") ?? ""
        let involved = event[name]?.text("namespace") ?? ""
        // Events of cluster-wide objects are kept in the namespace default; those of the newer
        // form, which say when they happened, may be elsewhere.
        let isGood =
            if event.text("eventTime").isEmpty {
                involved.isEmpty ? namespace == "default" : involved == namespace
            } else {
                !involved.isEmpty || ["default", "kube-system"].contains(namespace)
            }
        if !isGood {
            v.at([name, "namespace"]) {
                $0.invalid(.string(involved), "does not match event.namespace")
            }
        }
        if !event.text("eventTime").isEmpty { validateReport(event, &v) }
    }

    /// Who writes Events of the newer form says who he is and what he did, and is brief. Two of the
    /// fields have other names in `events.k8s.io/v1`.
    private static func validateReport(_ event: JSON, _ v: inout Validation) {
        let reporter = event.text("reportingComponent") + event.text("reportingController")
        let faults = reporter.isEmpty ? [] : StringFormat.qualifiedName.faults(of: reporter)
        v.at("reportingController") { v in
            if reporter.isEmpty { v.required() }
            for fault in faults { v.invalid(.string(reporter), fault) }
        }
        for name in ["reportingInstance", "action", "reason"] {
            let text = event.text(name)
            v.at(name) { v in
                if text.isEmpty { v.required() }
                if text.utf8.count > 128 { v.invalid("", "can have at most 128 characters") }
            }
        }
        if (event.text("message") + event.text("note")).utf8.count > 1_024 {
            v.at("message") { $0.invalid("", "can have at most 1024 characters") }
        }
    }

    @Sendable private static func eventCells(_ event: JSON, _ now: WallTime) -> [JSON] {
        let series = event["series"]
        let object = event["involvedObject"] ?? [:]
        let kind = object.text("kind").lowercased()
        let target = object.text("name").isEmpty ? kind : "\(kind)/\(object.text("name"))"
        let source = event["source"] ?? [:]
        var reporter = source.text("component")
        if reporter.isEmpty { reporter = event.text("reportingComponent") }
        var host = source.text("host")
        if host.isEmpty { host = event.text("reportingInstance") }
        if !host.isEmpty { reporter += ", \(host)" }
        let first = event.text("firstTimestamp").isEmpty ? "eventTime" : "firstTimestamp"
        let last = event.text("lastTimestamp").isEmpty ? event[first] : event["lastTimestamp"]
        let count = series?["count"]?.integer ?? event["count"]?.integer ?? 1
        return [
            .string(HumanDuration.since(series?["lastObservedTime"] ?? last, now: now)),
            .string(event.text("type")), .string(event.text("reason")), .string(target),
            .string(object.text("fieldPath")), .string(reporter),
            .string(event.text("message").trimmed),
            .string(HumanDuration.since(event[first], now: now)), .integer(max(1, count)),
            event.name,
        ]
    }
}
