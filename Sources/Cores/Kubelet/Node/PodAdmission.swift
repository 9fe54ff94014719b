import Base
import JSON
import Objects

/// What this machine cannot give a Pod that was bound to it: the Pod fails at once
/// (`lifecycle.PodAdmitHandler`).
enum PodAdmission {
    private static let system = "linux"

    static func refusal(
        of pod: Pod, _ machine: MachineFacts, _ configuration: KubeletConfiguration
    ) -> PodLifecycle.Failure? {
        let partsMax = configuration.limits.podPartsMax
        guard pod.hasParts(atMost: partsMax) else {
            return .init(
                reason: "UnexpectedAdmissionError",
                message: "the pod has more than \(partsMax) containers, volumes or mounts")
        }
        // It is the Pod's own label that v1.36 looks at.
        if let label = pod.metadata.labels["kubernetes.io/os"], label != system {
            return .init(
                reason: "PodOSSelectorNodeLabelDoesNotMatch",
                message: "Failed to admit pod as the `kubernetes.io/os` label doesn't match "
                    + "node label")
        }
        if let name = pod.spec["os"]?["name"]?.string, name != system {
            return .init(
                reason: "PodOSNotSupported",
                message: "Failed to admit pod as the OS field doesn't match node OS")
        }
        if let name = Sysctls.forbidden(in: pod, allowed: configuration.allowedUnsafeSysctls) {
            return .init(
                reason: "SysctlForbidden", message: "forbidden sysctl: \"\(name)\" not allowlisted")
        }
        if !machine.hasAppArmor, wantsAppArmor(pod) {
            return .init(
                reason: "AppArmor",
                message: "Cannot enforce AppArmor: AppArmor is not enabled on the host")
        }
        let security = pod.spec["securityContext"]
        if security?["supplementalGroupsPolicy"]?.string == "Strict",
            machine.runtime.hasGroupsPolicy != true
        {
            return .init(
                reason: "SupplementalGroupsPolicyNotSupported",
                message: "SupplementalGroupsPolicy=Strict is not supported in this node")
        }
        return nil
    }

    /// A profile that must be enforced; the runtime's own is used where there is one to use.
    private static func wantsAppArmor(_ pod: Pod) -> Bool {
        let contexts = [pod.spec["securityContext"]]
            + (pod.initContainers + pod.containers).map { $0.json["securityContext"] }
        return contexts.contains { context in
            let type = context?["appArmorProfile"]?["type"]?.string
            return type == "Localhost" || type == "RuntimeDefault"
        }
    }
}

extension Pod {
    private static let containerLists = ["initContainers", "containers", "ephemeralContainers"]

    fileprivate func hasParts(atMost limit: Int) -> Bool {
        volumes.count <= limit
            && Self.containerLists.allSatisfy { spec[$0]?.array?.count ?? 0 <= limit }
            && (initContainers + containers).allSatisfy { $0.volumeNames.count <= limit }
    }

    /// The same with no more containers than it takes to reject it. The kubelet compares each with
    /// all others.
    func withContainers(atMost limit: Int) -> Pod {
        var pod = self
        for list in Self.containerLists {
            guard let all = spec[list]?.array, all.count > limit + 1 else { continue }
            pod.json[path: ["spec", list]] = .array(Array(all.prefix(limit + 1)))
        }
        return pod
    }
}

/// The kernel settings of a Pod's own namespaces.
enum Sysctls {
    /// Namespaced, isolated, and harmless for others (`pkg/kubelet/sysctl/safe_sysctls.go`).
    static let safe: Set<String> = [
        "kernel.shm_rmid_forced", "net.ipv4.ip_local_port_range", "net.ipv4.tcp_syncookies",
        "net.ipv4.ping_group_range", "net.ipv4.ip_unprivileged_port_start",
        "net.ipv4.ip_local_reserved_ports", "net.ipv4.tcp_keepalive_time",
        "net.ipv4.tcp_fin_timeout", "net.ipv4.tcp_keepalive_intvl",
        "net.ipv4.tcp_keepalive_probes", "net.ipv4.tcp_rmem", "net.ipv4.tcp_wmem",
    ]

    /// With dots between the parts, also when it is written with slashes (sysctl(8)).
    static func dotted(_ name: String) -> String {
        guard let first = name.unicodeScalars.first(where: { $0 == "." || $0 == "/" }), first == "/"
        else {
            return name
        }
        return String(
            name.map { character in
                switch character {
                case "/": "."
                case ".": "/"
                default: character
                }
            })
    }

    /// The first setting that is not allowed, as the Pod names it.
    static func forbidden(in pod: Pod, allowed: [String]) -> String? {
        for entry in pod.spec["securityContext"]?["sysctls"]?.array ?? [] {
            guard let name = entry["name"]?.string else { continue }
            let dotted = dotted(name)
            let isShared = pod.usesHostNetwork && dotted.hasBytePrefix("net.")
                || pod.spec["hostIPC"]?.bool == true && !dotted.hasBytePrefix("net.")
            let isAllowed = safe.contains(dotted) || allowed.contains { pattern in
                pattern.hasByteSuffix("*")
                    ? dotted.hasBytePrefix(pattern.dropLastBytes()) : dotted == pattern
            }
            if isShared || !isAllowed { return name }
        }
        return nil
    }
}
