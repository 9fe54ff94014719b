import APIResources
package import Base
import JSON
import Objects
import Store

/// Keeps this node's cluster settings, the files of its add-on directory and Traefik applied.
///
/// Every node runs one. It compares the node's own copy of the Store with what is wanted, so it
/// sends no request while all is in place. That copy may lag, so each write to an add-on's object
/// names the version on which it is based. Nodes agree through an ``AddOnRecord`` for each add-on.
package struct AddOnCore: Sendable {
    /// An object as one add-on writes it.
    struct Slot: Hashable, Sendable {
        /// The ConfigMap that Events about it name.
        let subject: ObjectKey
        let key: ObjectKey
    }

    /// One comparison of the cluster with what is wanted.
    struct Pass {
        var cluster: ClusterReader
        let records: [String: AddOnRecord]
        let now: Instant
        var keepers: [Slot: ObjectKeeper] = [:]
        var writes: [(slot: Slot, live: LiveObject?, request: AddOnRequest)] = []
        var problems: [ProblemReporter.Problem] = []

        mutating func report(_ message: String, about subject: ObjectKey) {
            problems.append(ProblemReporter.Problem(subject: subject, message: message))
        }
    }

    private enum Purpose: Sendable {
        case write(Slot, over: LiveObject?)
        case event(ProblemReporter.Problem)
    }

    let node: String
    private var settings: SettingsPublisher
    private(set) var traefik: Traefik
    /// Nil until the directory has been read.
    private(set) var files: [String: AddOnFile]?
    private var directoryProblem: String?
    private var keepers: [Slot: ObjectKeeper] = [:]
    private var parsed: [Key: LiveObject] = [:]
    private var reporter: ProblemReporter = ProblemReporter()
    private var pending: [Ticket: Purpose] = [:]
    private var tickets: TicketCounter = TicketCounter()

    private static let settingsSlot: Slot = Slot(
        subject: ClusterSettings.key, key: ClusterSettings.key)

    package var hasPublishedSettings: Bool { settings.isPublished }

    package init(node: String, settings: SettingsPublisher, traefik: Traefik) {
        self.node = node
        self.settings = settings
        self.traefik = traefik
    }

    package mutating func step(
        _ input: AddOnInput, at now: Instant, into out: inout Outbox<AddOnEffect>
    ) {
        switch input {
        case .files(let files): (self.files, directoryProblem) = (files, nil)
        case .directoryFailed(let problem): directoryProblem = problem
        case .response(let ticket, let code, let body):
            onResponse(ticket, code: code, body: body, at: now, into: &out)
        case .cluster(let snapshot, let registry, let wall):
            guard pending.isEmpty else { return }
            var cluster: ClusterReader = ClusterReader(snapshot, registry, parsed: parsed)
            let records: [String: AddOnRecord] = cluster.records()
            var pass: Pass = Pass(cluster: cluster, records: records, now: now)
            compare(&pass)
            (keepers, parsed) = (pass.keepers, pass.cluster.parsed)
            for write in pass.writes {
                send(write.request, for: .write(write.slot, over: write.live), into: &out)
            }
            for problem in reporter.due(of: pass.problems, at: now, into: &out) {
                let event: JSON = ProblemReporter.event(of: problem, at: wall)
                send(
                    .create(event: event, in: problem.subject.namespace), for: .event(problem),
                    into: &out)
            }
        }
    }

    private mutating func compare(_ pass: inout Pass) {
        settings.observe(pass.cluster.snapshot[ClusterSettings.key.stored], at: pass.now)
        if let request = settings.request {
            let place: String = "node \(node): cannot apply the cluster settings"
            write(Self.settingsSlot, request.body, over: nil, at: place, &pass) { request }
        }
        if let settings = settings.complete(at: pass.now) {
            traefik.adapt(to: pass.cluster.snapshot, settings)
            settings.isTraefikEnabled ? keepTraefik(&pass) : removeTraefik(&pass)
        }
        for problem in settings.problems { pass.report(problem, about: ClusterSettings.key) }
        if let directoryProblem {
            pass.report("node \(node): \(directoryProblem)", about: ClusterSettings.key)
        }
        keepFiles(&pass)
    }

    /// Sends a request when its turn has come, and reports why the last one failed.
    ///
    /// - Parameters:
    ///   - text: what is wanted. When it changes, what went before is forgotten.
    ///   - isNeeded: false to go on watching an object without writing it.
    func write(
        _ slot: Slot, _ text: [UInt8], over live: LiveObject?, at place: @autoclosure () -> String,
        _ pass: inout Pass, if isNeeded: (ObjectKeeper) -> Bool = { _ in true },
        request: () -> AddOnRequest
    ) {
        let keeper: ObjectKeeper =
            keepers[slot].flatMap { $0.text == text ? $0 : nil } ?? ObjectKeeper(text: text)
        pass.keepers[slot] = keeper
        if let problem = keeper.problem(at: pass.now) {
            pass.report("\(place()): \(problem)", about: slot.subject)
        }
        guard isNeeded(keeper), keeper.mayWrite(at: pass.now),
            pass.writes.count < AddOnLimits.requestsMax
        else { return }
        pass.writes.append((slot, live, request()))
    }

    private mutating func send(
        _ request: AddOnRequest, for purpose: Purpose, into out: inout Outbox<AddOnEffect>
    ) {
        let ticket: Ticket = tickets.next()
        pending[ticket] = purpose
        out.append(.request(ticket, request))
    }

    private mutating func onResponse(
        _ ticket: Ticket, code: Int, body: [UInt8], at now: Instant,
        into out: inout Outbox<AddOnEffect>
    ) {
        let isSuccess: Bool = (200..<300).contains(code)
        switch pending.removeValue(forKey: ticket) {
        case .write(let slot, let live) where isSuccess:
            let object: JSON? = try? JSON(parsing: body, limits: .trusted)
            let revision: UInt64? = UInt64(ObjectMeta(object?["metadata"] ?? [:]).resourceVersion)
            keepers[slot]?.onSuccess(revision: revision ?? 0, over: live, at: now)
            if slot == Self.settingsSlot { settings.onApplied(into: &out) }
        case .write(let slot, _):
            let message: String = ProblemReporter.failure(
                code: code, body: body, isSecret: slot.key.resource == .secrets)
            keepers[slot]?.onFailure(message, at: now)
        case .event(let problem):
            if isSuccess || code == 409 { reporter.onRecorded(problem, at: now) }
        case nil: break
        }
    }
}
