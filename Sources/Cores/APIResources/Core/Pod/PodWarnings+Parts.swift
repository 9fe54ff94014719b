import APISchema
import JSON
import Objects

/// Volumes and containers.
extension PodWarnings {
    private static let oldVolumes = [
        ("photonPersistentDisk", "deprecated in v1.11, non-functional in v1.16+"),
        ("gitRepo", "deprecated in v1.11, and disabled by default in v1.33+"),
        ("scaleIO", "deprecated in v1.16, non-functional in v1.22+"),
        ("flocker", "deprecated in v1.22, non-functional in v1.25+"),
        ("storageos", "deprecated in v1.22, non-functional in v1.25+"),
        ("quobyte", "deprecated in v1.22, non-functional in v1.25+"),
        ("glusterfs", "deprecated in v1.25, non-functional in v1.26+"),
        ("cephfs", "deprecated in v1.28, non-functional in v1.31+"),
        ("rbd", "deprecated in v1.28, non-functional in v1.31+"),
    ]

    mutating func lookAtVolumes() {
        for (index, volume) in spec.list("volumes").enumerated() {
            for (kind, text) in Self.oldVolumes where volume[kind] != nil {
                add("spec.volumes[\(index)].\(kind)", text)
            }
            guard let claim = volume["ephemeral"]?["volumeClaimTemplate"]?["spec"] else { continue }
            let place = "\(root)spec.volumes[\(index)].ephemeral.volumeClaimTemplate.spec"
            for text in StorageWarnings.ofClaimSpec(claim, at: place) { add(text) }
        }
    }

    /// Runs for each container, with its place.
    private func containers() -> [(container: JSON, place: String)] {
        ["initContainers", "containers", "ephemeralContainers"].flatMap { list in
            spec.list(list).enumerated().map { ($1, "spec.\(list)[\($0)]") }
        }
    }

    mutating func lookAtContainers() {
        for (container, place) in containers() {
            lookAtSeccomp(
                "container.seccomp.security.alpha.kubernetes.io/\(container.text("name"))",
                of: container)
            lookAtAppArmor(of: container)
            for list in ["limits", "requests"] {
                lookAtFractions(of: container["resources"]?[list], "\(place).resources.\(list)")
            }
            lookAtEnvironment(of: container, place)
        }
    }

    /// A Pod of its own has got the field by now.
    private mutating func lookAtAppArmor(of container: JSON) {
        let annotation = AppArmorAnnotations.prefix + container.text("name")
        guard !root.isEmpty, template["metadata"]?["annotations"]?[annotation] != nil,
            ![spec, container].contains(where: {
                $0["securityContext"]?["appArmorProfile"] != nil
            })
        else { return }
        add("metadata.annotations[\(annotation)]",
            "deprecated since v1.30; use the \"appArmorProfile\" field instead")
    }

    /// There is no half of a byte.
    mutating func lookAtFractions(of amounts: JSON?, _ place: String) {
        for name in ["memory", "ephemeral-storage"] {
            guard let amount = amounts?[name], let quantity = amount.quantity,
                quantity.milli % 1_000 != 0
            else { continue }
            add("\(place)[\(name)]",
                "fractional byte value \(quotedText(amount.string ?? amount.quoted)) is invalid, "
                    + "must be an integer")
        }
    }

    /// A variable that is set again must be made of its earlier value.
    private mutating func lookAtEnvironment(of container: JSON, _ place: String) {
        var names: Set<String> = []
        for (index, variable) in container.list("env").enumerated() {
            let name = variable.text("name")
            guard !names.insert(name).inserted else { continue }
            let reference = "$(\(name))"
            let value = variable.text("value")
            let isBuiltOn = value != reference && value.contains(reference)
            if variable["valueFrom"] != nil || !isBuiltOn {
                add("\(place).env[\(index)]",
                    "hides previous definition of \(quotedText(name)), which may be dropped when "
                        + "using apply")
            }
        }
    }

    mutating func lookAtPorts() {
        var known: [String: [(port: JSON, place: String)]] = [:]
        var names: [String: String] = [:]
        var doubled: [(String, String)] = []
        for (container, place) in containers() {
            for (index, port) in container.list("ports").enumerated() {
                let place = "\(place).ports[\(index)]"
                let (address, hostPort) = (port.text("hostIP"), port.count("hostPort"))
                if !address.isEmpty, hostPort == 0 {
                    add(place,
                        "hostIP set without hostPort: {Name:\(port.text("name")) HostPort:0 "
                            + "ContainerPort:\(port.count("containerPort")) "
                            + "Protocol:\(port.text("protocol")) HostIP:\(address)}")
                }
                let number = "\(port.count("containerPort"))/\(port.text("protocol"))"
                let others = known[number] ?? []
                for other in others {
                    if let text = Self.clash(port, other.port) {
                        add(place, "\(text) port definition with \(root)\(other.place)")
                    }
                }
                if others.count < Self.comparedMax {
                    known[number, default: []].append((port, place))
                }
                let name = port.text("name")
                guard !name.isEmpty else { continue }
                if let first = names[name] {
                    doubled.append((
                        place,
                        "duplicate port name \(quotedText(name)) with \(root)\(first), services "
                            + "and probes that select ports by name will use \(root)\(first)"
                    ))
                } else {
                    names[name] = place
                }
            }
        }
        for (place, text) in doubled { add(place, text) }
    }

    /// Each is compared with so many before it, because there may be very many.
    static let comparedMax = 32

    private static func clash(_ port: JSON, _ other: JSON) -> String? {
        let (address, otherAddress) = (port.text("hostIP"), other.text("hostIP"))
        let (hostPort, otherPort) = (port.count("hostPort"), other.count("hostPort"))
        if address == otherAddress, hostPort == otherPort { return "duplicate" }
        if hostPort == 0 || otherPort == 0 { return "overlapping" }
        let isOneOpen = address.isEmpty != otherAddress.isEmpty
        return hostPort == otherPort && isOneOpen ? "dangerously ambiguous" : nil
    }
}
