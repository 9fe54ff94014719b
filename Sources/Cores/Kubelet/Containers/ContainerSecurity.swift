import Base
import JSON
import Objects

extension ContainerBuilder {
    /// The container's security context over the Pod's (`DetermineEffectiveSecurityContext`).
    func security(
        _ container: Container, image: ImageState
    ) throws(ConfigurationError) -> SecurityContext {
        let pod = pod.spec["securityContext"] ?? [:]
        let own = container.json["securityContext"] ?? [:]
        func effective(_ name: String) -> JSON? { own[name] ?? pod[name] }
        var result = SecurityContext()
        result.user = effective("runAsUser")?.integer ?? image.user
        result.group = effective("runAsGroup")?.integer
        if result.group != nil, result.user == nil {
            result.userName = image.userName
            if image.userName.isEmpty { result.user = 0 }
        }
        result.supplementalGroups = supplementalGroups
        result.hasOnlyTheseGroups = hasOnlyTheseGroups
        result.isPrivileged = own["privileged"]?.bool ?? false
        result.readOnlyRootFilesystem = own["readOnlyRootFilesystem"]?.bool ?? false
        result.noNewPrivileges = own["allowPrivilegeEscalation"]?.bool == false
        result.addedCapabilities = (own["capabilities"]?["add"]).strings
        result.droppedCapabilities = (own["capabilities"]?["drop"]).strings
        result.seccomp = try result.isPrivileged
            ? .unconfined : seccomp(effective("seccompProfile"))
        result.appArmor = profile(effective("appArmorProfile"))
        result.seLinux = label(effective("seLinuxOptions"))
        if !result.isPrivileged, own["procMount"]?.string != "Unmasked" {
            result.maskedPaths = SecurityContext.usuallyMasked + machine.thermalThrottlePaths
            result.readOnlyPaths = SecurityContext.usuallyReadOnly
        }
        if effective("runAsNonRoot")?.bool == true {
            try checkNotRoot(result.user, container, image, isSet: effective("runAsUser") != nil)
        }
        return result
    }

    private func checkNotRoot(
        _ user: Int64?, _ container: Container, _ image: ImageState, isSet: Bool
    ) throws(ConfigurationError) {
        let identity = "(pod: \"\(pod.name)_\(pod.namespace)(\(pod.uid))\", "
            + "container: \(container.name))"
        if isSet {
            guard user != 0 else {
                throw ConfigurationError(
                    "container's runAsUser breaks non-root policy \(identity)")
            }
        } else if !image.userName.isEmpty {
            throw ConfigurationError(
                "container has runAsNonRoot and image has non-numeric user "
                    + "(\(image.userName)), cannot verify user is non-root \(identity)")
        } else if user ?? 0 == 0 {
            throw ConfigurationError(
                "container has runAsNonRoot and image will run as root \(identity)")
        } else if let user, !(1...Int64(Int32.max)).contains(user) {
            // The kernel would cut it to 32 bits, which may leave zero.
            throw ConfigurationError(
                "container has runAsNonRoot and image has an invalid user id (\(user)), "
                    + "which must be from 1 to \(Int32.max) \(identity)")
        }
    }

    /// A profile of the machine is named relative to a folder of it.
    func seccomp(_ json: JSON?) throws(ConfigurationError) -> SecurityContext.Profile? {
        guard case .localhost(let name) = profile(json) else { return profile(json) }
        guard let path = try? RelativePath(validating: name), !path.isEmpty else {
            throw ConfigurationError("invalid seccomp profile path \(quotedText(name))")
        }
        return .localhost("\(configuration.seccompRoot)/\(path)")
    }

    func profile(_ json: JSON?) -> SecurityContext.Profile? {
        switch json?["type"]?.string {
        case "RuntimeDefault": .runtimeDefault
        case "Unconfined": .unconfined
        case "Localhost": json?["localhostProfile"]?.string.map { .localhost($0) }
        default: nil
        }
    }

    func label(_ options: JSON?) -> SecurityContext.Label? {
        guard let options else { return nil }
        func part(_ name: String) -> String { options[name]?.string ?? "" }
        return SecurityContext.Label(
            user: part("user"), role: part("role"), type: part("type"), level: part("level"))
    }
}

/// What of the machine a container that is not privileged does not see, and may not write to.
extension SecurityContext {
    package static let usuallyMasked = [
        "/proc/asound", "/proc/acpi", "/proc/interrupts", "/proc/kcore", "/proc/keys",
        "/proc/latency_stats", "/proc/timer_list", "/proc/timer_stats", "/proc/sched_debug",
        "/proc/scsi", "/sys/firmware", "/sys/devices/virtual/powercap",
    ]
    package static let usuallyReadOnly = [
        "/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys", "/proc/sysrq-trigger",
    ]
}
