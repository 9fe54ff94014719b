import APIResources
package import Base
import JSON
package import Objects
package import Store

/// One client's watch, as a value: what it wants to hear of, and in which form.
///
/// The daemon answers with code 200, ``contentType`` and no length, sends
/// ``initialEvents(_:)``, and then what ``event(for:)`` makes of each change of ``range`` after
/// ``start``, in the order of revisions. When the Store has dropped changes that are still owed it
/// sends ``expired(oldest:)`` and ends the answer. Every event is one line of JSON, or one
/// protobuf frame.
package struct WatchStream: Sendable {
    let filter: ObjectFilter
    let format: ResponseFormat
    let sendsInitialEvents: Bool
    let marksInitialEventsEnd: Bool
    /// The time of day by which ages in tables are told; to be set before an event is made.
    package var wall: WallTime
    /// Changes after this revision are owed to the client.
    package let start: Revision
    /// Whether the client wants to hear from time to time how far the watch is.
    package let allowsBookmarks: Bool
    /// After so many seconds the daemon ends the answer.
    package let timeoutSeconds: Int64
    private var hasSentColumns = false
    /// The last key that the initial events have passed, while more are to come.
    private(set) var initialPosition: Key?

    init(
        filter: ObjectFilter, format: ResponseFormat, options: WatchOptions, start: Revision,
        timeoutSeconds: Int64, wall: WallTime
    ) {
        self.filter = filter
        self.format = format
        sendsInitialEvents = options.sendsInitialEvents
        marksInitialEventsEnd = options.marksInitialEventsEnd
        allowsBookmarks = options.allowsBookmarks
        self.start = start
        self.timeoutSeconds = timeoutSeconds
        self.wall = wall
    }

    /// The documents whose changes concern the watch.
    package var range: KeyRange { filter.range }

    /// The one key whose changes concern the watch; nil when there are more.
    package var onlyKey: Key? { filter.onlyKey }

    package var contentType: String {
        format.isProtobuf ? ProtobufEnvelope.streamMediaType : format.contentType
    }

    /// The kind and plural of what is watched, for metrics and logs.
    package var resource: Resource { filter.definition.resource }

    /// What the client gets before any change: every object that matches, as ADDED, where it asked
    /// for that. `snapshot` must be the one of ``start``.
    ///
    /// - Parameter bytesMin: after so many are parsed or written it stops, and goes on at the next
    ///   call.
    package mutating func initialEvents(_ snapshot: Snapshot, bytesMin: Int = .max) -> [UInt8] {
        guard sendsInitialEvents else { return [] }
        var output: [UInt8] = []
        var cost: Int = 0
        let filter: ObjectFilter = filter
        func visit(_ key: Key, _ stored: Document) -> Bool {
            let document: Document = filter.definition.served(stored)
            if filter.matches(key, document) {
                append("ADDED", document, version: nil, to: &output)
            }
            cost += max(filter.cost(of: document), sendsStoredText ? 0 : document.bytes.count)
            if cost + output.count > bytesMin { initialPosition = key }
            return initialPosition == nil
        }
        let start: Key? = exchange(&initialPosition, with: nil)
        if let key = filter.onlyKey {
            if start == nil, let document = snapshot[key] { _ = visit(key, document) }
        } else {
            filter.forEachCandidate(in: snapshot, after: start, visit)
        }
        guard initialPosition == nil else { return output }
        if marksInitialEventsEnd { output += initialEventsEnd(snapshot.revision) }
        return output
    }

    /// Tells the client that it has seen all objects of a state.
    func initialEventsEnd(_ revision: Revision) -> [UInt8] {
        var output: [UInt8] = []
        appendBookmark(
            revision, annotations: ["k8s.io/initial-events-end": "true"], to: &output)
        return output
    }

    /// The event of one change, or nil when the client does not hear of it. An object that begins
    /// to match is ADDED, one that ceases to is DELETED.
    package mutating func event(for change: Change) -> [UInt8]? {
        var shared = SharedEvents(change)
        return event(&shared)
    }

    /// The same for a change that many watches hear of: what is equal for all of them is made once
    /// and shared.
    package mutating func event(_ shared: inout SharedEvents) -> [UInt8]? {
        let change = shared.change
        guard range.contains(change.key) else { return nil }
        let place: Int = shared.place(of: filter.definition)
        return event(&shared.versions[place], of: change)
    }

    /// - Parameters:
    ///   - previous: what there was before the change, as the watch shows it.
    ///   - current: what there is after it.
    mutating func event(
        _ previous: Document?, _ current: Document?, of change: Change
    ) -> [UInt8]? {
        var version: SharedEvents.Version = SharedEvents.Version(
            definition: filter.definition, previous: previous.map { ShownDocument($0) },
            current: current.map { ShownDocument($0) })
        return event(&version, of: change)
    }

    private mutating func event(
        _ version: inout SharedEvents.Version, of change: Change
    ) -> [UInt8]? {
        let didMatch: Bool = version.previous?.matches(filter, change.key) ?? false
        let doesMatch: Bool = version.current?.matches(filter, change.key) ?? false
        guard didMatch || doesMatch,
            let document = (doesMatch ? version.current : version.previous)?.document
        else { return nil }
        let form: SharedEvents.Form = SharedEvents.Form(
            didMatch: didMatch, doesMatch: doesMatch, format: format,
            hasSentColumns: hasSentColumns && !sendsStoredText)
        if let made = version.events.first(where: { $0.form == form }) {
            hasSentColumns = true
            return made.bytes
        }
        var output: [UInt8] = []
        append(
            !doesMatch ? "DELETED" : didMatch ? "MODIFIED" : "ADDED",
            change.document == nil ? ended(document) : document,
            version: doesMatch ? nil : change.revision, to: &output)
        version.events.append((form, output))
        return output
    }

    /// A removed object as its watchers see it last. Kubernetes writes that a grace period is over
    /// before it removes the object. Here the removal is the only write, so the event says it, and
    /// with the time at which it is made, since the Store keeps none of a removal.
    private func ended(_ document: Document) -> Document {
        guard filter.definition.strategy.deletion.gracePeriod != nil else { return document }
        var json = document.parse()
        if json["metadata"]?["deletionGracePeriodSeconds"] == 0 { return document }
        if let end = json["metadata"]?["deletionTimestamp"]?.string {
            // Times in this form are ordered as their texts.
            json[path: ["metadata", "deletionTimestamp"]] = .string(min(end, wall.rfc3339))
            json[path: ["metadata", "deletionGracePeriodSeconds"]] = 0
        } else {
            json.markForDeletion(grace: 0, at: wall)
        }
        return Document(
            bytes: json.bytes, createRevision: document.createRevision,
            modRevision: document.modRevision)
    }

    /// Tells the client that it has seen everything up to that revision.
    package func bookmark(_ revision: Revision) -> [UInt8] {
        var output: [UInt8] = []
        appendBookmark(revision, annotations: nil, to: &output)
        return output
    }

    /// The last event of a watch whose next changes are compacted: the client must list again.
    package func expired(oldest: Revision) -> [UInt8] {
        error(tooOld(oldest: oldest))
    }

    func tooOld(oldest: Revision) -> StatusError {
        StatusError(.expired, "too old resource version: \(start) (\(oldest.number))")
    }

    /// An ERROR event; the daemon ends the answer behind it.
    package func error(_ error: StatusError) -> [UInt8] {
        var output: [UInt8] = []
        format.writeEvent("ERROR", error.json, into: &output)
        return output
    }

    private var sendsStoredText: Bool { format.shape == .document }

    private mutating func append(
        _ type: StaticString, _ document: Document, version: Revision?, to output: inout [UInt8]
    ) {
        guard sendsStoredText else {
            let version = version ?? document.modRevision
            let json = document.parse().withResourceVersion(version)
            format.writeEvent(type, rendered(json, version), into: &output)
            hasSentColumns = true
            return
        }
        guard !format.isProtobuf else {
            var text: [UInt8] = []
            filter.definition.renderer.append(document, version: version, to: &text)
            return output += ProtobufEnvelope.frame(event: type.description, text)
        }
        output.reserveCapacity(output.count + document.bytes.count + 96)
        output.append(contentsOf: "{\"type\":\"".utf8)
        type.withUTF8Buffer { output.append(contentsOf: $0) }
        output.append(contentsOf: "\",\"object\":".utf8)
        filter.definition.renderer.append(document, version: version, to: &output)
        output.append(contentsOf: "}\n".utf8)
    }

    private func rendered(_ json: JSON, _ version: Revision) -> JSON {
        guard case .table(let include) = format.shape else {
            return format.rendered(json, filter.definition, now: wall)
        }
        return filter.definition.table(
            [json], listMetadata: ["resourceVersion": .string(version.description)],
            include: include, now: wall, withColumns: !hasSentColumns)
    }

    private func appendBookmark(
        _ revision: Revision, annotations: JSON?, to output: inout [UInt8]
    ) {
        var metadata: JSON = ["resourceVersion": .string(revision.description)]
        if let annotations { metadata["annotations"] = annotations }
        let object: JSON = [
            "kind": .string(resource.kind), "apiVersion": .string(resource.apiVersion),
            "metadata": metadata,
        ]
        format.writeEvent("BOOKMARK", rendered(object, revision), into: &output)
    }
}

extension Evaluation {
    mutating func watch(
        _ target: ResourceTarget, _ query: QueryParameters
    ) throws(StatusError) -> APIOutcome {
        guard target.definition.verbs.contains("watch") else {
            throw StatusError.methodNotAllowed
        }
        let filter = try filter(target, query)
        let options = try WatchOptions(query, configuration)
        try ReadOptions(version: options.version).check(snapshot)
        var start = snapshot.revision
        if !options.sendsInitialEvents, case .notOlderThan(let revision) = options.version {
            start = revision
        }
        let least = configuration.limits.watchSecondsMin
        let timeout =
            options.timeoutSeconds ?? least + Int64(random.below(Int(clamping: max(1, least))))
        return .watch(
            WatchStream(
                filter: filter, format: format, options: options, start: start,
                timeoutSeconds: timeout, wall: wall))
    }
}
