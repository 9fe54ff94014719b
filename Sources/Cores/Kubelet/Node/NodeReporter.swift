import Base
import JSON
import Objects

/// Creates this machine's Node and keeps its status true. That the machine lives is gossip's
/// to say; here the Node is written on change and at a slow period.
struct NodeReporter: Sendable {
    /// Keeps the entries of `status.addresses` that others have patched in.
    private static let keepAddressesAnnotation: String = "podmesh.io/keep-addresses"

    private let configuration: KubeletConfiguration
    var machine: MachineFacts? { didSet { isStale = true } }
    var isRuntimeReady = false { didSet { isStale = true } }
    var hostProblem: String? { didSet { isStale = true } }
    var runtimeMessage = "container runtime status check may not have completed yet" {
        didSet { isStale = true }
    }

    /// What other parts of the daemon publish on the Node; null removes an annotation.
    var annotations: [String: JSON] = [:] { didSet { isStale = true } }

    /// By resource.
    var devicePlugins: [String: DevicePlugin] = [:] { didSet { isStale = true } }
    private var deviceResources: [String] {
        Set(devicePlugins.keys).union(document?.deviceResources ?? []).sorted()
    }

    /// Set while the runtime's containers have not been listed for too long.
    var relistMessage: String? { didSet { if relistMessage != oldValue { isStale = true } } }

    /// The machine is about to be switched off.
    var isShuttingDown = false { didSet { isStale = true } }

    /// What the machine has, as it was last listed.
    var images: [ImageState] = [] { didSet { if images != oldValue { isStale = true } } }
    /// The names of images that are listed however small they are.
    var warmImages: Set<String> = [] { didSet { isStale = true } }
    var pressures: [Pressure] = [] { didSet { if pressures != oldValue { isStale = true } } }

    /// Nil until the daemon has said whether the Node exists.
    private var node: Node?? {
        didSet {
            uid = node?.map(\.uid) ?? ""
            podCIDR = node?.flatMap(\.podCIDR)
            isCordoned = node?.map(\.isUnschedulable) ?? false
        }
    }
    /// Nil also when the API has none.
    var document: Node? { node ?? nil }
    /// Of the Node, read once a change and not once a step.
    private(set) var uid = ""
    private(set) var isCordoned = false
    private var podCIDR: String?
    private var configuredCIDR: String?
    private var networkTicket: Ticket?
    private var networkRetry = Retry()
    private var writeTicket: Ticket?
    private var isWritingStatus = false
    private var writeRetry = Retry()
    /// Something changed since the Node was last compared.
    private var isStale = true
    private var sent: JSON?
    private var acknowledged: JSON?
    private var lastWrite: Instant?
    /// Since when the machine takes no Pods; nil while it does.
    private var notReadySince: Instant?
    private var transitions = ConditionTimes()

    init(_ configuration: KubeletConfiguration) { self.configuration = configuration }

    private var limits: KubeletLimits { configuration.limits }

    /// Whether the Node tells of an earlier start of the machine.
    var hasRebooted: Bool {
        let told = node??.json["status"]?["nodeInfo"]?["bootID"]?.string ?? ""
        return !told.isEmpty && machine.map { $0.bootID != told } ?? false
    }

    var isReady: Bool {
        !isShuttingDown && isRuntimeReady && runtimeMessage.isEmpty && podCIDR != nil
            && podCIDR == configuredCIDR && relistMessage == nil && hostProblem == nil
    }

    mutating func onNodeChanged(_ json: JSON?) {
        // The leader had lost this node, which is also why its writes have failed.
        if json.flatMap({ Node($0).readiness }) == "Unknown" { writeRetry.hasten() }
        isStale = true
        node = .some(json.map(Node.init))
        if json == nil { sent = nil }
        let status = json?["status"]
        if let status, status != acknowledged, let sent, !status.says(sent) {
            // Another writer, such as the node lifecycle controller, said something else.
            self.sent = nil
            transitions = ConditionTimes()
        }
    }

