import Base
import Objects

/// One CSI volume on this node: staged once, and published for each Pod that uses it.
///
/// It works by comparison, like ``PodLifecycle``. As the CSI specification demands, at most one
/// call that changes the volume is under way, and it is unstaged only when it is published nowhere.
struct CSIVolume: Sendable {
    struct Context {
        /// By all active Pods that name the volume.
        let uses: [CSIUse]
        let demands: [String: CSIDemand]
        /// Nil while the driver is not registered.
        let plugin: CSIPlugin?
        /// The Node has it in use and attached.
        let isListed: Bool
        let isViewCurrent: Bool

        var wanted: [CSIUse] { uses.filter { demands[$0.podUID]?.intent == .use } }
    }

    private struct Call: Sendable {
        enum Kind: Sendable {
            case mount(from: CSIMount.State)
            case unmount
            case expand(bytes: Int64)
        }

        let ticket: Ticket
        let kind: Kind
        let point: CSIMountPoint
        /// The Pod that hears of a failure.
        let podUID: String?
        let confidential: [String]
    }

    /// How often `requiresRepublish` is served.
    private static let republishPeriod: Span = .minutes(1)

    let driver: String
    /// By ``CSIMountPoint/key``.
    private var mounts: [String: CSIMount] = [:]
    private var call: Call?
    /// Its attachment ended while it was mounted. Another node may have written to it since, so
    /// nothing that the kernel remembers of it may be used again.
    private var isRevoked: Bool = false
    private var wantsAttachment: Bool = false
    var expansion: CSIExpansion = CSIExpansion()
    private(set) var meter: CSIMeter = CSIMeter()

    init(_ point: CSIMountPoint) { driver = point.driver }

    var isEmpty: Bool { mounts.isEmpty && call == nil }
    var isInUse: Bool { wantsAttachment || held.contains { $0.point.attachmentUID != nil } }
    var isUnmounting: Bool { if case .unmount = call?.kind { true } else { false } }

    var deadlines: [Instant?] {
        mounts.values.flatMap(\.deadlines) + expansion.deadlines + [meter.deadline]
    }

    private var held: [CSIMount] { mounts.values.filter { $0.state != .absent } }
    private var staging: CSIMount? { mounts[CSIMountPoint.stagingKey] }

    func awaits(_ ticket: Ticket) -> Bool { ticket == call?.ticket || ticket == meter.ticket }

    mutating func adopt(_ point: CSIMountPoint) {
        if mounts[point.key] == nil { mounts[point.key] = CSIMount(point, state: .uncertain) }
    }

    func addSupplies(to supplies: inout [String: CSISupply]) {
        for mount in held {
            guard let uid = mount.point.podUID else { continue }
            var supply: CSISupply = supplies[uid] ?? CSISupply()
            supply.isHeld = true
            if isRevoked {
                supply.isRevoked = true
            } else if mount.isReady {
                supply.ready.insert(mount.point.name)
            }
            supplies[uid] = supply
        }
    }

    mutating func advance(_ context: Context, _ turn: inout CSITurn) {
        let wanted: [CSIUse] = context.wanted
        noteRevocation(context.uses, &turn)
        wantsAttachment = !isRevoked && wanted.contains(where: \.needsAttachment)
        let keys: [String] = wanted.map(\.target.key)
        mounts = mounts.filter { $0.value.state != .absent || keys.contains($0.key) }
        for use in wanted where mounts[use.target.key] == nil {
            mounts[use.target.key] = CSIMount(use.target)
        }
        for key in mounts.keys.sorted() where call == nil && isUnwanted(key, context) {
            unmount(key, context.plugin, &turn)
        }
        guard !isRevoked, let plugin = context.plugin else {
            for use in wanted where !isRevoked { wait(use.target.key, for: unregistered, &turn) }
            return
        }
        for use in wanted where call == nil { mount(use, plugin, context, &turn) }
        serve(wanted.filter { mounts[$0.target.key]?.state == .mounted }, plugin, &turn)
    }

    private mutating func noteRevocation(_ uses: [CSIUse], _ turn: inout CSITurn) {
        let attachments: [String] = held.compactMap(\.point.attachmentUID)
        if held.isEmpty { isRevoked = false }
        guard !isRevoked, let use = uses.first, use.needsAttachment,
            attachments.contains(where: { $0 != use.attachment?.uid })
        else { return }
        isRevoked = true
        for use in uses where mounts[use.target.key]?.state == .mounted {
            turn.warn(
                "VolumeDetached",
                "Volume \"\(use.target.name)\" was detached from the node while it was mounted: "
                    + "the Pod is stopped until the volume is attached again", podUID: use.podUID)
        }
    }

