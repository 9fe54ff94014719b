import Base

/// The nodes' zones, and the choices that spread voters over them.
///
/// Nodes without a zone count as one zone, so that in a cluster without any, each choice follows
/// the order of its list.
struct VoterZones: Sendable {
    private var zones: [MachineName: String] = [:]

    /// Returns whether the zone is news.
    mutating func set(_ zone: String?, of node: MachineName) -> Bool {
        let named: String? = zone == "" ? nil : zone
        defer { zones[node] = named }
        return zones[node] != named
    }

    /// How many of the voters are in the node's zone.
    func share(of node: MachineName, among voters: [MachineName]) -> Int {
        voters.count { zones[$0] == zones[node] }
    }

    /// Up to `count` candidates, each from the zone that then has the fewest voters. Among equals
    /// the first wins.
    func promotions(
        _ count: Int, from candidates: [MachineName], beside voters: [MachineName]
    ) -> [MachineName] {
        var chosen: [MachineName] = []
        while chosen.count < count {
            let all: [MachineName] = voters + chosen
            let next: MachineName? = candidates.filter { !chosen.contains($0) }
                .min { share(of: $0, among: all) < share(of: $1, among: all) }
            guard let next else { break }
            chosen.append(next)
        }
        return chosen
    }

    /// Up to `count` candidates, each from the zone that then has the most voters. Among equals the
    /// last goes.
    func demotions(
        _ count: Int, from candidates: [MachineName], among voters: [MachineName]
    ) -> [MachineName] {
        var chosen: [MachineName] = []
        while chosen.count < count {
            let rest: [MachineName] = voters.filter { !chosen.contains($0) }
            let next: MachineName? = candidates.reversed().filter { !chosen.contains($0) }
                .min { share(of: $0, among: rest) > share(of: $1, among: rest) }
            guard let next else { break }
            chosen.append(next)
        }
        return chosen.sorted()
    }
}