    /// True when the ticket was this reporter's.
    mutating func onFinished(
        _ ticket: Ticket, _ result: Result<RuntimeResponse, RuntimeError>, now: Instant
    ) -> Bool {
        guard ticket == networkTicket else { return false }
        networkTicket = nil
        isStale = true
        switch result {
        case .success:
            configuredCIDR = podCIDR
            networkRetry.noteSuccess()
        case .failure: networkRetry.noteFailure(limits, now: now)
        }
        return true
    }

    mutating func onWritten(_ ticket: Ticket, _ result: WriteResult, now: Instant) -> Bool {
        guard ticket == writeTicket else { return false }
        writeTicket = nil
        isStale = true
        switch result {
        case .success(let json):
            writeRetry.noteSuccess()
            if isWritingStatus { acknowledged = json["status"] }
        case .failure:
            sent = nil
            writeRetry.noteFailure(limits, now: now)
        }
        return true
    }

    func deadline(after now: Instant) -> Instant? {
        var earliest: Instant?
        func consider(_ instant: Instant?) {
            guard let instant, instant > now, instant < earliest ?? .distantFuture else { return }
            earliest = instant
        }
        consider(networkRetry.at)
        consider(writeRetry.at)
        consider(lastWrite.map { $0 + limits.nodeStatusSpacing })
        consider(lastWrite.map { $0 + limits.nodeStatusPeriod })
        consider(notReadySince.map { $0 + limits.nodeNotReadyDelay })
        return earliest
    }

    mutating func advance(
        now: Instant, wall: WallTime, _ tickets: inout TicketCounter,
        into out: inout Outbox<KubeletEffect>
    ) {
        notReadySince = isReady ? nil : notReadySince ?? now
        guard let node else { return }
        if machine != nil { configureNetwork(now, &tickets, &out) }
        guard !isHoldingBack(node, now) else { return }
        guard writeTicket == nil, writeRetry.isDue(now),
            lastWrite.map({ now - $0 >= limits.nodeStatusSpacing }) ?? true,
            isStale || lastWrite.map({ now - $0 >= limits.nodeStatusPeriod }) ?? true
        else { return }
        isStale = false
        guard let write = nextWrite(node, now, wall) else { return }
        let ticket = tickets.next()
        writeTicket = ticket
        lastWrite = now
        out.append(.write(ticket, write))
    }

    /// A Node that was Ready, or not heard of, and is not ready for a moment, as after a start of
    /// the daemon or of the runtime, says nothing yet: its Pods run on, and the taint would evict
    /// them all.
    private func isHoldingBack(_ node: Node?, _ now: Instant) -> Bool {
        guard let notReadySince, let ready = node?.readiness, ready != "False", !isShuttingDown
        else { return false }
        return now - notReadySince < limits.nodeNotReadyDelay
    }

    private mutating func configureNetwork(
        _ now: Instant, _ tickets: inout TicketCounter, _ out: inout Outbox<KubeletEffect>
    ) {
        guard let range = podCIDR, range != configuredCIDR, networkTicket == nil,
            networkRetry.isDue(now)
        else { return }
        let ticket = tickets.next()
        networkTicket = ticket
        out.append(.configureNetwork(ticket, podCIDR: range))
    }

    private mutating func nextWrite(
        _ node: Node?, _ now: Instant, _ wall: WallTime
    ) -> ObjectWrite? {
        guard let machine else {
            // The runtime has never answered. A Node from before must not go on taking Pods.
            guard let node else { return nil }
            return write(["conditions": .array(conditions(node, wall))], of: node, now, wall)
        }
        let desired = status(machine, node, wall)
        isWritingStatus = false
        guard let node else {
            let attach: (String, JSON) = (
                "volumes.kubernetes.io/controller-managed-attach-detach", "true"
            )
            let taints: [JSON] = configuration.nodeTaints.map(\.json)
            return .create(
                .nodes,
                [
                    "apiVersion": "v1", "kind": "Node",
                    "metadata": [
                        "name": .string(configuration.nodeName), "labels": labels(machine),
                        "annotations": .object(JSONObject([attach] + annotationChanges(from: [:]))),
                    ],
                    "spec": taints.isEmpty ? [:] : ["taints": .array(taints)],
                    "status": Self.stamped(desired, wall),
                ])
        }
        let wanted = labels(machine)
        if !(node.json["metadata"]?["labels"] ?? [:]).says(wanted) {
            return .patch(node.key, ["metadata": ["labels": wanted]])
        }
        let changes: [(String, JSON)] = annotationChanges(from: node.metadata.annotations)
        guard changes.isEmpty else {
            return .patch(node.key, ["metadata": ["annotations": .object(JSONObject(changes))]])
        }
        return write(desired, of: node, now, wall)
    }

