import APISchema
package import JSON
import Objects

/// Defaults of a PodSpec that depend on other fields; the fixed ones are in its schema
/// (`SetDefaults_PodSpec` and its neighbours in Kubernetes).
package enum PodDefaults {
    /// Completes the spec of a Pod, with what its template leaves open.
    static func applyToPod(_ spec: inout JSON) {
        guard spec.object != nil else { return }
        apply(&spec)
        if spec["enableServiceLinks"] == nil { spec["enableServiceLinks"] = true }
        // Only a template keeps what is less than none (`Convert_v1_Pod_To_core_Pod`).
        let grace = "terminationGracePeriodSeconds"
        if spec.count(grace) < 0 { spec[grace] = 1 }
        let usesHostNetwork = spec.flag("hostNetwork")
        for list in ["initContainers", "containers"] {
            spec.updateEach(list) { container in
                container.update("resources", applyRequests)
                guard usesHostNetwork else { return }
                container.updateEach("ports") { port in
                    if port.count("hostPort") == 0 { port["hostPort"] = port["containerPort"] }
                }
            }
        }
        applyWholeRequests(&spec)
    }

    /// Completes the spec of a Pod or of a Pod template.
    static func apply(_ spec: inout JSON) {
        guard spec.object != nil else { return }
        applyServiceAccount(&spec)
        for list in ["initContainers", "containers", "ephemeralContainers"] {
            spec.updateEach(list) { container in
                if container.text("imagePullPolicy").isEmpty {
                    container["imagePullPolicy"] = .string(pullPolicy(container.text("image")))
                }
            }
        }
        spec.updateEach("volumes") { volume in
            if volume.present(of: PodRules.volumeSources).isEmpty { volume["emptyDir"] = [:] }
            guard let image = volume["image"], image.text("pullPolicy").isEmpty else { return }
            volume[path: ["image", "pullPolicy"]] = .string(pullPolicy(image.text("reference")))
        }
    }

    /// The older name of the field and the newer one always agree.
    static func applyServiceAccount(_ spec: inout JSON) {
        let name = spec.text("serviceAccountName")
        let older = spec.text("serviceAccount")
        if !name.isEmpty, older != name {
            spec["serviceAccount"] = .string(name)
        } else if name.isEmpty, !older.isEmpty {
            spec["serviceAccountName"] = .string(older)
        }
    }

    /// An image without a tag or with the tag `latest` may change behind its name; a digest stands
    /// for a tag where there is none.
    static func pullPolicy(_ image: String) -> String {
        let bytes = image.utf8
        guard !bytes.isEmpty else { return "IfNotPresent" }
        let start = bytes.lastIndex(of: UInt8(ascii: "/")).map(bytes.index(after:))
        let whole = bytes[(start ?? bytes.startIndex)...]
        let name = whole.prefix { $0 != UInt8(ascii: "@") }
        guard let colon = name.lastIndex(of: UInt8(ascii: ":")) else {
            return name.count < whole.count ? "IfNotPresent" : "Always"
        }
        return name[colon...].elementsEqual(":latest".utf8) ? "Always" : "IfNotPresent"
    }

    /// What is limited and not asked for is asked for to the limit.
    private static func applyRequests(_ resources: inout JSON) {
        guard let limits = resources["limits"]?.object, !limits.isEmpty else { return }
        var requests = resources["requests"] ?? [:]
        for (name, limit) in limits where requests[name] == nil { requests[name] = limit }
        resources["requests"] = requests
    }

    /// A Pod with limits of its own asks for what its containers do, and for as much as it may have
    /// of what none of them asks for (`defaultPodRequests`).
    private static func applyWholeRequests(_ spec: inout JSON) {
        guard let limits = spec["resources"]?["limits"]?.object, !limits.isEmpty else { return }
        var requests = spec["resources"]?["requests"] ?? [:]
        let asked = Pod(["spec": spec]).containerTotal("requests")
        for name in ["cpu", "memory"] where requests[name] == nil {
            requests[name] = asked[name].map { .string($0.description) }
        }
        for (name, limit) in limits
        where requests[name] == nil && ResourceNames.isOfWholePods(name) {
            requests[name] = limit
        }
        spec[path: ["resources", "requests"]] = requests
    }

    /// `status.qosClass`: Guaranteed when every container's CPU and memory is limited and all of
    /// it requested, BestEffort when nothing is asked for, else Burstable.
    package static func qosClass(_ spec: JSON) -> String {
        let owners: [JSON]
        if let whole = spec["resources"], whole["limits"] != nil || whole["requests"] != nil {
            owners = [whole]
        } else {
            owners = (spec.list("initContainers") + spec.list("containers")).map {
                $0["resources"] ?? [:]
            }
        }
        var isAnySet = false
        var isGuaranteed = true
        for resources in owners {
            for name in ["cpu", "memory"] {
                let limit = amount(resources["limits"]?[name])
                let request = amount(resources["requests"]?[name])
                if limit > .zero || request > .zero { isAnySet = true }
                if limit == .zero || limit != request { isGuaranteed = false }
            }
        }
        return isAnySet ? (isGuaranteed ? "Guaranteed" : "Burstable") : "BestEffort"
    }

    private static func amount(_ value: JSON?) -> Quantity {
        value.flatMap(\.quantity) ?? .zero
    }
}

extension JSON {
    /// A quantity, which may be written as a string or as a number.
    var quantity: Quantity? {
        switch self {
        case .string(let text): Quantity(text)
        case .integer, .number: Quantity(quoted)
        default: nil
        }
    }
}
