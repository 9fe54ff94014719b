import APISchema
import JSON
import Objects

/// What a Pod's spec may hold although its author will hardly have meant it; clients print it
/// (`pkg/api/pod/warnings.go`).
struct PodWarnings {
    let template: JSON
    /// What stands before the fields' names: empty, or `spec.template.`.
    let root: String
    private(set) var texts: [String] = []

    /// - Parameter template: a Pod, or what a workload makes Pods of.
    static func texts(of template: JSON?, at root: String = "") -> [String] {
        guard let template else { return [] }
        var warnings = PodWarnings(template: template, root: root)
        warnings.look()
        return warnings.texts
    }

    /// Warnings of the name of a new Pod or workload, which no host can have as it is.
    ///
    /// - Parameter place: where else the name is found.
    static func texts(ofName name: String, in place: String) -> [String] {
        let faults = StringFormat.dnsLabel.faults(of: name)
        guard !faults.isEmpty else { return [] }
        return [
            "metadata.name: this is used in \(place), which can result in surprising behavior; a "
                + "DNS label is recommended: [\(faults.joined(separator: " "))]"
        ]
    }

    private init(template: JSON, root: String) {
        self.template = template
        self.root = root
    }

    var spec: JSON { template["spec"] ?? [:] }

    mutating func add(_ field: String, _ text: String) {
        add("\(root)\(field): \(text)")
    }

    /// Adds a warning that names no field.
    mutating func add(_ text: String) {
        if texts.count < warningsMax { texts.append(text) }
    }

    private mutating func look() {
        lookAtLabels()
        lookAtSpreading()
        lookAtAnnotations()
        lookAtVolumes()
        lookAtPaths()
        lookAtLists()
        lookAtFractions(of: spec["overhead"], "spec.overhead")
        lookAtSeccomp("seccomp.security.alpha.kubernetes.io/pod", of: spec)
        lookAtContainers()
        lookAtPorts()
        if let seconds = spec["terminationGracePeriodSeconds"]?.integer, seconds < 0 {
            add("spec.terminationGracePeriodSeconds",
                "must be >= 0; negative values are invalid and will be treated as 1")
        }
        lookAtPodAffinity()
    }

    /// Labels of Nodes that have got new names, and what is said of each.
    static let oldLabels: [String: String] = [
        "beta.kubernetes.io/arch": "deprecated since v1.14; use \"kubernetes.io/arch\" instead",
        "beta.kubernetes.io/os": "deprecated since v1.14; use \"kubernetes.io/os\" instead",
        "beta.kubernetes.io/instance-type":
            "deprecated since v1.17; use \"node.kubernetes.io/instance-type\" instead",
        "failure-domain.beta.kubernetes.io/region":
            "deprecated since v1.17; use \"topology.kubernetes.io/region\" instead",
        "failure-domain.beta.kubernetes.io/zone":
            "deprecated since v1.17; use \"topology.kubernetes.io/zone\" instead",
        "node-role.kubernetes.io/master": "use \"node-role.kubernetes.io/control-plane\" instead",
    ]

    private mutating func lookAtLabels() {
        for (name, _) in (spec["nodeSelector"] ?? [:]).members {
            if let text = Self.oldLabels[name] { add("spec.nodeSelector[\(name)]", text) }
        }
        guard let affinity = spec["affinity"]?["nodeAffinity"] else { return }
        let (required, preferred) = Self.affinityLists
        let place = "spec.affinity.nodeAffinity"
        for (index, term) in (affinity[required] ?? [:]).list("nodeSelectorTerms").enumerated() {
            look(at: term, "\(place).\(required).nodeSelectorTerms[\(index)]")
        }
        for (index, entry) in affinity.list(preferred).enumerated() {
            let (term, place) = (
                entry["preference"] ?? [:], "\(place).\(preferred)[\(index)].preference"
            )
            look(at: term, place)
            lookAtValues(of: term, place)
        }
    }

    private mutating func look(at term: JSON, _ place: String) {
        for text in Self.texts(ofTerm: term, at: root + place) { add(text) }
    }