    /// Nil when that was said a short while ago.
    private mutating func write(
        _ desired: JSON, of node: Node, _ now: Instant, _ wall: WallTime
    ) -> ObjectWrite? {
        let isPeriodOver = lastWrite.map { now - $0 >= limits.nodeStatusPeriod } ?? true
        guard desired != sent || isPeriodOver else { return nil }
        sent = desired
        isWritingStatus = true
        var status: JSON = Self.stamped(desired, wall)
        if node.metadata.annotations[Self.keepAddressesAnnotation] != "true" {
            status["addresses"] = desired["addresses"]?.array.map(JSON.replacement)
        }
        return .patch(node.key, ["status": status], subresource: "status")
    }

    // MARK: The document

    private func annotationChanges(from present: [String: String]) -> [(String, JSON)] {
        var wanted: [String: JSON] = annotations
        if !devicePlugins.isEmpty {
            wanted[Node.deviceResourcesAnnotation] = .string(deviceResources.joined(separator: ","))
        }
        return wanted.filter { present[$0.key] != $0.value.string }
            .sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }

    private func labels(_ machine: MachineFacts) -> JSON {
        var labels = configuration.nodeLabels
        for prefix in ["kubernetes.io", "beta.kubernetes.io"] {
            labels["\(prefix)/arch"] = machine.architecture
            labels["\(prefix)/os"] = "linux"
        }
        labels["kubernetes.io/hostname"] = configuration.nodeName
        return .object(JSONObject(labels.keys.sorted().map { ($0, .string(labels[$0] ?? "")) }))
    }

    private mutating func status(
        _ machine: MachineFacts, _ node: Node?, _ wall: WallTime
    ) -> JSON {
        var addresses: [JSON] = configuration.addresses.map {
            ["type": "InternalIP", "address": .string($0)]
        }
        if let external = configuration.externalAddress {
            addresses.append(["type": "ExternalIP", "address": .string(external)])
        }
        var info: JSON = [
            "architecture": .string(machine.architecture),
            "bootID": .string(machine.bootID),
            "containerRuntimeVersion": .string(machine.containerRuntimeVersion),
            "kernelVersion": .string(machine.kernelVersion),
            "kubeProxyVersion": "",
            "kubeletVersion": .string(configuration.version),
            "machineID": .string(machine.machineID),
            "operatingSystem": "linux",
            "osImage": .string(machine.osImage),
            "systemUUID": .string(machine.systemUUID),
        ]
        if machine.swapBytes > 0 { info["swap"] = ["capacity": .integer(machine.swapBytes)] }
        var status: JSON = [
            "addresses": .array(
                addresses + [["type": "Hostname", "address": .string(configuration.nodeName)]]),
            "capacity": resources(machine, isAllocatable: false),
            "allocatable": allocatable(machine, node),
            "conditions": .array(conditions(node, wall)),
            "daemonEndpoints": [
                "kubeletEndpoint": ["Port": .integer(Int64(KubeletConfiguration.port))]
            ],
            // By these kube-scheduler chooses Nodes for Pods that need them.
            "declaredFeatures": [
                "InPlacePodLevelResourcesVerticalScaling", "RestartAllContainersOnContainerExits",
            ],
            "images": .array(imageList),
            "nodeInfo": info,
        ]
        machine.runtime.add(to: &status)
        return status
    }

