import APIResources
import APISchema
import JSON
import Objects

extension AdmissionPlugin {
    static let podResize = AdmissionPlugin(
        resources: [.pods],
        validate: { write, evaluation throws(StatusError) in
            guard write.isResize else { return }
            try evaluation.checkRoom(for: write.document, replacing: write.old, write.target)
        })
}

extension AdmittedWrite {
    var isResize: Bool { subresource == "resize" }
}

/// PodResizeValidator: a resize that the Pod's Node could never grant is refused at once, and not
/// left to the Node.
extension Evaluation {
    func checkRoom(
        for document: JSON, replacing old: JSON?, _ target: ResourceTarget
    ) throws(StatusError) {
        let pod = Pod(document)
        guard let name = pod.nodeName, document["spec"] != old?["spec"] else { return }
        guard let node = stored(.nodes, name: name)?.parse() else {
            throw StatusError.forbidden(
                target.resource, target.name ?? "", "node \(quotedText(name)) not found")
        }
        let room = ResourceList(node["status"]?["allocatable"])
        let wanted = pod.totalRequests
        var faults: [String] = []
        // Processors are told in thousandths, memory in bytes.
        for (resource, unit) in [("cpu", Int64(1)), ("memory", 1_000)] {
            let wish = wanted[resource]?.quantity ?? .zero
            let most = room[resource]?.quantity ?? .zero
            guard wish > most else { continue }
            faults.append(
                "\(resource), requested: \(wish.milli / unit), allocatable: \(most.milli / unit)")
        }
        guard !faults.isEmpty else { return }
        throw StatusError.forbidden(
            target.resource, target.name ?? "",
            "node didn't have enough allocatable resources: \(faults.joined(separator: "; "))",
            causes: [StatusError.Cause(reason: "NodeCapacity", message: "", field: "")])
    }
}

extension AdmissionPlugin {
    /// What the plugins before it add may change the class that a Pod is in.
    static let qualityOfService = AdmissionPlugin(
        resources: [.pods],
        onCreate: { write, _ in
            let name = PodDefaults.qosClass(write.document["spec"] ?? [:])
            write.document[path: ["status", "qosClass"]] = .string(name)
        })
}