    /// A preferred term may hold values that no Node can have; a required one is refused.
    private mutating func lookAtValues(of term: JSON, _ place: String) {
        for (index, expression) in term.list("matchExpressions").enumerated() {
            for (position, value) in expression.list("values").enumerated() {
                let text = value.string ?? ""
                for fault in StringFormat.labelValue.faults(of: text) {
                    add("\(place).matchExpressions[\(index)].values[\(position)]",
                        "\(text) is invalid, \(fault)")
                }
            }
        }
    }

    /// Warnings of old labels by which a term selects Nodes.
    static func texts(ofTerm term: JSON, at place: String) -> [String] {
        term.list("matchExpressions").enumerated().compactMap { index, expression in
            let key = expression.text("key")
            return oldLabels[key].map {
                "\(place).matchExpressions[\(index)].key: \(key) is \($0)"
            }
        }
    }

    private static let affinityLists = (
        required: "requiredDuringSchedulingIgnoredDuringExecution",
        preferred: "preferredDuringSchedulingIgnoredDuringExecution"
    )
    private static let noSelector = "a null labelSelector results in matching no pod"

    private mutating func lookAtSpreading() {
        for (index, constraint) in spec.list("topologySpreadConstraints").enumerated() {
            let place = "spec.topologySpreadConstraints[\(index)]"
            let key = constraint.text("topologyKey")
            if let text = Self.oldLabels[key] { add("\(place).topologyKey", "\(key) is \(text)") }
            if constraint["labelSelector"] == nil { add("\(place).labelSelector", Self.noSelector) }
        }
    }

    private mutating func lookAtPodAffinity() {
        let (required, preferred) = Self.affinityLists
        for name in ["podAffinity", "podAntiAffinity"] {
            guard let affinity = spec["affinity"]?[name] else { continue }
            for (index, term) in affinity.list(required).enumerated()
            where term["labelSelector"] == nil {
                add("spec.affinity.\(name).\(required)[\(index)].labelSelector", Self.noSelector)
            }
            for (index, entry) in affinity.list(preferred).enumerated()
            where entry["podAffinityTerm"]?["labelSelector"] == nil {
                add("spec.affinity.\(name).\(preferred)[\(index)].podAffinityTerm.labelSelector",
                    Self.noSelector)
            }
        }
    }

    private static let oldAnnotations = [
        (
            "scheduler.alpha.kubernetes.io/critical-pod",
            "non-functional in v1.16+; use the \"priorityClassName\" field instead"
        ),
        (
            "security.alpha.kubernetes.io/sysctls",
            "non-functional in v1.11+; use the \"sysctls\" field instead"
        ),
        (
            "security.alpha.kubernetes.io/unsafe-sysctls",
            "non-functional in v1.11+; use the \"sysctls\" field instead"
        ),
    ]

    private mutating func lookAtAnnotations() {
        guard let annotations = template["metadata"]?["annotations"] else { return }
        for (name, text) in Self.oldAnnotations where annotations[name] != nil {
            add("metadata.annotations[\(name)]", text)
        }
    }

    /// An annotation by which a filter of system calls was chosen before there was a field for it.
    mutating func lookAtSeccomp(_ annotation: String, of owner: JSON) {
        guard template["metadata"]?["annotations"]?[annotation] != nil,
            owner["securityContext"]?["seccompProfile"] == nil
        else { return }
        add("metadata.annotations[\(annotation)]",
            "non-functional in v1.27+; use the \"seccompProfile\" field instead")
    }

    private mutating func lookAtLists() {
        var addresses: Set<String> = []
        for (index, alias) in spec.list("hostAliases").enumerated() {
            let address = alias.text("ip")
            if !addresses.insert(address).inserted {
                add("spec.hostAliases[\(index)].ip", "duplicate ip \(quotedText(address))")
            }
        }
        var names: Set<String> = []
        for (index, secret) in spec.list("imagePullSecrets").enumerated() {
            let name = secret.text("name")
            let place = "spec.imagePullSecrets[\(index)].name"
            if !names.insert(name).inserted { add(place, "duplicate name \(quotedText(name))") }
            if name.isEmpty { add(place, "invalid empty name \"\"") }
        }
    }
}
