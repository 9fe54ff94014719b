import Base
import JSON
import Objects
import Store
import StoreViews

extension Diagnoser {
    private static let uncheckedMax: Int = 32

    mutating func examine(_ ingress: Ingress) throws(Hidden) -> Finding {
        var findings: [Finding] = []
        var seen: Set<String> = []
        for (route, name, port) in ingress.backends
        where seen.insert("\(name):\(port.portText)").inserted {
            let key: ObjectKey = ObjectKey(.services, namespace: ingress.namespace, name: name)
            var finding: Finding = Self.missing(key)
            if let json = try evidence.get(key) { finding = try examine(Service(json), port: port) }
            findings.append(
                finding.under(ingress.key, "sends \(route) to \(name):\(port.portText)"))
            if finding.rank > 2 { break }
        }
        for name in ingress.secretNames {
            let key: ObjectKey = ObjectKey(.secrets, namespace: ingress.namespace, name: name)
            guard evidence.lacks(key) else { continue }
            findings.append(Self.missing(key).under(ingress.key, "has no TLS certificate"))
        }
        // Not every controller publishes an address.
        if !ingress.hasExternalAddress {
            let key: ObjectKey = ObjectKey(.ingressClasses, name: ingress.className ?? "")
            if !key.name.isEmpty, evidence.lacks(key) {
                findings.append(Self.missing(key).under(ingress.key, "has no address"))
            }
            findings.append(
                Finding(
                    .unknown, ingress.key, "has no address, so maybe no controller serves it",
                    fix: "enable Traefik (docs/guides/ingress.md), or check its ingressClassName"))
        }
        return findings.clearest ?? Finding(healthy: ingress.key, "names no Service")
    }

    /// - Parameter port: the number or name of the only port that matters.
    mutating func examine(_ service: Service, port: JSON?) throws(Hidden) -> Finding {
        let key: ObjectKey = service.key
        if let name = service.externalName {
            return Finding(healthy: key, "is an alias of \(name), which is not checked")
        }
        let ports: [Service.Port] = service.ports.filter {
            port == nil || port == .integer($0.number) || port == $0.name.map(JSON.string)
        }
        if let port, ports.isEmpty {
            let all: [String] = service.ports.map {
                "\($0.number)" + ($0.name.map { " (\($0))" } ?? "")
            }
            return Finding(
                .wrongPort, key,
                "has no port \(port.portText), only \(all.joined(separator: ", "))",
                fix: "name one of the Service's ports in the Ingress")
        }
        let selector: LabelSelector = service.selector
        guard let label = service.selectedLabels.max(by: { $0.value < $1.value }) else {
            return try examine(selectorless: service)
        }
        let pods: PodCensus = try census(
            selector.text, in: key.namespace, mentioning: "\"\(label.key)\":\"\(label.value)\""
        ) { selector.matches($0.metadata.labels) }
        guard pods.activeCount > 0 else { return explainEmptiness(of: service, pods) }
        let summary: String = "\(pods.readyCount) of \(pods.activeCount.counted("Pod")) healthy"
        var findings: [Finding] = pods.troubled.map { pod in
            let (finding, owner): (Finding, ObjectKey) = (examine(pod), evidence.workload(of: pod))
            return
                (owner == pod.key ? finding : finding.under(owner, "has a Pod that is not healthy"))
                .under(key, summary)
        }.filter { pods.readyCount == 0 || ($0.rank > 1 && $0.cause != .nodeDown) }
        // The clients of a headless Service choose their ports themselves.
        for pod in pods.samples where port != nil || !service.isHeadless {
            findings += ports.compactMap {
                examine($0, of: service, in: pod, isBehindIngress: port != nil)
            }
        }
        if port == nil, service.lacksAddress {
            let event: Event? = evidence.events(ofUID: service.uid, in: key.namespace)
                .first(where: \.isWarning)
            findings.append(
                Finding(
                    .unknown, key,
                    "has no external address\(event.map { ": \($0.message)" } ?? "")",
                    fix: "see docs/guides/ingress.md"))
        }
        return findings.clearest ?? Finding(healthy: key, summary)
    }

    private func examine(selectorless service: Service) throws(Hidden) -> Finding {
        let slices: [EndpointSlice] =
            try evidence.list(.endpointSlices, in: service.namespace, mentioning: service.name)
            .map(EndpointSlice.init)
        return slices.contains { $0.service == service.name && $0.hasEndpoints }
            ? Finding(healthy: service.key, "has endpoints of its own, which are not checked")
            : Finding(
                .noPods, service.key, "has neither a selector nor endpoints",
                fix: "give it a selector with the labels of its Pods")
    }

