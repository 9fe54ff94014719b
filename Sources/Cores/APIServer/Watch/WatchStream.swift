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

    /// Whether the client names a revision that it has seen, and is not shown all objects first.
    package var goesOn: Bool { !sendsInitialEvents }

    /// The kind and plural of what is watched, for metrics and logs.
    package var resource: Resource { filter.definition.resource }

    /// What the client gets before any change: every object that matches, as ADDED, where it asked
    /// for that. `snapshot` must be the one of ``start``.
    package mutating func initialEvents(_ snapshot: Snapshot) -> [UInt8] {
        guard sendsInitialEvents else { return [] }
        var output: [UInt8] = []
        if let key = filter.onlyKey {
            if let document = snapshot[key].map(filter.definition.served),
                filter.matches(key, document)
            {
                append("ADDED", document, version: nil, to: &output)
            }
        } else {
            filter.forEachCandidate(in: snapshot) { key, document in
                let document = filter.definition.served(document)
                if filter.matches(key, document) {
                    append("ADDED", document, version: nil, to: &output)
                }
                return true
            }
        }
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
        let definition = filter.definition
        return event(
            change.previous.map(definition.served), change.document.map(definition.served),
            &shared)
    }

    /// - Parameters:
    ///   - previous: what there was before the change, as the watch shows it.
    ///   - current: what there is after it.
    mutating func event(
        _ previous: Document?, _ current: Document?, _ shared: inout SharedEvents
    ) -> [UInt8]? {
        let change = shared.change
        let previous = previous.flatMap { filter.matches(change.key, $0) ? $0 : nil }
        let current = current.flatMap { filter.matches(change.key, $0) ? $0 : nil }
        switch (previous, current) {
        case (nil, let current?):
            return make(\.added, "ADDED", current, version: nil, in: &shared)
        case (_?, let current?):
            return make(\.modified, "MODIFIED", current, version: nil, in: &shared)
        case (let previous?, nil):
            return make(\.deleted, "DELETED", previous, version: change.revision, in: &shared)
        case (nil, nil):
            return nil
        }
    }

    /// Tables tell ages and send their columns once, so they are each client's own.
    private mutating func make(
        _ path: WritableKeyPath<SharedEvents, [UInt8]?>, _ type: StaticString,
        _ document: Document, version: Revision?, in shared: inout SharedEvents
    ) -> [UInt8] {
        // What is shared is in the version that is stored.
        let isShared = sendsStoredText && filter.definition.conversion == nil
        if isShared, let made = shared[keyPath: path] { return made }
        var output: [UInt8] = []
        let shown = shared.change.document == nil ? ended(document) : document
        append(type, shown, version: version, to: &output)
        if isShared { shared[keyPath: path] = output }
        return output
    }

    /// A removed object as its watchers see it last. Kubernetes writes that a grace period is over
    /// before it removes the object. Here the removal is the only write, so the event says it, and
    /// with the time at which it is made, since the Store keeps none of a removal.
    private func ended(_ document: Document) -> Document {
        guard filter.definition.strategy.deletion.gracePeriod != nil else { return document }
        var json = document.json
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

    private var sendsStoredText: Bool { format.shape == .document && !format.isProtobuf }

    private mutating func append(
        _ type: StaticString, _ document: Document, version: Revision?, to output: inout [UInt8]
    ) {
        guard sendsStoredText else {
            let version = version ?? document.modRevision
            let json = document.json.withResourceVersion(version)
            format.writeEvent(type, rendered(json, version), into: &output)
            hasSentColumns = true
            return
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

/// One change, and its events in the form of documents as far as a watch needed them already.
package struct SharedEvents: Sendable {
    package let change: Change
    fileprivate var added: [UInt8]?
    fileprivate var modified: [UInt8]?
    fileprivate var deleted: [UInt8]?

    package init(_ change: Change) { self.change = change }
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
