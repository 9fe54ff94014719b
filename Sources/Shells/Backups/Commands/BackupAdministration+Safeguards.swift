import BackupPlan
import ClusterSetup
import JSON
package import Objects

/// `podmesh backup allow` and `accept --host-path`, which lift the safeguards of a restore.
extension BackupAdministration {
    package func allow(_ allowances: [Rehearsal.Allowance]) async throws {
        let settings: ClusterSettings = try await settings()
        guard var rehearsal = Rehearsal(settings) else {
            throw BackupError.failed(
                "this cluster is no rehearsal; run this on a rehearsal's server")
        }
        rehearsal.allow(allowances)
        try await write(rehearsal.fields.map { ($0.field, $0.value) }, to: settings)
        let list: String = rehearsal.allowances.map(\.description).joined(separator: ", ")
        say("This rehearsal may use \(list). Pods that wait for that start within a minute.")
    }

    package func accept(hostPaths: [String]) async throws {
        let settings: ClusterSettings = try await settings()
        var expected: ExpectedData = ExpectedData(settings)
        let known: String = expected.paths.map(shellWord).joined(separator: " ")
        for path in hostPaths where !expected.accept(path) {
            throw BackupError.failed(
                "no Pod waits for data in \(shellWord(path))"
                    + (known.isEmpty ? "" : "; give any of these once: \(known)"))
        }
        try await write([(.expectedData, expected.text)], to: settings)
        say("Pods start there within a minute, also if it is empty.")
    }

    private func settings() async throws -> ClusterSettings {
        ClusterSettings(try await api.get(ClusterSettings.key) ?? [:])
    }

    /// Fails if they have changed meanwhile.
    private func write(
        _ fields: [(ClusterSettings.Field, String?)], to settings: ClusterSettings
    ) async throws {
        var data: JSON = [:]
        for (field, value) in fields {
            data[field.rawValue] = .some(value.map(JSON.string) ?? .null)
        }
        let version: JSON = .string(settings.metadata.resourceVersion)
        try await api.perform(
            .patch(ClusterSettings.key, ["metadata": ["resourceVersion": version], "data": data]))
    }
}