    private mutating func explainEmptiness(of service: Service, _ pods: PodCensus) -> Finding {
        let workloads: [Workload] = [Resource.deployments, .statefulSets, .daemonSets].flatMap {
            resource in
            ((try? evidence.list(resource, in: service.namespace)) ?? []).map {
                Workload(resource, $0)
            }
        }
        let selector: LabelSelector = service.selector
        var findings: [Finding] = []
        for workload in workloads.filter({ selector.matches($0.podLabels) }).prefix(4) {
            findings.append(examine(workload.key))
        }
        findings += (pods.leaving + pods.failed).map { examine($0) }
        if let finding = findings.clearest, !finding.isHealthy {
            return finding.under(service.key, "has no Pods")
        }
        // Those with a value in common come first, and then that of the same name.
        let wanted: Set<String> = Set(service.selectedLabels.values)
        func likeness(_ workload: Workload) -> Int {
            2 * wanted.intersection(workload.podLabels.values).count
                + (workload.key.name == service.name || workloads.count == 1 ? 1 : 0)
        }
        var fix: String =
            "give it labels from \"kubectl get pods --show-labels -n \(service.namespace)\""
        if let nearest = workloads.max(by: { likeness($0) < likeness($1) }), likeness(nearest) > 0 {
            let labels: String = nearest.podLabels.map { "\($0)=\($1)" }.sorted().joined(
                separator: ",")
            fix = Finding.shortened(
                "correct its selector; the Pods of \(nearest.key.title) have \(labels)"
            )
        }
        return Finding(.noPods, service.key, "selects no Pod with \(selector.text)", fix: fix)
    }

    // MARK: Ports

    private mutating func examine(
        _ port: Service.Port, of service: Service, in pod: Pod, isBehindIngress: Bool
    )
        -> Finding?
    {
        let route: String = "sends port \(port.number) to \(port.target.portText)"
        func wrong(_ message: String, _ fix: String) -> Finding {
            Finding(.wrongPort, pod.key, message, fix: fix).under(service.key, route)
        }
        guard let target = port.target(in: pod) else {
            return wrong(
                "has no \(port.transport) port named \(port.target.portText)",
                "name the container's port so, or set the Service's targetPort to its number")
        }
        let policies: [NetworkPolicy] =
            ((try? evidence.list(.networkPolicies, in: pod.namespace)) ?? [])
            .map(NetworkPolicy.init).filter { $0.isolates(pod) }
        // Traefik runs in kube-system, and other controllers in namespaces of their own.
        let isOutside: Bool = isBehindIngress && pod.namespace != "kube-system"
        let who: String = isOutside ? "no other namespace" : "nobody"
        if let policy = policies.first,
            !policies.contains(where: {
                $0.admits(target, port.transport, of: pod, fromOutside: isOutside)
            })
        {
            return Finding(
                .unknown, policy.key, "lets \(who) reach port \(target) of \(pod.key.title)",
                fix: "add an ingress rule for that port"
            ).under(service.key, route)
        }
        guard port.transport != "SCTP" else { return nil }
        guard let all = listeners[pod.uid] else {
            if unchecked.count < Self.uncheckedMax, !unchecked.contains(pod) {
                unchecked.append(pod)
            }
            return nil
        }
        let same: [Listener] = all.filter { $0.port == target && $0.transport == port.transport }
        if same.contains(where: { !$0.isLoopback }) { return nil }
        if !same.isEmpty {
            return wrong(
                "listens on port \(target) only for localhost", "make it listen on 0.0.0.0")
        }
        let others: [String] = Set(
            all.filter { !$0.isLoopback }.map { "\($0.port)/\($0.transport)" }
        )
        .sorted()
        if others.isEmpty,
            pod.reports.contains(where: { evidence.isRecent($0.runningSince, within: .seconds(20)) }
            )
        {
            return Finding(starting: pod.key, "does not listen yet", isRecent: true)
                .under(service.key, route)
        }
        return others.isEmpty
            ? wrong("listens on no port", "make its program listen on port \(target)")
            : wrong(
                "listens on \(others.prefix(8).joined(separator: ", ")), "
                    + "not on \(target)/\(port.transport)",
                "set the Service's targetPort and protocol to where the Pod listens")
    }
}
