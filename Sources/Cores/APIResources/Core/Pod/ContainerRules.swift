import APISchema
import JSON
import Objects

/// What one container must look like beyond its schema (`validateContainerCommon`).
struct ContainerRules {
    let container: JSON
    /// The spec that the container is in.
    let pod: JSON
    /// The Pod's volumes by their names.
    let volumes: [String: JSON]
    let isInit: Bool
    let isEphemeral: Bool
    /// False for a container of a template, which may still be completed.
    let isOfPod: Bool

    /// An init container with this policy stays, so it may have probes.
    var isSidecar: Bool { isInit && container.text("restartPolicy") == "Always" }

    static let notEphemeral = "cannot be set for an Ephemeral Container"

    /// Judges the container that the walk stands at.
    ///
    /// - Parameter hostPorts: what containers before it have taken of the machine's ports.
    func validate(hostPorts: inout Set<String>, _ v: inout Validation) {
        let image = container.text("image")
        if image.isEmpty {
            v.at("image") { $0.required() }
        } else if isOfPod, image.first?.isWhitespace ?? false || image.last?.isWhitespace ?? false {
            v.at("image") {
                $0.invalid(.string(image), "must not have leading or trailing whitespace")
            }
        }
        if isEphemeral { validateEphemeral(&v) }
        validatePorts(&hostPorts, &v)
        validateEnvironment(&v)
        validateMounts(&v)
        validateProbes(&v)
        validateLifecycle(&v)
        validateResizePolicy(&v)
        validateRestartRules(&v)
        if let resources = container["resources"] {
            v.at("resources") { ResourceRules.validate(resources, of: .container, &$0) }
        }
        validateSecurity(&v)
    }

    private func validatePorts(_ hostPorts: inout Set<String>, _ v: inout Validation) {
        let ports = container.list("ports")
        guard !ports.isEmpty else { return }
        let usesHostNetwork = pod.flag("hostNetwork")
        var names: Set<String> = []
        for (index, port) in ports.enumerated() {
            let number = port.count("containerPort")
            let name = port.text("name")
            let hostPort = port["hostPort"]?.integer ?? 0
            let isNameTaken = !name.isEmpty && !names.insert(name).inserted
            let claim = "\(port.text("protocol"))/\(port.text("hostIP"))/\(hostPort)"
            let isTaken = hostPort != 0 && !hostPorts.insert(claim).inserted
            v.at("ports", index) { v in
                for fault in name.isEmpty ? [] : PortName.faults(of: name) {
                    v.at("name") { $0.invalid(.string(name), fault) }
                }
                if isNameTaken { v.at("name") { $0.duplicate(.string(name)) } }
                if number == 0 { v.at("containerPort") { $0.required() } }
                if usesHostNetwork, hostPort != 0, hostPort != number {
                    v.at("hostPort") {
                        $0.invalid(
                            .integer(hostPort),
                            "must match `containerPort` when `hostNetwork` is true")
                    }
                }
                if isTaken { v.at("hostPort") { $0.duplicate(.string(claim)) } }
            }
        }
    }

    /// Nobody should rely on a container that is there to look into others.
    private func validateEphemeral(_ v: inout Validation) {
        let lists = ["ports", "resizePolicy", "restartPolicyRules"].filter {
            !container.list($0).isEmpty
        }
        let others = container.present(
            of: ["lifecycle", "livenessProbe", "readinessProbe", "startupProbe", "restartPolicy"])
        let resources = container["resources"].map { $0 != [:] } ?? false ? ["resources"] : []
        for field in lists + resources + others {
            v.at(field) { $0.forbidden(Self.notEphemeral) }
        }
    }

    private func validateResizePolicy(_ v: inout Validation) {
        let policies = container.list("resizePolicy")
        guard !isEphemeral, !policies.isEmpty else { return }
        let resources = ["cpu", "memory"]
        let isNeverRestarted = pod.text("restartPolicy") == "Never"
        var names: Set<String> = []
        v.at("resizePolicy") { v in
            for (index, policy) in policies.enumerated() {
                let name = policy.text("resourceName")
                let restart = policy.text("restartPolicy")
                if !names.insert(name).inserted { v.at(index) { $0.duplicate(.string(name)) } }
                if !name.isEmpty, !resources.contains(name) {
                    v.notSupported(.string(name), resources)
                }
                if isNeverRestarted, restart != "NotRequired" {
                    v.invalid(
                        .string(restart),
                        "must be 'NotRequired' when pod `restartPolicy` is 'Never'")
                }
                // An init container that is started again would do its work twice.
                guard isInit, !isSidecar, restart == "RestartContainer" else { continue }
                v.at(index) { v in
                    v.at("restartPolicy") {
                        $0.invalid(
                            .string(restart),
                            "must not be set to 'RestartContainer' for non-sidecar initContainers")
                    }
                }
            }
        }
    }

    private func validateRestartRules(_ v: inout Validation) {
        let rules = container.list("restartPolicyRules")
        guard !isEphemeral, !rules.isEmpty else { return }
        if container["restartPolicy"] == nil {
            v.at("restartPolicy") {
                $0.required("must specify restartPolicy when restart rules are used")
            }
        }
        let (rulesMax, codesMax) = (20, 255)
        if rules.count > rulesMax {
            v.at("restartPolicyRules") { $0.tooMany(rules.count, limit: rulesMax) }
        }
        v.each("restartPolicyRules", of: container) { v, rule in
            guard let codes = rule["exitCodes"] else {
                return v.at("exitCodes") { $0.required("must be specified") }
            }
            let count = codes.list("values").count
            if count > codesMax {
                v.at(["exitCodes", "values"]) { $0.tooMany(count, limit: codesMax) }
            }
        }
    }
}
