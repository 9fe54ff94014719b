import Base
import JSON
import Objects

enum ProbeKind: String, Hashable, Sendable {
    case startup = "Startup"
    case liveness = "Liveness"
    case readiness = "Readiness"

    var field: String {
        switch self {
        case .startup: "startupProbe"
        case .liveness: "livenessProbe"
        case .readiness: "readinessProbe"
        }
    }
}

/// One probe of one running instance (`v1.Probe`), with Kubernetes' defaults.
///
/// Until a startup or readiness probe first succeeds, extra probes run between the regular ones.
/// Their failures count for nothing, and they move no regular probe forward.
struct ProbeWorker: Sendable, Equatable {
    let kind: ProbeKind
    let action: JSON
    /// Nil while a probe is under way.
    private(set) var nextAt: Instant?
    /// When the next regular probe is due. The period counts from one beginning to the next.
    private(set) var regularAt: Instant
    /// Whether the probe that has begun last is an extra one.
    private(set) var isExtra: Bool = false
    private var begunAt: Instant
    /// Since when the first success is awaited; nil after it.
    private var awaitedSince: Instant?
    /// Readiness and startup begin as failures, liveness as a success.
    private(set) var isSuccessful: Bool
    private var successes = 0
    private var failures = 0

    init(_ kind: ProbeKind, _ action: JSON, startedAt: Instant) {
        self.kind = kind
        self.action = action
        isSuccessful = kind == .liveness
        begunAt = startedAt
        regularAt = startedAt + Self.seconds(action["initialDelaySeconds"], default: 0)
        nextAt = regularAt
        awaitedSince = isSuccessful ? nil : regularAt
    }

    var timeout: Span { Self.seconds(action["timeoutSeconds"], default: 1) }

    private var period: Span { Self.seconds(action["periodSeconds"], default: 10) }
    private var successThreshold: Int { Self.count(action["successThreshold"], default: 1) }
    private var failureThreshold: Int { Self.count(action["failureThreshold"], default: 3) }

    func isDue(_ now: Instant) -> Bool { nextAt.map { $0 <= now } ?? false }

    mutating func noteBegun(_ now: Instant) {
        begunAt = now
        nextAt = nil
        isExtra = now < regularAt
        if !isExtra { regularAt = now + period }
    }

    /// The pause before an extra probe is a share of the time waited so far. An `exec` probe starts
    /// processes, so it gets a larger one.
    private mutating func planNext(_ now: Instant) {
        let (least, divisor): (Span, Int64) =
            action["exec"] == nil ? (.milliseconds(25), 10) : (.milliseconds(200), 3)
        let extra: Instant? = awaitedSince.map { now + max(least, (now - $0) / divisor) }
        nextAt = max(now, min(regularAt, extra ?? regularAt))
    }

    /// The startup probe has passed, and as a regular one would have by `regular`. Liveness waits
    /// until then, so that it restarts no container sooner for the extra probes.
    mutating func noteStarted(_ now: Instant, regular: Instant) {
        awaitedSince = awaitedSince.map { max($0, now) }
        guard kind == .liveness else { return }
        regularAt = max(regularAt, regular)
        nextAt = regularAt
    }

    /// An earlier daemon has said that the probe passed.
    mutating func noteReported() { (isSuccessful, awaitedSince) = (true, nil) }

    /// True when the probe has now failed as often as its threshold says.
    mutating func note(success: Bool, now: Instant) -> Bool {
        if success { awaitedSince = nil }
        // Further successes come a period apart.
        if success, isExtra, successThreshold > 1 { regularAt = begunAt + period }
        planNext(now)
        if success {
            successes += 1
            failures = 0
            if successes >= successThreshold { isSuccessful = true }
            return false
        }
        failures += 1
        successes = 0
        guard failures >= failureThreshold else { return false }
        isSuccessful = false
        return true
    }

    /// It counts neither way: it could not be made (`probe.Unknown`), or it was extra and failed.
    mutating func noteUnknown(_ now: Instant) { planNext(now) }

    private static func seconds(_ json: JSON?, default value: Int64) -> Span {
        let seconds = json?.integer ?? 0
        return .seconds(seconds > 0 ? seconds : value)
    }

    private static func count(_ json: JSON?, default value: Int) -> Int {
        let count = json?.integer ?? 0
        return count > 0 ? Int(count) : value
    }
}

/// How often a container's probes of one kind ended in which way, over all its restarts.
package struct ProbeCounts: Sendable, Equatable {
    package var successful: UInt64
    package var failed: UInt64
    package var unknown: UInt64

    package init(successful: UInt64 = 0, failed: UInt64 = 0, unknown: UInt64 = 0) {
        self.successful = successful
        self.failed = failed
        self.unknown = unknown
    }

    mutating func note(_ outcome: ProbeOutcome) {
        switch outcome {
        case .success, .warning: successful += 1
        case .failure: failed += 1
        case .errored: unknown += 1
        }
    }
}

/// What came of one probe (`probe.Result`).
enum ProbeOutcome: Sendable, Equatable {
    case success
    /// Counts as a success and is told, such as a redirect to another host.
    case warning(String)
    case failure(String)
    /// The probe itself went wrong, so nothing follows from it. Kubernetes has two words for that.
    case errored(String, as: String = "unknown")

    var isSuccess: Bool {
        switch self {
        case .success, .warning: true
        case .failure, .errored: false
        }
    }

    init(
        _ result: Result<RuntimeResponse, RuntimeError>, _ action: JSON, _ kind: ProbeKind
    ) {
        switch result {
        case .success(let response): self.init(response)
        case .failure(let error):
            guard let exec = action["exec"] else {
                self = error.code == .answerIncomplete
                    ? .errored(error.message, as: "failure") : .failure(error.message)
                return
            }
            guard error.code == .deadline else {
                self = .errored(error.message)
                return
            }
            let command = exec["command"].strings.joined(separator: " ")
            let timeout = ProbeWorker(kind, action, startedAt: .zero).timeout
            self = .failure(
                "command timed out: \"\(command)\" timed out after \(GoDuration.text(timeout))")
        }
    }

    private init(_ response: RuntimeResponse) {
        switch response {
        case .execution(0, _): self = .success
        case .execution(_, let output): self = .failure(String(decoding: output, as: UTF8.self))
        case .http(200..<300, _): self = .success
        case .http(300..<400, let body):
            let text = String(decoding: body, as: UTF8.self)
            self = .warning("Probe terminated redirects, Response body: \(text)")
        case .http(let code, _): self = .failure("HTTP probe failed with statuscode: \(code)")
        case .health(let status):
            self = status == "SERVING"
                ? .success : .failure("service unhealthy (responded with \"\(status)\")")
        default: self = .success
        }
    }
}