    // MARK: Unmounting

    private func isUnwanted(_ key: String, _ context: Context) -> Bool {
        guard let mount = mounts[key], mount.state != .absent else { return false }
        guard let uid = mount.point.podUID else {
            return held.count == 1 && (isRevoked || context.wanted.isEmpty)
        }
        switch context.demands[uid]?.intent {
        case .use, .keep: return false
        case .yield: return !mount.point.isInline
        case .release, nil: return true
        }
    }

    private mutating func unmount(_ key: String, _ plugin: CSIPlugin?, _ turn: inout CSITurn) {
        mounts[key]?.isReady = false
        guard mounts[key]?.isDue(toLeave: true, at: turn.now) == true, let mount = mounts[key]
        else { return }
        let needsDriver: Bool = mount.state != .recorded
        guard plugin != nil || !needsDriver else {
            return wait(key, for: unregistered, isMounting: false, &turn)
        }
        let (point, endpoint) = (mount.point, needsDriver ? plugin?.endpoint : nil)
        var request: CSIRequest = .unstage(point, endpoint: endpoint)
        if let uid = point.podUID {
            let subPaths: String = PodPaths.subPaths(ofPod: uid, turn.configuration)
            request = .unpublish(point, endpoint: endpoint, subPaths: subPaths)
        }
        mounts[key]?.state = needsDriver ? .uncertain : .recorded
        call = Call(
            ticket: turn.send(request), kind: .unmount, point: point, podUID: point.podUID,
            confidential: [])
    }

    // MARK: Mounting

    private mutating func mount(
        _ use: CSIUse, _ plugin: CSIPlugin, _ context: Context, _ turn: inout CSITurn
    ) {
        let key: String = use.target.key
        guard let publication = mounts[key] else { return }
        let isRepublishing: Bool = publication.state == .mounted
        if isRepublishing {
            guard use.driver.requiresRepublish, publication.republishAt ?? turn.now <= turn.now
            else { return }
        }
        do throws(ConfigurationError) {
            try use.checkLifecycleMode()
            if use.needsAttachment { try Self.checkAttachment(of: use, context) }
            let isStaged: Bool = !use.target.isInline && plugin.capabilities.contains(.staging)
            if isStaged, staging?.state != .mounted {
                var stage: CSICall = use.call(plugin, staging: nil)
                stage.point.podUID = nil
                // Two PersistentVolumes may name one volume.
                stage.point.name = staging?.point.name ?? use.target.name
                stage.secrets = try use.secrets(for: .stage)
                begin(.stage(stage), at: stage.point, for: use, &turn)
            } else {
                let publish: CSICall = try use.publication(plugin, staging: staging?.point)
                // Running containers had their files given to the group, and may have changed them.
                let isAdopted: Bool =
                    !isRepublishing && publication.state == .uncertain
                    && context.demands[use.podUID]?.hasRunningContainers == true
                let steps: [PreparationStep] = isAdopted ? [] : use.ownership(plugin)
                begin(.publish(publish, then: steps), at: use.target, for: use, &turn)
            }
            wait(key, for: nil, &turn)
        } catch {
            wait(key, for: error.message, &turn)
        }
    }

    private static func checkAttachment(
        of use: CSIUse, _ context: Context
    ) throws(ConfigurationError) {
        guard context.isViewCurrent else {
            throw ConfigurationError("the node has no contact with the cluster")
        }
        guard let attachment = use.attachment, attachment.isAttached else {
            let cause: String = use.attachment?.attachError ?? "see `kubectl get volumeattachments`"
            throw ConfigurationError("the volume is not attached to the node yet: \(cause)")
        }
        guard context.isListed else {
            throw ConfigurationError("the Node does not list the volume as attached and in use yet")
        }
    }

    private mutating func begin(
        _ request: CSIRequest, at point: CSIMountPoint, for use: CSIUse, _ turn: inout CSITurn
    ) {
        var mount: CSIMount = mounts[point.key] ?? CSIMount(point)
        guard mount.isDue(toLeave: false, at: turn.now) else { return }
        call = Call(
            ticket: turn.send(request), kind: .mount(from: mount.state), point: point,
            podUID: use.podUID, confidential: use.confidential)
        mount.point = point
        if mount.state != .mounted { mount.state = .uncertain }
        mounts[point.key] = mount
    }

