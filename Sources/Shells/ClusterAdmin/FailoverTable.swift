import Base
import JSON
import Objects

/// The output of `podmesh failover`: a table for each node, and below it why workloads wait.
enum FailoverTable {
    /// - Parameter isWide: names the Pods instead of counting them.
    static func text(_ forecast: JSON, isWide: Bool) -> String {
        (forecast["nodes"]?.array ?? []).map { section($0, isWide: isWide) }
            .joined(separator: "\n\n") + (forecast["voters"]?.integer == 1 ? oneVoterNote : "")
    }

    private static let oneVoterNote: String = """
        \n
        The cluster has one voter. With three servers, the API and failover would outlive any one
        node, and StatefulSet and Recreate Pods without local data would move within seconds.
        """

    private static func section(_ node: JSON, isWide: Bool) -> String {
        let quorum: String = node["keepsQuorum"]?.bool == true ? "keeps" : "LOSES"
        let title: String =
            "Without \(node["name"]?.string ?? ""), the cluster \(quorum) its quorum."
        let rows: [JSON] = node["workloads"]?.array ?? []
        guard !rows.isEmpty else { return "\(title) No workload is affected." }
        var table: TextTable = TextTable([
            "NAMESPACE", "WORKLOAD", "PODS", "CLASS", "OUTCOME", "TO", "CAUSE",
        ])
        var notes: [String] = []
        for row in rows {
            // Paths and image names are their authors' text, and may hold escape sequences.
            func field(_ name: String) -> String {
                (row[name]?.string ?? "-").escapedForTerminal
            }
            let pods: [String] = row["pods"].strings
            table.append([
                field("namespace"), field("workload"),
                isWide ? pods.joined(separator: ",") : String(pods.count), field("class"),
                field("outcome"), field("to"), field("cause"),
            ])
            guard row["reason"] != nil else { continue }
            notes.append("  \(field("workload")): \(field("reason"))\n    Fix: \(field("fix"))")
        }
        return ([title, table.text] + notes).joined(separator: "\n")
    }
}
