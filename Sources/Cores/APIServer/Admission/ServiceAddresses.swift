import APIResources
import APISchema
import Base
import JSON
import Objects
import Store

extension AdmissionPlugin {
    static let serviceAddresses = AdmissionPlugin(
        resources: [.services], onCreate: allocate, onUpdate: allocate,
        onRemove: { $2.releaseAddresses(of: $0, &$1) })

    private static let allocate: Step = { write, evaluation throws(StatusError) in
        guard write.subresource == nil else { return }
        try evaluation.allocateAddresses(
            &write.document, replacing: write.old, write.target, &write.writes)
    }
}

/// Addresses and node ports of Services. Each that is given out is claimed by a document of its
/// own, made in the same transaction under the condition that there is none yet, so two machines
/// cannot give out the same one.
enum ServiceClaim {
    static let group = "podmesh.io"

    static func address(_ address: String) -> Key {
        Key(group: group, resource: "clusterips", name: address)
    }

    static func port(_ port: Int64) -> Key {
        Key(group: group, resource: "nodeports", name: String(port))
    }
}

extension Evaluation {
    /// Gives a Service the address and the ports that its type asks for, keeps those it has, and
    /// gives back those it no longer needs.
    mutating func allocateAddresses(
        _ document: inout JSON, replacing old: JSON?, _ target: ResourceTarget,
        _ writes: inout Writes
    ) throws(StatusError) {
        let type = document["spec"]?["type"]?.string ?? "ClusterIP"
        if type == "ExternalName" {
            // An update to this type need not take away what the server gave before.
            for name in ["clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy"]
            where document["spec"]?[name] == old?["spec"]?[name] {
                document[path: ["spec", name]] = nil
            }
        } else {
            try allocateAddress(&document, replacing: old, &writes)
        }
        let present = Set(Self.nodePorts(of: old))
        if ServiceRules.hasNodePorts(document["spec"] ?? [:]) {
            try allocatePorts(&document, isNew: old == nil, present, &writes)
            try allocateHealthPort(&document, present, &writes)
        }
        guard let old else { return }
        let kept = Set(Self.nodePorts(of: document))
        // One node port may serve two protocols, and is given back once.
        for port in present.subtracting(kept).sorted() {
            writes.operations.append(.delete(ServiceClaim.port(port)))
        }
        if let address = Self.address(of: old), Self.address(of: document) == nil {
            writes.operations.append(.delete(ServiceClaim.address(address)))
        }
    }

    /// Gives back all that a Service has, when it goes.
    func releaseAddresses(of old: JSON, _ writes: inout Writes) {
        if let address = Self.address(of: old) {
            writes.operations.append(.delete(ServiceClaim.address(address)))
        }
        for port in Set(Self.nodePorts(of: old)).sorted() {
            writes.operations.append(.delete(ServiceClaim.port(port)))
        }
    }

    private static func address(of document: JSON?) -> String? {
        let text = document?["spec"]?["clusterIP"]?.string ?? ""
        return text.isEmpty || text == "None" ? nil : text
    }

    /// The ports that a Service has claimed; other types may name some, but have none.
    private static func nodePorts(of document: JSON?) -> [Int64] {
        guard let spec = document?["spec"], ServiceRules.hasNodePorts(spec) else { return [] }
        let ports = spec.list("ports").map { $0["nodePort"] }
        return (ports + [spec["healthCheckNodePort"]]).compactMap { $0?.integer }
            .filter { $0 != 0 }
    }

    /// The port on which load balancers ask a machine whether it has Pods of the Service.
    private mutating func allocateHealthPort(
        _ document: inout JSON, _ present: Set<Int64>, _ writes: inout Writes
    ) throws(StatusError) {
        let spec = document["spec"] ?? [:]
        let wanted = spec.count("healthCheckNodePort")
        guard ServiceRules.needsHealthCheck(spec), wanted == 0 || !present.contains(wanted) else {
            return
        }
        let taken = present.union(Self.nodePorts(of: document).filter { $0 != wanted })
        let port = try chosenPort(wanted, "healthCheckNodePort", taken, document)
        claim(ServiceClaim.port(port), "NodePort", for: document, &writes)
        document[path: ["spec", "healthCheckNodePort"]] = .integer(port)
    }

    private mutating func allocateAddress(
        _ document: inout JSON, replacing old: JSON?, _ writes: inout Writes
    ) throws(StatusError) {
        var wanted = document["spec"]?["clusterIP"]?.string ?? ""
        if wanted.isEmpty { wanted = document["spec"]?["clusterIPs"].strings.first ?? "" }
        if wanted.isEmpty, let kept = old?["spec"]?["clusterIP"]?.string { wanted = kept }
        let address: String
        if wanted == "None" {
            address = wanted
        } else if !wanted.isEmpty, wanted == old?["spec"]?["clusterIP"]?.string {
            address = wanted
        } else {
            address = try claimAddress(wanted, of: document, &writes)
        }
        document[path: ["spec", "clusterIP"]] = .string(address)
        // A list that says something else is left to validation.
        if document["spec"]?["clusterIPs"] == nil {
            document[path: ["spec", "clusterIPs"]] = [.string(address)]
        }
    }

