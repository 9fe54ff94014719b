import Base
import JSON
package import Objects

/// Keeps an APIService for each group version of custom resources (`autoregister`), and finds out
/// whether the servers behind the others answer (`status/remote`).
package enum APIServiceController: Controller {
    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        let key = change.key
        switch key.resource {
        case .apiServices:
            return [key]
        case .customResourceDefinitions:
            let group = CustomResource.names(ofDefinition: key.name).group
            let versions = state.definition(key)?.resource?.servedVersions ?? []
            let known: [ObjectKey] = Array(state.index[.serving(group: group)])
            return known + versions.map { ObjectKey(.apiServices, name: "\($0).\(group)") }
        case .services:
            return state.keys(.apiServices, referringTo: key)
        case .endpointSlices:
            guard let name = change.record?.labels[EndpointSlices.serviceLabel] else { return [] }
            return state.keys(
                .apiServices,
                referringTo: ObjectKey(.services, namespace: key.namespace, name: name))
        default:
            return []
        }
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        let wanted = automatic(key.name, in: state)
        guard let record = state.record(key) else {
            var result = Reconciliation()
            if let wanted {
                result.propose(
                    .create(.apiServices, wanted), why: "custom resources have that version")
            }
            return result
        }
        guard !record.isBeingDeleted else { return .nothing }
        if record.labels[DefaultAPIServices.label] == DefaultAPIServices.whileServed {
            var result = Reconciliation()
            guard let wanted else {
                result.propose(
                    .delete(key, uid: record.uid), why: "no custom resource has that version")
                return result
            }
            if record.parse()["spec"] != wanted["spec"] {
                var document = record.parse()
                document["spec"] = wanted["spec"]
                result.propose(.update(.apiServices, document), why: "it is kept as it was made")
                return result
            }
        }
        return judge(record, in: state, context)
    }

    /// The APIService of a group version that custom resources have.
    private static func automatic(_ name: String, in state: ClusterState) -> JSON? {
        let parts = name.splitBytes(separator: ".", maxSplits: 1).map(String.init)
        guard parts.count == 2 else { return nil }
        let isServed = state.definitions(inGroup: parts[1]).contains {
            $0.resource?.servedVersions.contains(parts[0]) ?? false
        }
        guard isServed else { return nil }
        let priority = GroupVersionPriority.custom
        return DefaultAPIServices.document(
            group: parts[1], version: parts[0], priority.group, priority.version,
            DefaultAPIServices.whileServed)
    }

    // MARK: Availability

    struct Finding: Error {
        var isAvailable = false
        var reason: String
        var message: String
    }

    private static func judge(
        _ record: ObjectRecord, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        var result = Reconciliation()
        let document = record.parse()
        let finding: Finding
        if let served = RemoteGroupVersion(apiService: document) {
            guard let found = find(served, record.key, in: state, context, &result) else {
                return result
            }
            finding = found
        } else {
            finding = Finding(
                isAvailable: true, reason: "Local",
                message: "Local APIServices are always available")
        }
        var conditions = ConditionList(document["status"]?["conditions"], now: context.wall)
        let isNews = conditions["Available"]?.message != finding.message
        conditions.set(
            "Available", finding.isAvailable ? "True" : "False", reason: finding.reason,
            message: finding.message, renewing: isNews)
        var status = record.parseStatus()
        status["conditions"] = conditions.json
        result.proposeStatus(status, of: record, why: "its server was looked for")
        return result
    }

    /// What is true of a server; nil while that is being found out.
    private static func find(
        _ served: RemoteGroupVersion, _ key: ObjectKey, in state: ClusterState,
        _ context: ControlContext, _ result: inout Reconciliation
    ) -> Finding? {
        let addresses: [ExtensionServer.Address]
        do throws(Finding) {
            addresses = try self.addresses(of: served, in: state)
        } catch {
            return error
        }
        let probe = ExtensionProbe(name: key.name, served: served, addresses: addresses)
        let known = context.extensionAnswer.flatMap { $0.probe == probe ? $0.answer : nil }
        guard let known, known.isGoodUntil > context.now else {
            result.probe = probe
            result.requeue(after: ProbeMemory.answerTimeMax)
            return known.map(finding)
        }
        result.requeue(after: known.isGoodUntil - context.now)
        return finding(known)
    }

    /// Where a server may be, or why nobody knows.
    static func addresses(
        of served: RemoteGroupVersion, in state: ClusterState
    ) throws(Finding) -> [ExtensionServer.Address] {
        let place = "service/\(served.service.name) in \(quotedText(served.service.namespace))"
        guard let service = state.record(served.service) else {
            throw Finding(reason: "ServiceNotFound", message: "\(place) is not present")
        }
        guard service.parseSpec()["type"]?.string != "ExternalName" else {
            let host = service.parseSpec()["externalName"]?.string ?? ""
            return [ExtensionServer.Address(host: host, port: served.port)]
        }
        let ports = service.parseSpec()["ports"]?.array ?? []
        guard let port = ports.first(where: { $0["port"]?.integer == Int64(served.port) }) else {
            throw Finding(
                reason: "ServicePortError",
                message: "\(place) is not listening on port \(served.port)")
        }
        let label: LabelSelector.Label = .init(
            name: EndpointSlices.serviceLabel, value: served.service.name)
        let slices: [ObjectRecord] = state.records(
            state.index[.labelled(.init(.endpointSlices, served.service.namespace), label)])
        guard !slices.isEmpty else {
            throw Finding(
                reason: "EndpointsNotFound", message: "cannot find endpointslices for \(place)")
        }
        let portName = port["name"]?.string ?? ""
        let addresses = slices.flatMap { ready($0.parse(), portName) }
        guard !addresses.isEmpty else {
            throw Finding(
                reason: "MissingEndpoints",
                message: "endpointslices for \(place) have no addresses with port name "
                    + quotedText(portName))
        }
        return Array(addresses.prefix(attemptsMax))
    }

    /// As often Kubernetes tries.
    private static let attemptsMax = 5

    private static func finding(_ answer: ProbeMemory.Answer) -> Finding {
        guard let refusal = answer.refusal else {
            return Finding(isAvailable: true, reason: "Passed", message: "all checks passed")
        }
        return Finding(reason: "FailedDiscoveryCheck", message: refusal)
    }

    private static func ready(_ slice: JSON, _ portName: String) -> [ExtensionServer.Address] {
        let ports = slice["ports"]?.array ?? []
        guard
            let port = ports.first(where: { ($0["name"]?.string ?? "") == portName })?["port"]?
                .integer
        else { return [] }
        return (slice["endpoints"]?.array ?? [])
            .filter { $0["conditions"]?["ready"]?.bool ?? true }
            .flatMap { $0["addresses"].strings }
            .map { ExtensionServer.Address(host: $0, port: Int(clamping: port)) }
    }
}
