import NIOConcurrencyHelpers

/// Lets one task at a time work on a name. One that waits can be cancelled.
struct Exclusion: Sendable {
    /// By name, whether others have to wait.
    private let busy: NIOLockedValueBox<[String: Bool]> = NIOLockedValueBox([:])

    /// Returns true once the name is the caller's, or false once its owner lets others go on.
    func begin(_ name: String) async throws -> Bool {
        while true {
            let mustWait: Bool? = busy.withLockedValue {
                $0.updateValue($0[name] ?? true, forKey: name)
            }
            guard mustWait == true else { return mustWait == nil }
            try await Task.sleep(for: .milliseconds(10))
        }
    }

    func letOthersGoOn(_ name: String) { busy.withLockedValue { $0[name] = false } }

    func end(_ name: String) { busy.withLockedValue { $0[name] = nil } }

    /// For names whose owners let nobody go on.
    func within<Value>(
        _ name: String, isolation: isolated (any Actor)? = #isolation,
        _ body: () async throws -> Value
    ) async throws -> Value {
        _ = try await begin(name)
        defer { end(name) }
        return try await body()
    }
}