    /// Claims the address that is asked for, or a free one.
    private mutating func claimAddress(
        _ wanted: String, of document: JSON, _ writes: inout Writes
    ) throws(StatusError) -> String {
        func invalid(_ detail: String) -> StatusError {
            .invalid(
                .services, name: document["metadata"]?["name"]?.string ?? "",
                [
                    FieldError(
                        .invalid, "spec.clusterIPs",
                        value: .array(wanted.isEmpty ? [] : [.string(wanted)]), detail)
                ])
        }
        var chosen: String?
        if !wanted.isEmpty {
            guard let address = IPv4Address(wanted) else {
                throw StatusError.invalid(
                    .services, name: document["metadata"]?["name"]?.string ?? "",
                    [
                        FieldError(
                            .invalid, "spec.clusterIPs[0]", value: .string(wanted),
                            "must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)")
                    ])
            }
            guard serviceNetworks.contains(where: { $0.contains(address) }) else {
                throw invalid(
                    "failed to allocate IP \(wanted): the provided network does not match the "
                        + "current range")
            }
            guard snapshot[ServiceClaim.address(wanted)] == nil else {
                throw invalid("failed to allocate IP \(wanted): provided IP is already allocated")
            }
            chosen = wanted
        } else {
            for network in serviceNetworks where chosen == nil {
                chosen = freeAddress(in: network)
            }
        }
        guard let chosen else {
            throw StatusError.internalFault("failed to allocate a serviceIP: range is full")
        }
        claim(ServiceClaim.address(chosen), "ClusterIP", for: document, &writes)
        return chosen
    }

    /// The configured network, and those of other ServiceCIDRs that are ready.
    private var serviceNetworks: [IPv4Network] {
        var networks = [configuration.serviceNetwork]
        for (_, document) in snapshot.list(.all(of: .serviceCIDRs)) {
            let json = document.parse()
            let ready = (json["status"] ?? [:]).list("conditions").first { $0["type"] == "Ready" }
            guard json["metadata"]?["deletionTimestamp"] == nil,
                ready == nil || ready?["status"] == "True"
            else { continue }
            for block in (json["spec"] ?? [:]).list("cidrs") {
                guard let network = block.string.flatMap({ IPv4Network($0) }),
                    !networks.contains(network)
                else { continue }
                networks.append(network)
            }
        }
        return networks
    }

    /// Searches from a random offset, so that machines that search at once rarely meet. The first
    /// addresses are kept for Services that name theirs, as Kubernetes keeps them.
    private mutating func freeAddress(in network: IPv4Network) -> String? {
        let size = Int(clamping: network.size) - 2
        guard size > 0 else { return nil }
        let reserved = size < 32 ? 0 : min(256, max(16, size / 16))
        let offset = random.below(size - reserved)
        for step in 0..<(size - reserved) {
            let index = 1 + reserved + (offset + step) % (size - reserved)
            if let address = free(at: index, in: network) { return address }
        }
        for index in 1..<(1 + reserved) {
            if let address = free(at: index, in: network) { return address }
        }
        return nil
    }

    private func free(at index: Int, in network: IPv4Network) -> String? {
        guard let address = network.address(at: UInt64(index)) else { return nil }
        let text = address.description
        return snapshot[ServiceClaim.address(text)] == nil ? text : nil
    }

    /// In a new Service the protocols of one port share their node port.
    private mutating func allocatePorts(
        _ document: inout JSON, isNew: Bool, _ present: Set<Int64>, _ writes: inout Writes
    ) throws(StatusError) {
        guard var ports = document["spec"]?["ports"]?.array else { return }
        var claimed = present
        var shared: [Int64: Int64] = [:]
        for port in ports.reversed() where isNew && port.count("nodePort") != 0 {
            shared[port.count("port")] = port.count("nodePort")
        }
        let isAutomatic = document["spec"]?["allocateLoadBalancerNodePorts"]?.bool ?? true
        for index in ports.indices {
            let number = ports[index].count("port")
            var wanted = ports[index].count("nodePort")
            guard wanted != 0 || isAutomatic else { continue }
            if wanted == 0 { wanted = shared[number] ?? 0 }
            if !claimed.contains(wanted) {
                wanted = try chosenPort(wanted, "ports[\(index)].nodePort", claimed, document)
                claimed.insert(wanted)
                claim(ServiceClaim.port(wanted), "NodePort", for: document, &writes)
            }
            if isNew, shared[number] == nil { shared[number] = wanted }
            ports[index]["nodePort"] = .integer(wanted)
        }
        document[path: ["spec", "ports"]] = .array(ports)
    }

    private mutating func chosenPort(
        _ wanted: Int64, _ field: String, _ claimed: Set<Int64>, _ document: JSON
    ) throws(StatusError) -> Int64 {
        let range = configuration.nodePorts
        func isFree(_ port: Int64) -> Bool {
            !claimed.contains(port) && snapshot[ServiceClaim.port(port)] == nil
        }
        if wanted != 0 {
            var fault: String?
            if !range.contains(Int(clamping: wanted)) {
                fault = "provided port is not in the valid range. The range of valid ports is "
                    + "\(range.lowerBound)-\(range.upperBound)"
            } else if !isFree(wanted) {
                fault = "provided port is already allocated"
            }
            guard let fault else { return wanted }
            throw StatusError.invalid(
                .services, name: document["metadata"]?["name"]?.string ?? "",
                [
                    FieldError(.invalid, "spec.\(field)", value: .integer(wanted), fault)
                ])
        }
        let offset = random.below(range.count)
        for step in 0..<range.count {
            let port = Int64(range.lowerBound + (offset + step) % range.count)
            if isFree(port) { return port }
        }
        throw StatusError.internalFault("failed to allocate a nodePort: range is full")
    }

    private func claim(
        _ key: Key, _ kind: String, for document: JSON, _ writes: inout Writes
    ) {
        let text: JSON = [
            "apiVersion": "podmesh.io/v1", "kind": .string(kind),
            "metadata": ["name": .string(key.name)],
            "service": [
                "namespace": document["metadata"]?["namespace"] ?? "",
                "name": document["metadata"]?["name"] ?? "",
                "uid": document["metadata"]?["uid"] ?? "",
            ],
        ]
        writes.preconditions.append(.absent(key))
        writes.operations.append(.put(key, text.bytes))
    }
}
