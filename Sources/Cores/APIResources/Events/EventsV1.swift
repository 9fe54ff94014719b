import APISchema
import APITypes
import JSON
package import Objects

extension ResourceDefinition {
    /// Events under their newer path; they are the Events of the core group.
    static let eventsV1 = ResourceDefinition(
        EventConversion.resource, shortNames: ["ev"], schema: EventsV1.event,
        columns: events.columns,
        selectableFields: [
            "kind", "namespace", "name", "uid", "apiVersion", "resourceVersion", "fieldPath",
        ].map { SelectableField("regarding.\($0)") } + [
            SelectableField("reason"), SelectableField("reportingController"),
            SelectableField("type"),
        ],
        strategy: ResourceStrategy(
            deletion: DeletionStrategy(hasDependents: false),
            blank: ["deprecatedSource", "regarding"],
            allowsCreateOnUpdate: true,
            validate: { validateEvent($0, about: "regarding", &$1) },
            validateNew: EventConversion.validateNew,
            validateUpdate: EventConversion.validateUpdate,
            cells: { document, now in
                events.cells(EventConversion.older(document), now: now)
            }),
        conversion: ResourceConversion(
            stored: .events, fromStored: EventConversion.newer,
            toStored: EventConversion.older))
}

/// Between `v1` and `events.k8s.io/v1`: the same fields under other names.
package enum EventConversion {
    package static let resource = Resource.grouped("events.k8s.io", "events", "Event")

    private static let names: [(from: String, to: String)] = [
        ("involvedObject", "regarding"), ("message", "note"),
        ("reportingComponent", "reportingController"), ("source", "deprecatedSource"),
        ("firstTimestamp", "deprecatedFirstTimestamp"),
        ("lastTimestamp", "deprecatedLastTimestamp"), ("count", "deprecatedCount"),
    ]

    @Sendable static func newer(_ document: JSON) -> JSON {
        document.renamed(names).retyped(as: resource)
    }

    @Sendable static func older(_ document: JSON) -> JSON {
        var result = document.renamed(names.map { ($0.to, $0.from) }).retyped(as: .events)
        if result["source"] == nil { result["source"] = [:] }
        return result
    }

    /// `ValidateEventCreate`: who makes an Event in the newer form must fill it in. One that was
    /// made in the older form may still change.
    @Sendable static func validateNew(_ document: JSON, _ v: inout Validation) {
        if document.text("eventTime").isEmpty { v.at("eventTime") { $0.required() } }
        for name in [
            "deprecatedFirstTimestamp", "deprecatedLastTimestamp", "deprecatedCount",
        ] where document[name] != nil {
            v.at(name) { $0.invalid(.string(""), "needs to be unset") }
        }
        if !(document["deprecatedSource"] ?? [:]).members.isEmpty {
            v.at("deprecatedSource") { $0.invalid(.string(""), "needs to be unset") }
        }
        validateSeries(of: document, &v)
        let type = document.text("type")
        if type != "Normal", type != "Warning" {
            v.at("type") { $0.invalid("", "has invalid value: \(type)") }
        }
    }

    private static func validateSeries(of document: JSON, _ v: inout Validation) {
        guard let series = document["series"], series.count("count") < 2 else { return }
        v.at(["series", "count"]) { $0.invalid("", "should be at least 2") }
    }

    /// What happened stays what it is; only its repetitions are counted.
    @Sendable static func validateUpdate(
        _ document: JSON, _ old: JSON, _ subresource: String?, _ v: inout Validation
    ) {
        if document["series"] != old["series"] { validateSeries(of: document, &v) }
        for name in [
            "regarding", "reason", "note", "type", "eventTime", "action", "related",
            "reportingController", "reportingInstance", "deprecatedSource",
            "deprecatedFirstTimestamp", "deprecatedLastTimestamp", "deprecatedCount",
        ] where (document[name] ?? "") != (old[name] ?? "") {
            v.at(name) { $0.invalid(document[name], "field is immutable") }
        }
    }
}