    /// The largest images, for the scheduler (`nodeStatusMaxImages`).
    private var imageList: [JSON] {
        let named = images.filter { !$0.tags.isEmpty || !$0.repoDigests.isEmpty }
        let ordered = named.sorted { ($1.sizeBytes, $0.id) < ($0.sizeBytes, $1.id) }
        let warm: [ImageState] = ordered.dropFirst(limits.nodeImagesMax)
            .filter { !warmImages.isDisjoint(with: $0.names) }
        return (Array(ordered.prefix(limits.nodeImagesMax)) + warm).map { image in
            [
                "names": .array((image.repoDigests + image.tags).prefix(5).map { .string($0) }),
                "sizeBytes": .integer(Int64(clamping: image.sizeBytes)),
            ]
        }
    }

    /// What others say that the Node has may all be used: an administrator advertises devices so
    /// (`nodestatus.MachineInfo`). Null removes what is there no more.
    private func allocatable(_ machine: MachineFacts, _ node: Node?) -> JSON {
        var result = resources(machine, isAllocatable: true)
        let status = node?.json["status"]
        for (name, amount) in status?["capacity"]?.object ?? [:] where result[name] == nil {
            result[name] = amount
        }
        for name in status?["allocatable"]?.object?.names ?? [] where result[name] == nil {
            result[name] = .null
        }
        return result
    }

    private func resources(_ machine: MachineFacts, isAllocatable: Bool) -> JSON {
        let milli = machine.cpuMilli
        let memory = isAllocatable ? machine.allocatableMemoryBytes : machine.memoryBytes
        var result: JSON = [
            "cpu": .string(milli % 1_000 == 0 ? String(milli / 1_000) : "\(milli)m"),
            "ephemeral-storage": .string(
                isAllocatable
                    ? String(machine.allocatableStorageBytes)
                    : "\(machine.ephemeralStorageBytes / 1_024)Ki"),
            "memory": .string("\(memory / 1_024)Ki"),
            "pods": .string(String(limits.podsMax)),
        ]
        for pages in machine.hugePages { result[pages.resource] = .string(pages.amount) }
        for resource in deviceResources {
            let count: Int? = devicePlugins[resource]?.health.count { $0.value || !isAllocatable }
            result[resource] = .string("\(count ?? 0)")
        }
        return result
    }

    /// Why the machine takes no Pods, nil when it does.
    var notReadyMessage: String? {
        if isReady { return nil }
        if isShuttingDown { return Node.shutdownMessage }
        if !isRuntimeReady || !runtimeMessage.isEmpty { return runtimeMessage }
        if let relistMessage { return relistMessage }
        if let hostProblem { return hostProblem }
        return "container runtime network not ready: NetworkReady=false "
            + "reason:NetworkPluginNotReady message:Network plugin returns error: "
            + "cni plugin not initialized"
    }

    private mutating func conditions(_ node: Node?, _ wall: WallTime) -> [JSON] {
        let message = notReadyMessage
        var result: [JSON] = []
        for pressure in Pressure.allCases {
            let isPressed = pressures.contains(pressure)
            let words = pressure.words(isPressed: isPressed)
            result.append(
                condition(
                    pressure.rawValue, isPressed, words.reason, words.message, node, wall))
        }
        let reason: String = message == hostProblem ? Node.hostProblemReason : "KubeletNotReady"
        return result + [
            condition(
                "Ready", message == nil, message == nil ? "KubeletReady" : reason,
                message ?? "kubelet is posting ready status", node, wall),
        ]
    }

    private mutating func condition(
        _ type: String, _ isTrue: Bool, _ reason: String, _ message: String, _ node: Node?,
        _ wall: WallTime
    ) -> JSON {
        let status = isTrue ? "True" : "False"
        let since = transitions.time(of: type, status, node?.condition(type), at: wall)
        return [
            "type": .string(type), "status": .string(status),
            "lastTransitionTime": .string(since.rfc3339),
            "reason": .string(reason), "message": .string(message),
        ]
    }

    /// The heartbeat is stamped when the status is sent, so that it alone is no change.
    private static func stamped(_ status: JSON, _ wall: WallTime) -> JSON {
        var result = status
        result["conditions"] = .array(
            (status["conditions"]?.array ?? []).map { condition in
                var stamped = condition
                stamped["lastHeartbeatTime"] = .string(wall.rfc3339)
                return stamped
            })
        return result
    }
}
