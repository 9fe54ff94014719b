import Base
package import JSON

/// A client that has CephFS mounted, as the metadata server knows it.
package struct SharedSession: Sendable {
    package let id: Int64
    package let address: String

    /// From `session ls`.
    package init?(_ json: JSON) {
        guard let id = json["id"]?.integer,
            let address = json["inst"]?.string?.firstMatch(of: /[0-9.]+:0\/[0-9]+/)
        else { return nil }
        (self.id, self.address) = (id, String(address.0))
    }
}

/// Parses the output of Ceph's tools where the result needs no type of its own.
package enum CephOutput {
    /// Their addresses, from `rbd status`.
    package static func watchers(in status: JSON) -> [String] {
        (status["watchers"]?.array ?? []).compactMap { $0["address"]?.string }
    }

    /// Their names, from `rbd snap ls`.
    package static func snapshots(in list: JSON) -> [String] {
        (list.array ?? []).compactMap { $0["name"]?.string }
    }

    /// From an OSD's `perf dump`. Checksum errors are among them.
    package static func readErrors(in counters: JSON?) -> Int64 {
        let store: JSON? = counters?["bluestore"]
        // The counter lost its prefix in Ceph 17.
        return (store?["read_eio"] ?? store?["bluestore_read_eio"])?.integer ?? 0
    }

    /// Their addresses by name, from `monmaptool --print`.
    package static func monitors(inMap text: String) -> [String: String] {
        let pairs: [(String, String)] = text.matches(of: /v2:([0-9.]+):\S+ mon\.(\S+)/)
            .map { (String($0.2), String($0.1)) }
        return Dictionary(pairs) { $1 }
    }

    /// The OSDs of each placement group in any output of `osdmaptool --test-map-pgs-dump`.
    package static func holders(in dumps: [String]) -> [String: Set<Int64>] {
        var holders: [String: Set<Int64>] = [:]
        for match in dumps.flatMap({ $0.matches(of: /\n(\d+\.[0-9a-f]+)\t\[([0-9,]*)\]/) }) {
            holders[String(match.1), default: []]
                .formUnion(match.2.splitBytes(separator: ",").compactMap { Int64($0) })
        }
        return holders
    }
}
