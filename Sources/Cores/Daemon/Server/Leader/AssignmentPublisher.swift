import Base
package import Gossip
package import JSON
package import Objects

/// Makes the rows of the assignment table from the Store's documents. The leader publishes them.
///
/// A row is made of several objects: a Pod's row names the Services that select it. Each row
/// gets the revision of the change that made it differ, so that a later row always wins.
package struct AssignmentPublisher: Sendable {
    private struct Name: Hashable, Comparable, Sendable {
        var namespace: String
        var name: String

        static func < (left: Name, right: Name) -> Bool {
            (left.namespace, left.name) < (right.namespace, right.name)
        }
    }

    private struct ServiceState: Sendable {
        var json: JSON
        var selector: [String: String]
    }

    /// What a row needs of a Pod that runs on a machine.
    private struct PodState: Sendable {
        var labels: [String: String]
        /// What its row says, so that the table's is not a second one.
        var value: AssignmentValue

        /// The names of those that select it, sorted.
        var services: [String] {
            get { value.pod?.services ?? [] }
            set {
                guard case .pod(var assignment) = value, assignment.services != newValue
                else { return }
                assignment.services = newValue
                value = .pod(assignment)
            }
        }
    }

    private var services: [Name: ServiceState] = [:]
    private var pods: [Name: PodState] = [:]
    private var index: SelectorIndex = SelectorIndex()
    /// Endpoints that no selector found, by their Service and the name of their EndpointSlice.
    private var manualEndpoints: [Name: [String: [ServiceAssignment.ManualEndpoint]]] = [:]
    /// The Service of each such slice.
    private var serviceBySlice: [Name: Name] = [:]
    /// Those that are labelled as being for DNS alone.
    private var headlessSlices: Set<Name> = []

    /// The size of a row; endpoints beyond it are left out.
    package var rowBytesMax: Int = GossipLimits.entryBytesMax

    package init() {}

    /// Takes a changed document and returns the rows that may differ now.
    package mutating func update(
        _ key: ObjectKey, _ json: JSON?, revision: UInt64
    ) -> [AssignmentEntry] {
        let name = Name(namespace: key.namespace, name: key.name)
        switch key.resource {
        case .pods:
            let hadRow = pods[name] != nil
            var pod = json.flatMap(Self.podState)
            let labels = pod?.labels ?? [:]
            pod?.services = index.candidateServices(for: labels, in: name.namespace).filter {
                selects(Name(namespace: name.namespace, name: $0), labels)
            }.sorted()
            setPod(name, pod)
            // Of a Pod that waits for a machine there is no row that a tombstone must end.
            return hadRow || pod != nil ? [podEntry(name, revision)] : []
        case .services:
            let old = services[name]
            setService(name, json)
            return [serviceEntry(name, revision)]
                + renewPods(selectedBy: name, formerly: old?.selector ?? [:])
                .map { podEntry($0, revision) }
        case .endpointSlices:
            let old = serviceBySlice[name]
            setSlice(name, json)
            return Set([old, serviceBySlice[name]].compactMap(\.self)).sorted()
                .filter { services[$0] != nil }.map { serviceEntry($0, revision) }
        default:
            return []
        }
    }

    /// All rows, in order, as of a revision; for a new leader.
    package func entries(revision: UInt64) -> [AssignmentEntry] {
        pods.keys.sorted().map { podEntry($0, revision) }
            + services.keys.sorted().map { serviceEntry($0, revision) }
    }

    /// The keys of all rows, in no order.
    var keys: [AssignmentKey] {
        pods.keys.map { .pod($0.namespace, $0.name) }
            + services.keys.map { .service($0.namespace, $0.name) }
    }

    /// How many ready endpoints of a Service did not fit its row.
    package func omittedEndpoints(of row: AssignmentEntry) -> Int {
        guard let service = row.service else { return 0 }
        let slices = slices(of: Name(namespace: row.key.namespace, name: row.key.name), service)
        return slices.values.joined().count(where: \.isReady)
            - service.manualEndpoints.count(where: \.isReady)
    }

    private func slices(
        of name: Name, _ service: ServiceAssignment
    ) -> [String: [ServiceAssignment.ManualEndpoint]] {
        manualEndpoints[name, default: [:]].filter {
            service.clusterIP == nil
                || !headlessSlices.contains(Name(namespace: name.namespace, name: $0.key))
        }
    }

    /// What the table should say of a key; a tombstone of what is not there.
    func entry(of key: AssignmentKey, revision: UInt64) -> AssignmentEntry {
        let name = Name(namespace: key.namespace, name: key.name)
        return switch key.kind {
        case .pod: podEntry(name, revision)
        case .service: serviceEntry(name, revision)
        }
    }

    private mutating func setPod(_ name: Name, _ pod: PodState?) {
        index.setPod(
            name.name, in: name.namespace, from: pods[name]?.labels ?? [:], to: pod?.labels ?? [:])
        pods[name] = pod
    }

    private mutating func setService(_ name: Name, _ json: JSON?) {
        let old: [String: String] = services[name]?.selector ?? [:]
        services[name] = json.map {
            ServiceState(json: $0, selector: ($0["spec"]?["selector"]).stringMap)
        }
        index.setService(
            name.name, in: name.namespace, from: old, to: services[name]?.selector ?? [:])
    }

    /// Slices of Pods that a selector found say nothing that the Pods' own rows do not.
    private mutating func setSlice(_ name: Name, _ json: JSON?) {
        headlessSlices.remove(name)
        if let old = serviceBySlice.removeValue(forKey: name) {
            manualEndpoints[old]?[name.name] = nil
            if manualEndpoints[old]?.isEmpty == true { manualEndpoints[old] = nil }
        }
        let labels = json?["metadata"]?["labels"]
        guard let json, let owner = labels?["kubernetes.io/service-name"]?.string,
            labels?["endpointslice.kubernetes.io/managed-by"]?.string
                != "endpointslice-controller.k8s.io"
        else { return }
        let service = Name(namespace: name.namespace, name: owner)
        serviceBySlice[name] = service
        if labels?["service.kubernetes.io/headless"] != nil { headlessSlices.insert(name) }
        manualEndpoints[service, default: [:]][name.name] = Self.manualEndpoints(json)
    }

    // MARK: Selection

    private func selects(_ service: Name, _ labels: [String: String]) -> Bool {
        guard let selector = services[service]?.selector, !selector.isEmpty else { return false }
        return selector.allSatisfy { labels[$0.key] == $0.value }
    }

    /// Lets a changed Service join or leave the rows of Pods, and returns these Pods. The other
    /// Services of a namespace, which may be thousands, are not looked at again.
    private mutating func renewPods(
        selectedBy service: Name, formerly old: [String: String]
    ) -> [Name] {
        let new: [String: String] = services[service]?.selector ?? [:]
        guard new != old else { return [] }
        var changed: [Name] = []
        let candidates: Set<String> = index.candidatePods(for: old, in: service.namespace)
            .union(index.candidatePods(for: new, in: service.namespace))
        for pod in candidates {
            let name = Name(namespace: service.namespace, name: pod)
            guard let state = pods[name] else { continue }
            var names = state.services
            let isSelected = selects(service, state.labels)
            guard isSelected != names.contains(service.name) else { continue }
            if isSelected {
                let place = names.firstIndex { $0 > service.name } ?? names.count
                names.insert(service.name, at: place)
            } else {
                names.removeAll { $0 == service.name }
            }
            pods[name]?.services = names
            changed.append(name)
        }
        return changed.sorted()
    }

    // MARK: Rows

    private func podEntry(_ name: Name, _ revision: UInt64) -> AssignmentEntry {
        AssignmentEntry(
            key: .pod(name.namespace, name.name), revision: revision,
            value: pods[name]?.value ?? .tombstone)
    }

    /// Nil when the Pod is on no machine, or has ended.
    private static func podState(_ json: JSON) -> PodState? {
        let pod = Pod(json)
        guard let node = pod.nodeName.flatMap(MachineName.init), !pod.isFinished else { return nil }
        // A Pod with the machine's network appears under its addresses, as in Endpoints.
        let addresses = (pod.status["podIPs"]?.array ?? []).compactMap { $0["ip"]?.string }
        return PodState(
            labels: pod.metadata.labels,
            value: .pod(
                PodAssignment(
                    uid: pod.uid, node: node, addresses: addresses, hostname: pod.hostname,
                    subdomain: pod.subdomain, isReady: pod.isReady,
                    isTerminating: pod.isBeingDeleted, services: [],
                    ports: namedPorts(of: pod))))
    }

    /// Container ports that others may refer to by their names.
    static func namedPorts(of pod: Pod) -> [AssignmentPort] {
        (pod.containers + pod.sidecars).flatMap(\.ports).compactMap { port in
            port["name"]?.string.flatMap { Self.port(name: $0, port) }
        }
    }

    private func serviceEntry(_ name: Name, _ revision: UInt64) -> AssignmentEntry {
        let key = AssignmentKey.service(name.namespace, name.name)
        guard let service = services[name] else {
            return AssignmentEntry(key: key, revision: revision, value: .tombstone)
        }
        var assignment = Self.serviceAssignment(service.json)
        let slices = self.slices(of: name, assignment)
        for slice in slices.keys.sorted() {
            assignment.manualEndpoints += slices[slice] ?? []
            // An endpoint takes five bytes at least, and a Service may have thousands of slices.
            if assignment.manualEndpoints.count > rowBytesMax / 4 { break }
        }
        return fitting(key, assignment, revision)
    }

    /// The row with as many endpoints as it has room for: the table refuses a larger one, and its
    /// readers would keep the endpoints of a former time.
    private func fitting(
        _ key: AssignmentKey, _ assignment: ServiceAssignment, _ revision: UInt64
    ) -> AssignmentEntry {
        var assignment = assignment
        let whole = AssignmentEntry(key: key, revision: revision, value: .service(assignment))
        guard GossipCodec.encodedSize(whole) > rowBytesMax else { return whole }
        // Nobody is led to these.
        assignment.manualEndpoints.removeAll { !$0.isReady }
        while true {
            let entry = AssignmentEntry(
                key: key, revision: revision, value: .service(assignment))
            let count = assignment.manualEndpoints.count
            guard count > 1, GossipCodec.encodedSize(entry) > rowBytesMax else { return entry }
            assignment.manualEndpoints.removeLast(count / 8 + 1)
        }
    }

    private static func serviceAssignment(_ json: JSON) -> ServiceAssignment {
        let spec = json["spec"] ?? [:]
        let isExternal = spec["type"]?.string == "ExternalName"
        let labels = json["metadata"]?["labels"]
        var assignment = ServiceAssignment(
            clusterIP: spec["clusterIP"]?.string.flatMap { IPv4Address($0)?.description },
            ports: (spec["ports"]?.array ?? []).compactMap(servicePort),
            publishNotReadyAddresses: spec["publishNotReadyAddresses"]?.bool ?? false,
            externalName: isExternal ? spec["externalName"]?.string : nil,
            externalAddresses: externalAddresses(spec, json["status"]),
            keepsInternalTraffic: spec["internalTrafficPolicy"]?.string == "Local",
            keepsExternalTraffic: spec["externalTrafficPolicy"]?.string == "Local",
            healthCheckPort: number(spec["healthCheckNodePort"]) ?? 0,
            distribution: distribution(json),
            isProxied: labels?["service.kubernetes.io/service-proxy-name"] == nil)
        if spec["sessionAffinity"]?.string == "ClientIP" {
            let seconds = spec["sessionAffinityConfig"]?["clientIP"]?["timeoutSeconds"]?.integer
            assignment.clientIPAffinitySeconds = Int32(clamping: seconds ?? 10_800)
        }
        return assignment
    }

    private static func distribution(_ service: JSON) -> ServiceAssignment.Distribution {
        switch TrafficDistribution(ofService: service) {
        case .even: .even
        case .sameZone: .sameZone
        case .sameNode: .sameNode
        }
    }

    private static func externalAddresses(
        _ spec: JSON, _ status: JSON?
    ) -> ServiceAssignment.ExternalAddresses {
        let ingress = status?["loadBalancer"]?["ingress"]?.array ?? []
        // A balancer of the mode `Proxy` sends packets to node ports, and wants to see its own.
        let balanced = ingress.filter { $0["ipMode"]?.string ?? "VIP" == "VIP" }
            .compactMap { $0["ip"]?.string }.filter { IPv4Address($0) != nil }
        return ServiceAssignment.ExternalAddresses(
            fixed: spec["externalIPs"].strings.filter { IPv4Address($0) != nil },
            balanced: balanced,
            sourceRanges: balanced.isEmpty ? [] : spec["loadBalancerSourceRanges"].strings)
    }

    private static func manualEndpoints(_ slice: JSON) -> [ServiceAssignment.ManualEndpoint] {
        guard slice["addressType"]?.string == "IPv4" else { return [] }
        let ports = (slice["ports"]?.array ?? []).compactMap {
            port(name: $0["name"]?.string ?? "", number: $0["port"], $0)
        }
        return (slice["endpoints"]?.array ?? []).compactMap { endpoint in
            guard let address = endpoint["addresses"]?[0]?.string else { return nil }
            let conditions = endpoint["conditions"]
            let isReady = conditions?["ready"]?.bool ?? true
            let isLeaving = !isReady && conditions?["terminating"]?.bool ?? false
            return ServiceAssignment.ManualEndpoint(
                address: address, hostname: endpoint["hostname"]?.string,
                node: endpoint["nodeName"]?.string.flatMap(MachineName.init),
                isReady: isReady || (isLeaving && conditions?["serving"]?.bool ?? true),
                isTerminating: isLeaving, hints: hints(endpoint["hints"]), ports: ports)
        }
    }

    private static func hints(_ json: JSON?) -> ServiceAssignment.Hints {
        func names(_ member: String) -> [String] {
            (json?[member]?.array ?? []).compactMap { $0["name"]?.string }
        }
        return ServiceAssignment.Hints(nodes: names("forNodes"), zones: names("forZones"))
    }

    private static func servicePort(_ json: JSON) -> ServiceAssignment.Port? {
        guard let number = number(json["port"]), let transport = transport(json) else { return nil }
        var target: ServiceAssignment.TargetPort?
        if let name = json["targetPort"]?.string { target = .name(name) }
        if let value = self.number(json["targetPort"]) { target = .number(value) }
        return ServiceAssignment.Port(
            name: json["name"]?.string ?? "", port: number, targetPort: target,
            protocol: transport, nodePort: self.number(json["nodePort"]) ?? 0)
    }

    private static func port(name: String, _ json: JSON) -> AssignmentPort? {
        port(name: name, number: json["containerPort"], json)
    }

    private static func port(name: String, number: JSON?, _ json: JSON) -> AssignmentPort? {
        guard let number = self.number(number), let transport = transport(json) else { return nil }
        return AssignmentPort(name: name, number: number, protocol: transport)
    }

    private static func number(_ json: JSON?) -> UInt16? {
        json?.integer.flatMap(UInt16.init(exactly:))
    }

    private static func transport(_ json: JSON) -> AssignmentProtocol? {
        AssignmentProtocol(text: json["protocol"]?.string ?? "TCP")
    }
}
