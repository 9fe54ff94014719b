package import APIServer
package import Base
package import Identity
package import Objects

/// Flow control and authorization for those clients of a worker that no server has forwarded.
///
/// A worker has no FlowSchemas, and responds within one step, so it limits rates instead of seats.
///
/// Invariants:
/// 1. Clients that no server has authorized take nothing from the budgets of those that one has.
/// 2. Reviews take at most a fifth of the requests that servers allow a worker.
/// 3. It keeps digests of credentials, never the credentials.
package struct WorkerGate: Sendable {
    package enum Verdict: Sendable, Equatable {
        case serve
        /// Ask a server, and pass its response to ``WorkerGate/onReview(of:_:at:)``.
        case review
        case reject(StatusError)
    }

    /// When a server last allowed each access, by its digest.
    private var grants: [[UInt8]: Instant] = [:]
    private var anonymous: TokenBucket = TokenBucket(size: 200, perSecond: 100)
    private var authorized: TokenBucket = TokenBucket(size: 100, perSecond: 20)
    private var firstReviews: TokenBucket = TokenBucket(size: 20, perSecond: 5)
    private var renewals: TokenBucket = TokenBucket(size: 20, perSecond: 5)

    private static let grantLifetime: Span = .minutes(1)
    /// Monitoring goes on while no server responds.
    private static let outageLifetime: Span = .minutes(60)
    /// A further grant displaces the oldest.
    private static let grantsMax: Int = 256
    /// Servers count a larger review as several requests.
    static let accessBytesMax: Int = 8_000
    private static let throttled: Verdict = .reject(ServerCore.tooManyRequests)

    package init() {}

    /// - Parameter access: nil for a request that is to be served as anonymous.
    package mutating func onArrival(_ access: KubeletAccess?, at now: Instant) -> Verdict {
        guard let access else { return anonymous.take(1, at: now) ? .serve : Self.throttled }
        guard let digest = Self.digest(of: access) else {
            return .reject(KubeletAccess.unauthorized)
        }
        guard let grantedAt = grants[digest] else {
            return firstReviews.take(1, at: now) ? .review : Self.throttled
        }
        guard now - grantedAt < Self.grantLifetime else {
            return renewals.take(1, at: now) ? .review : Self.throttled
        }
        return authorized.take(1, at: now) ? .serve : Self.throttled
    }

    /// Returns why the request is rejected; nil if it is to be served.
    package mutating func onReview(
        of access: KubeletAccess, _ result: WorkerResult, at now: Instant
    ) -> StatusError? {
        guard let digest = Self.digest(of: access) else { return KubeletAccess.unauthorized }
        guard case .failure(let error) = result else {
            if grants[digest] == nil, grants.count >= Self.grantsMax {
                let oldest: Instant? = grants.values.min()
                grants = grants.filter { $0.value != oldest }
            }
            grants[digest] = now
            return nil
        }
        if error.reason == .unauthorized || error.reason == .forbidden { grants[digest] = nil }
        return grants[digest].map { now - $0 < Self.outageLifetime } == true ? nil : error
    }

    private static func digest(of access: KubeletAccess) -> [UInt8]? {
        var writer: ByteWriter = ByteWriter(capacity: 2_048)
        writer.write(access)
        return writer.bytes.count <= accessBytesMax ? SHA2.digest256(writer.bytes) : nil
    }
}
