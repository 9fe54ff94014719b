import APISchema
import Base
package import Objects

/// The objects that `podmesh why` and `podmesh logs` take.
package enum Subject {
    /// With kubectl's short names.
    private static let types: [(resource: Resource, short: String)] = [
        (.ingresses, "ing"), (.services, "svc"), (.deployments, "deploy"), (.statefulSets, "sts"),
        (.daemonSets, "ds"), (.replicaSets, "rs"), (.cronJobs, "cj"), (.jobs, "job"), (.pods, "po"),
        (.persistentVolumeClaims, "pvc"), (.nodes, "no"),
    ]

    /// Reads `TYPE/NAME` as kubectl does; a name alone is a Pod's.
    package static func key(_ text: String, in namespace: String) throws(StatusError) -> ObjectKey {
        let parts: [Substring] =
            text.splitBytes(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        let type: String = parts.count == 2 ? String(parts[0]) : "pod"
        guard let resource = resource(named: type) else {
            let known: String = types.map { $0.resource.title }.joined(separator: ", ")
            throw StatusError(.badRequest, "the type \(quotedText(type)) is not one of \(known)")
        }
        let name: String = String(parts.last ?? "")
        try check(namespace: namespace)
        guard isName(name) else {
            throw StatusError(
                .badRequest, "\(quotedText(name)) is no name; write TYPE/NAME, as in deployment/web"
            )
        }
        return ObjectKey(resource, namespace: resource.isNamespaced ? namespace : "", name: name)
    }

    package static func check(namespace: String) throws(StatusError) {
        guard !StringFormat.dnsLabel.faults(of: namespace).isEmpty else { return }
        throw StatusError(
            .badRequest, "\(quotedText(namespace)) is no namespace; see \"kubectl get namespaces\"")
    }

    static func isName(_ text: String) -> Bool {
        StringFormat.dnsSubdomain.faults(of: text).isEmpty
    }

    static func resource(named type: String) -> Resource? {
        let type: String = type.lowercased()
        return types.first { resource, short in
            let names: [String] = [resource.kind.lowercased(), resource.plural, short]
            return names.contains { type == $0 || type == "\($0).\(resource.group)" }
        }?.resource
    }
}

extension Resource {
    fileprivate var title: String { self == .persistentVolumeClaims ? "pvc" : kind.lowercased() }
}

extension ObjectKey {
    /// Such as `deployment/web`.
    package var title: String { "\(resource.title)/\(name)" }

    /// The same with the option that commands need for it.
    package var arguments: String { title + (namespace.isEmpty ? "" : " -n \(namespace)") }

    /// As ``Pod/workloads`` names it.
    package var workloadName: String { "\(resource.kind)/\(name)" }

    func command(_ verb: String) -> String { "\"kubectl \(verb) \(arguments)\"" }
}

extension Pod {
    /// Its controller, and then that one's. The names tell the second, so neither has to exist.
    package var workloads: [ObjectKey] {
        guard let owner = metadata.controller, Subject.isName(owner.name),
            let resource = Subject.resource(named: owner.kind), resource.isNamespaced,
            resource.apiVersion == owner.apiVersion
        else { return [] }
        let direct: ObjectKey = ObjectKey(resource, namespace: namespace, name: owner.name)
        guard let dash = owner.name.lastByteIndex(of: "-") else { return [direct] }
        let stem: String = String(owner.name[..<dash])
        let suffix: String = String(owner.name[dash...].dropFirstBytes())
        if resource == .replicaSets, suffix == metadata.labels["pod-template-hash"] {
            return [direct, ObjectKey(.deployments, namespace: namespace, name: stem)]
        }
        // A CronJob names its Jobs by the minute since 1970.
        if resource == .jobs, suffix.utf8.count == 8, UInt32(suffix) != nil {
            return [direct, ObjectKey(.cronJobs, namespace: namespace, name: stem)]
        }
        return [direct]
    }
}
