package import JSON
import Objects
import ReplicatedStorage

/// The output of `podmesh storage status`.
package enum StorageTable {
    package static func text(_ status: JSON, as form: OutputForm) -> String {
        guard form != .json else { return ClusterAdministration.indented(status) }
        func size(_ json: JSON?) -> String { sizeText(json?.integer ?? 0) }
        let summary: String =
            "Replicated storage is \(status["health"]?.string ?? ""): \(size(status["freeBytes"])) "
            + "of \(size(status["capacityBytes"])) are free for new volumes."
        var nodes: TextTable = TextTable(["NODE", "SIZE", "STATE"])
        for node in status["nodes"]?.array ?? [] {
            nodes.append([
                node["name"]?.string ?? "", size(node["bytes"]), node["up"] == true ? "up" : "down",
            ])
        }
        var volumes: TextTable = TextTable(["IMAGE", "SIZE", "PVC"])
        for volume in status["volumes"]?.array ?? [] {
            volumes.append([
                volume["image"]?.string ?? "", size(volume["bytes"]), volume["pvc"]?.string ?? "-",
            ])
        }
        for image in status["temporary"]?.array ?? [] {
            volumes.append([image["image"]?.string ?? "", size(image["bytes"]), "(temporary)"])
        }
        let problems: [String] = status["problems"].strings.map { "  ! \($0)" }
        return ([summary] + problems + ["", nodes.text, "", volumes.text]).joined(separator: "\n")
    }
}