    /// Expands and measures the volume for the Pods for which it is published.
    private mutating func serve(_ uses: [CSIUse], _ plugin: CSIPlugin, _ turn: inout CSITurn) {
        var isExpanding: Bool = false
        if let use = uses.first(where: { !$0.isReadOnly }), plugin.capabilities.contains(.expansion)
        {
            isExpanding = expansion.isAwaited(by: use)
            if let bytes = expansion.advance(use, &turn), call == nil {
                expand(use, to: bytes, plugin, &turn)
            }
        }
        for use in uses where !isExpanding { mounts[use.target.key]?.isReady = true }
        meter.advance(uses.first, plugin, staging: staging?.point, &turn)
    }

    private mutating func expand(
        _ use: CSIUse, to bytes: Int64, _ plugin: CSIPlugin, _ turn: inout CSITurn
    ) {
        var arguments: CSICall = use.call(plugin, staging: staging?.point)
        do throws(ConfigurationError) {
            arguments.secrets = try use.secrets(for: .expand)
        } catch {
            let failure: RuntimeError = RuntimeError(.other, error.message)
            return expansion.onExpanded(to: bytes, failure, use.target, &turn)
        }
        call = Call(
            ticket: turn.send(.expand(arguments, bytes: bytes)), kind: .expand(bytes: bytes),
            point: use.target, podUID: use.podUID, confidential: use.confidential)
    }

    // MARK: Results

    mutating func onFinished(
        _ ticket: Ticket, _ result: Result<RuntimeResponse, RuntimeError>, _ turn: inout CSITurn
    ) {
        guard let call, call.ticket == ticket else { return meter.onFinished(result) }
        self.call = nil
        var failure: RuntimeError?
        if case .failure(let error) = result {
            let message: String = call.confidential.reduce(error.message) {
                $0.replacing($1, with: "[redacted]")
            }
            failure = RuntimeError(error.code, message)
        }
        let key: String = call.point.key
        switch (call.kind, failure) {
        case (.expand(let bytes), _): expansion.onExpanded(to: bytes, failure, call.point, &turn)
        case (.unmount, nil): mounts[key] = nil
        case (.mount, nil):
            mounts[key]?.state = .mounted
            mounts[key]?.retry.noteSuccess()
            if call.point.podUID != nil {
                mounts[key]?.republishAt = turn.now + Self.republishPeriod
            }
        case (.mount(let before), let failure?):
            if failure.isFinal, before == .absent || before == .recorded {
                mounts[key]?.state = .recorded
            }
            fallthrough
        case (.unmount, let failure?):
            mounts[key]?.retry.noteFailure(turn.configuration.limits, now: turn.now)
            var isMounting: Bool = true
            if case .unmount = call.kind { isMounting = false }
            Self.warn(call.point, isMounting: isMounting, failure.message, call.podUID, &turn)
        }
    }

    private var unregistered: String {
        "driver name \(driver) not found in the list of registered CSI drivers: start its node "
            + "plugin on this node"
    }

    private mutating func wait(
        _ key: String, for reason: String?, isMounting: Bool = true, _ turn: inout CSITurn
    ) {
        // A driver that restarts is no concern of a Pod that has its volume.
        let isServed: Bool = isMounting && reason == unregistered && mounts[key]?.isReady == true
        guard mounts[key]?.wait(for: isServed ? nil : reason, at: turn.now) == true, let reason,
            let point = mounts[key]?.point
        else { return }
        Self.warn(point, isMounting: isMounting, reason, point.podUID, &turn)
    }

    /// In the words of Kubernetes' Events.
    private static func warn(
        _ point: CSIMountPoint, isMounting: Bool, _ message: String, _ podUID: String?,
        _ turn: inout CSITurn
    ) {
        let step: String =
            switch (isMounting, point.podUID) {
            case (true, nil): "MountVolume.MountDevice"
            case (true, _): "MountVolume.SetUp"
            case (false, nil): "UnmountDevice"
            case (false, _): "UnmountVolume.TearDown"
            }
        turn.warn(
            isMounting ? "FailedMount" : "FailedUnmount",
            "\(step) failed for volume \"\(point.name)\" : \(message)", podUID: podUID)
    }
}

extension CSIMountPoint {
    fileprivate static let stagingKey: String = ""

    /// Tells the mounts of one volume apart.
    fileprivate var key: String { podUID.map { "\($0)/\(name)" } ?? Self.stagingKey }
}

extension RuntimeError {
    /// Whether a CSI driver has certainly stopped working on the call.
    var isFinal: Bool { code != .deadline && code != .unavailable }
}
