import APISchema
import JSON
import Objects

/// The subresource `resize`: CPU and memory of running containers (KEP-1287), and of their Pod as a
/// whole (KEP-5419).
enum PodResizeRules {
    private static let lists = ["containers", "initContainers"]

    /// Takes from a request what a resize may change, and keeps the rest as it is. A list of other
    /// containers stays as well, to be refused.
    static func prepare(_ document: inout JSON, from old: JSON) {
        var spec = old["spec"] ?? [:]
        spec["resources"] = document["spec"]?["resources"] ?? spec["resources"]
        for list in lists {
            let wanted = document["spec"]?.list(list) ?? []
            guard wanted.map({ $0["name"] }) == spec.list(list).map({ $0["name"] }) else {
                spec[list] = .array(wanted)
                continue
            }
            var rest = wanted[...]
            spec.updateEach(list) { container in
                let same = rest.popFirst() ?? [:]
                container["resources"] = same["resources"] ?? [:]
                container["resizePolicy"] = same["resizePolicy"]
            }
        }
        PodDefaults.applyToPod(&spec)
        let metadata = old["metadata"] ?? [:]
        document["metadata"] = metadata
        document["spec"] = spec
        document["status"] = old["status"]
    }

    /// `ValidatePodResize`.
    static func validate(_ document: JSON, _ old: JSON, _ v: inout Validation) {
        let spec = document["spec"] ?? [:]
        let before = old["spec"] ?? [:]
        if PodAnnotationRules.isMirror(old) {
            return v.forbidden("static pods cannot be resized")
        }
        if spec["os"]?.text("name") == "windows" {
            return v.forbidden("windows pods cannot be resized")
        }
        v.at("spec") { v in
            let held = old["status"]?.text("qosClass") ?? ""
            if !held.isEmpty, PodDefaults.qosClass(spec) != held {
                v.invalid(
                    .string(held), "Pod QOS Class may not change as a result of resizing")
            }
            refuseRemoval(spec, before, "pod-level ", &v)
            if unchangeable(of: spec) != unchangeable(of: before) {
                v.forbidden("\(refusal) are mutable at pod-level")
            }
            let count = v.errors.count
            for list in lists { validateOrder(list, spec.list(list), before.list(list), &v) }
            guard v.errors.count == count else { return }
            for list in lists {
                for (index, pair) in zip(spec.list(list), before.list(list)).enumerated() {
                    let isGood = unchangeable(of: pair.0) == unchangeable(of: pair.1)
                    v.at(list, index) { v in
                        refuseRemoval(pair.0, pair.1, "", &v)
                        guard !isGood, list == "initContainers" else { return }
                        v.forbidden("\(refusal) for init or sidecar containers are mutable")
                    }
                    if !isGood, list == "containers" { v.forbidden("\(refusal) are mutable") }
                }
            }
        }
    }

    private static let refusal = "only cpu and memory resources"

    private static func validateOrder(
        _ list: String, _ containers: [JSON], _ old: [JSON], _ v: inout Validation
    ) {
        guard containers.count == old.count else {
            return v.at(list) { $0.forbidden("\(list) may not be added or removed on resize") }
        }
        for (index, pair) in zip(containers, old).enumerated()
        where pair.0["name"] != pair.1["name"] {
            v.at(list, index) { v in
                v.at("name") {
                    $0.forbidden("\(list) may not be renamed or reordered on resize")
                }
            }
        }
    }

    private static func refuseRemoval(
        _ holder: JSON, _ old: JSON, _ level: String, _ v: inout Validation
    ) {
        for list in ["requests", "limits"] {
            let now = holder["resources"]?[list] ?? [:]
            let then = old["resources"]?[list] ?? [:]
            guard then.members.contains(where: { now[$0.name] == nil }) else { continue }
            v.at(["resources", list]) { $0.forbidden("\(level)resource \(list) cannot be removed") }
        }
    }

    /// What a resize leaves as it is in a container, or in the Pod as a whole.
    private static func unchangeable(of holder: JSON) -> [JSON] {
        let resources = holder["resources"] ?? [:]
        let others: [JSON] = ["limits", "requests"].map { list in
            var amounts = resources[list] ?? [:]
            amounts["cpu"] = nil
            amounts["memory"] = nil
            return amounts
        }
        return others + resources.list("claims") + holder.list("resizePolicy")
    }
}
