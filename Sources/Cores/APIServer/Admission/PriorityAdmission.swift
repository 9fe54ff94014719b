import APIResources
import APISchema
import Base
import JSON
import Objects
import Store

extension AdmissionPlugin {
    static let podPriority = AdmissionPlugin(
        resources: [.pods],
        onCreate: { write, evaluation throws(StatusError) in
            try evaluation.admitPriority(&write.document, write.target)
        },
        beforeUpdate: { write, _ in
            let before = write.old?["spec"] ?? [:]
            write.document.update("spec") { spec in
                for name in ["priority", "preemptionPolicy"] where spec[name] == nil {
                    spec[name] = before[name]
                }
            }
        })

    static let globalDefaultPriority = AdmissionPlugin(
        resources: [.priorityClasses],
        validate: { write, evaluation throws(StatusError) in
            try evaluation.checkGlobalDefault(write.document, write.target)
        })
}

/// Priority: a Pod's class becomes a number, which the scheduler compares.
extension Evaluation {
    func admitPriority(_ document: inout JSON, _ target: ResourceTarget) throws(StatusError) {
        let spec = document["spec"] ?? [:]
        var priority = try priority(named: spec.text("priorityClassName"), target)
        if isOwnMirror(document) {
            // A static Pod of a machine brings its number along.
            priority.value = spec["priority"]?.integer ?? priority.value
            priority.preemptionPolicy =
                spec["preemptionPolicy"]?.string ?? priority.preemptionPolicy
        }
        try check(priority, against: spec, target)
        if !priority.className.isEmpty {
            document[path: ["spec", "priorityClassName"]] = .string(priority.className)
        }
        document[path: ["spec", "priority"]] = .integer(priority.value)
        document[path: ["spec", "preemptionPolicy"]] = .string(priority.preemptionPolicy)
    }

    /// Only one class may be that of Pods that name none.
    func checkGlobalDefault(
        _ document: JSON, _ target: ResourceTarget
    ) throws(StatusError) {
        guard document.flag("globalDefault"), let present = globalDefault()?.className,
            present != target.name
        else { return }
        throw StatusError.forbidden(
            target.resource, target.name ?? "",
            "PriorityClass \(present) is already marked as default. Only one default can exist")
    }

    /// Whether the machine's own kubelet tells of a static Pod.
    func isOwnMirror(_ document: JSON) -> Bool {
        !options.isOfClient && user.isMachine
            && document["metadata"]?["annotations"]?["kubernetes.io/config.mirror"] != nil
    }

    /// A Pod may say what its class comes to, but nothing else.
    private func check(
        _ priority: Priority, against spec: JSON, _ target: ResourceTarget
    ) throws(StatusError) {
        let computed = "must not be provided in pod spec; priority admission controller computed"
        let source = "from the given PriorityClass name"
        if let given = spec["priority"]?.integer, given != priority.value {
            throw StatusError.forbidden(
                target.resource, target.name ?? "",
                "the integer value of priority (\(given)) \(computed) \(priority.value) \(source)")
        }
        if let given = spec["preemptionPolicy"]?.string, given != priority.preemptionPolicy {
            throw StatusError.forbidden(
                target.resource, target.name ?? "",
                "the string value of PreemptionPolicy (\(given)) \(computed) "
                    + "\(priority.preemptionPolicy) \(source)")
        }
    }

    fileprivate struct Priority {
        var className: String
        var value: Int64
        var preemptionPolicy = "PreemptLowerPriority"
    }

    private func priority(
        named name: String, _ target: ResourceTarget
    ) throws(StatusError) -> Priority {
        switch name {
        case "": return globalDefault() ?? Priority(className: "", value: 0)
        case "system-cluster-critical": return Priority(className: name, value: 2_000_000_000)
        case "system-node-critical": return Priority(className: name, value: 2_000_001_000)
        default:
            guard let stored = stored(.priorityClasses, name: name) else {
                throw StatusError.forbidden(
                    target.resource, target.name ?? "",
                    "no PriorityClass with name \(name) was found")
            }
            return Priority(stored.parse())
        }
    }

    /// The class of Pods that name none; of several the least important one counts, as in
    /// Kubernetes.
    private func globalDefault() -> Priority? {
        snapshot.list(.all(of: .priorityClasses))
            .filter { Self.defaultMark.isFound(in: $0.document.bytes) }
            .map { $0.document.parse() }.filter { $0.flag("globalDefault") }
            .map { Priority($0) }.min { $0.value < $1.value }
    }

    /// Few texts need to be read to know that they say no such thing.
    private static let defaultMark = ByteSearch(for: Array("\"globalDefault\":true".utf8))
}

extension Evaluation.Priority {
    fileprivate init(_ json: JSON) {
        let policy = json.text("preemptionPolicy")
        self.init(
            className: json["metadata"]?.text("name") ?? "", value: json.count("value"),
            preemptionPolicy: policy.isEmpty ? "PreemptLowerPriority" : policy)
    }
}
