import BackupPlan
import Base
import JSON

/// A restic repository. Snapshots with equal contents share their data, and so its damage.
struct ModelRepository: Equatable {
    struct Snapshot: Equatable {
        var json: JSON
        let contents: String

        var id: String { json["id"]?.string ?? "" }
        var host: String { json["hostname"]?.string ?? "" }
    }

    var snapshots: [Snapshot] = []
    var damaged: Set<String> = []
    var locks: [ResticLock] = []
    var unreadable: String?
    /// Each takes a lock, so it counts as a write.
    private(set) var checks: [CheckScope] = []

    var listing: RepositoryListing {
        RepositoryListing(snapshots.map(\.json), unreadable: unreadable)
    }
    var contents: [String] { snapshots.map(\.contents) }

    subscript(id: String) -> String? { snapshots.first { $0.id.hasPrefix(id) }?.contents }

    func isDamaged(_ id: String) -> Bool { self[id].map(damaged.contains) ?? false }

    /// Returns the short ID.
    mutating func add(
        _ contents: String, host: String, _ tags: [String], at time: WallTime,
        _ random: inout Random
    ) -> String {
        let id = String(repeating: String(random.next() | 1 << 63, radix: 16), count: 4)
        let json: JSON = [
            "id": .string(id), "hostname": .string(host), "time": .string(time.rfc3339),
            "tags": .array(tags.map(JSON.string)),
        ]
        snapshots.append(Snapshot(json: json, contents: contents))
        return String(id.prefix(8))
    }

    mutating func check(_ scope: CheckScope) -> BackupResponse {
        checks.append(scope)
        let isFound = damaged.intersection(contents).contains { contents in
            guard case .part(let number, let count) = scope else { return scope == .all }
            return contents.utf8.reduce(0) { $0 + Int($1) } % count == number - 1
        }
        return isFound ? .damage("bad pack") : .done
    }

    /// What `podmesh backup repair` leaves.
    mutating func repair() {
        snapshots.removeAll { [damaged] in damaged.contains($0.contents) }
        damaged = []
    }
}
