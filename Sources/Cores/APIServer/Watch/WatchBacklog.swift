package import APIResources
package import Base
import JSON
package import Objects
package import Store

/// What a watch has yet to tell where a webhook converts its objects. Changes wait in their order,
/// so that a client misses none and sees none too early.
package struct WatchBacklog: Sendable {
    private enum Item: Sendable {
        case change(Change)
        /// All objects of a state are told.
        case initialEventsEnd(Revision)
    }

    /// What became of an attempt to tell everything.
    package enum Progress: Sendable {
        /// It is told, or webhooks have yet to answer.
        case resting
        case asks([WebhookCall])
        /// The watch ends; its client lists again.
        case fails(StatusError)
    }

    private var items: [Item] = []
    /// The first item that is not told.
    private var next = 0
    private var answers: WebhookAnswers
    /// Changes that came while the watch was behind, and their bytes.
    private var lateCount = 0
    private var lateBytes = 0

    /// Converted texts that are kept for the next items.
    private static let knownBytesMax = 16 * 1_024 * 1_024

    fileprivate init(_ answers: WebhookAnswers) { self.answers = answers }

    /// Whether something is not told yet.
    package var isBehind: Bool { next < items.count }

    /// Takes in what the watch begins with: the objects there are, where the client wants them, and
    /// the changes that it has missed.
    package mutating func begin(
        _ stream: WatchStream, _ snapshot: Snapshot, missed: [Change]
    ) {
        if stream.sendsInitialEvents { addObjects(stream, snapshot) }
        items += missed.map(Item.change)
    }

    private mutating func addObjects(_ stream: WatchStream, _ snapshot: Snapshot) {
        snapshot.forEach(in: stream.range) { key, document in
            guard stream.filter.mayMatch(key) else { return true }
            items.append(
                .change(
                    Change(
                        revision: document.modRevision, key: key, document: document,
                        previous: nil)))
            return true
        }
        if stream.marksInitialEventsEnd { items.append(.initialEventsEnd(snapshot.revision)) }
    }

    package mutating func add(_ change: Change) {
        if isBehind {
            lateCount += 1
            lateBytes += change.document?.bytes.count ?? 0
        }
        items.append(.change(change))
    }

    /// Whether webhooks have yet to answer.
    package var isAsking: Bool { !answers.areComplete }

    package mutating func hear(_ answer: WebhookAnswer, to uid: String) {
        answers.hear(answer, to: uid)
    }

    /// Tells as much as is known, in order, and asks for what comes next.
    fileprivate mutating func advance(
        _ stream: inout WatchStream, _ evaluation: inout Evaluation, into bytes: inout [UInt8]
    ) throws(StatusError) -> [WebhookCall] {
        let limits = evaluation.configuration.limits
        guard lateCount <= limits.watchBacklogMax, lateBytes <= limits.watchBacklogBytesMax else {
            throw stream.tooOld(oldest: evaluation.snapshot.revision)
        }
        guard !isAsking else { return [] }
        evaluation.inquiry = WebhookInquiry(answers)
        while next < items.count {
            switch items[next] {
            case .initialEventsEnd(let revision): bytes += stream.initialEventsEnd(revision)
            case .change(let change):
                guard let (previous, current) = try stream.shown(change, &evaluation) else {
                    return ask(stream, &evaluation)
                }
                bytes += stream.event(previous, current, of: change) ?? []
            }
            next += 1
        }
        items = []
        (next, lateCount, lateBytes) = (0, 0, 0)
        answers.forgetConversions()
        return []
    }

    /// One question is about what follows, too.
    private mutating func ask(
        _ stream: WatchStream, _ evaluation: inout Evaluation
    ) -> [WebhookCall] {
        items.removeFirst(next)
        next = 0
        for item in items.dropFirst().prefix(ConversionQuestion.textsMax) {
            guard case .change(let change) = item else { continue }
            // What cannot be had ends the watch when it is its turn.
            _ = try? stream.shown(change, &evaluation)
        }
        guard var inquiry = evaluation.inquiry else { return [] }
        if answers.bytes > Self.knownBytesMax { inquiry.forgetConversions() }
        let calls = inquiry.close()
        answers = inquiry.answers
        return calls
    }
}

extension WatchStream {
    /// The two documents of a change in the version that is watched; nil when the webhook is asked
    /// for them now.
    fileprivate func shown(
        _ change: Change, _ evaluation: inout Evaluation
    ) throws(StatusError) -> (previous: Document?, current: Document?)? {
        var previous = change.previous
        var current = change.document
        // What an object was like before matters to selectors, and to whoever sees it go.
        if let document = previous, current == nil || filter.readsDocuments {
            previous = try evaluation.known(document, as: filter.definition)
        }
        if let document = change.document {
            current = try evaluation.known(document, as: filter.definition)
        }
        let isKnown =
            (previous == nil) == (change.previous == nil)
            && (current == nil) == (change.document == nil)
        return isKnown ? (previous, current) : nil
    }
}

extension APICore {
    /// Where a watch keeps what it cannot tell yet; nil where its objects need no webhook.
    package mutating func backlog(of stream: WatchStream, at wall: WallTime) -> WatchBacklog? {
        guard stream.filter.definition.conversion?.webhook != nil else { return nil }
        return WatchBacklog(WebhookAnswers(seed: random.next(), at: wall))
    }

    /// Lets a watch tell what it can by now.
    package func advance(
        _ stream: inout WatchStream, _ backlog: inout WatchBacklog, snapshot: Snapshot,
        at wall: WallTime
    ) -> (bytes: [UInt8], progress: WatchBacklog.Progress) {
        var evaluation = Evaluation(
            registry: registry, configuration: configuration, snapshot: snapshot, wall: wall,
            random: random)
        stream.wall = wall
        var bytes: [UInt8] = []
        do throws(StatusError) {
            let calls = try backlog.advance(&stream, &evaluation, into: &bytes)
            return (bytes, calls.isEmpty ? .resting : .asks(calls))
        } catch {
            return (bytes, .fails(error))
        }
    }
}
