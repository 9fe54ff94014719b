package import APISchema
package import JSON

/// A view of `v1.Pod`.
package struct Pod: KubernetesObject {
    package static var resource: Resource { .pods }
    package var json: JSON

    package init(_ json: JSON) { self.json = json }

    package var spec: JSON { json["spec"] ?? [:] }
    package var status: JSON { json["status"] ?? [:] }

    package var nodeName: String? {
        json["spec"]?["nodeName"]?.string.flatMap { $0.isEmpty ? nil : $0 }
    }
    package var phase: String { json["status"]?["phase"]?.string ?? "" }
    package var podIP: String? { json["status"]?["podIP"]?.string }
    package var hostname: String? { spec["hostname"]?.string }
    package var subdomain: String? { spec["subdomain"]?.string }
    package var usesHostNetwork: Bool { spec["hostNetwork"]?.bool ?? false }
    package var restartPolicy: String { spec["restartPolicy"]?.string ?? "Always" }
    package var nodeSelector: [String: String] { spec["nodeSelector"].stringMap }
    package var schedulerName: String { spec["schedulerName"]?.string ?? "default-scheduler" }
    package var serviceAccountName: String { spec["serviceAccountName"]?.string ?? "default" }
    /// Less than none counts as a second.
    package var terminationGracePeriodSeconds: Int64 {
        let seconds = spec["terminationGracePeriodSeconds"]?.integer ?? 30
        return seconds < 0 ? 1 : seconds
    }
    package var tolerations: [Toleration] {
        (spec["tolerations"]?.array ?? []).map(Toleration.init)
    }
    package var containers: [Container] { (spec["containers"]?.array ?? []).map(Container.init) }
    package var initContainers: [Container] {
        (spec["initContainers"]?.array ?? []).map(Container.init)
    }
    /// Init containers that go on beside the others.
    package var sidecars: [Container] {
        initContainers.filter { $0.json["restartPolicy"]?.string == "Always" }
    }
    package var ephemeralContainers: [Container] {
        (spec["ephemeralContainers"]?.array ?? []).map(Container.init)
    }
    package var volumes: [JSON] { spec["volumes"]?.array ?? [] }

    /// Why no node can run a Pod that requests devices; nil for other Pods.
    package var missingDevices: String? {
        guard spec["resourceClaims"]?.array?.isEmpty == false else { return nil }
        return "podmesh does not allocate ResourceClaims; recreate the Pod without "
            + "spec.resourceClaims"
    }

    /// Succeeded and Failed Pods never run again.
    package var isFinished: Bool { phase == "Succeeded" || phase == "Failed" }
    package var isReady: Bool { condition("Ready")?.isTrue ?? false }
}

/// A view of `v1.Container`.
package struct Container: Sendable, Equatable {
    package var json: JSON

    package init(_ json: JSON) { self.json = json }

    package var name: String { json["name"]?.string ?? "" }
    package var image: String { json["image"]?.string ?? "" }
    package var imagePullPolicy: String { json["imagePullPolicy"]?.string ?? "IfNotPresent" }
    package var command: [String] { json["command"].strings }
    package var args: [String] { json["args"].strings }
    package var workingDirectory: String { json["workingDir"]?.string ?? "" }
    package var ports: [JSON] { json["ports"]?.array ?? [] }
    package var requests: [String: Quantity] {
        (json["resources"]?["requests"]).stringMap.compactMapValues(Quantity.init)
    }
    package var limits: [String: Quantity] {
        (json["resources"]?["limits"]).stringMap.compactMapValues(Quantity.init)
    }
}
