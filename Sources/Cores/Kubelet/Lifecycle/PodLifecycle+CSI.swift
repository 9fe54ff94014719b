import Objects

extension PodLifecycle {
    /// No container starts otherwise: it would write to the empty directory below the mount.
    func areCSIVolumesReady(_ turn: PodTurn) -> Bool {
        needs.csiVolumes.allSatisfy(turn.csi.ready.contains)
    }

    func csiDemand(_ turn: PodTurn) -> CSIDemand {
        let isKnown: Bool = stage == .active && turn.sources.knows(needs)
        var intent: CSIDemand.Intent = .keep
        if stage != .active || turn.lease == .lost || turn.csi.isRevoked || suspension != nil {
            if hasStopped { intent = stage == .active ? .yield : .release }
        } else if isKnown, turn.lease.isHeld, volumes.prepared != nil, volumes.missing == nil,
            needs.tokens.allSatisfy({ tokens[$0] != nil })
        {
            intent = .use
        }
        return CSIDemand(
            intent: intent, uses: isKnown ? csiUses(turn) : [],
            hasRunningContainers: hasRunningContainers)
    }

    /// No process of the Pod runs, and none can start.
    var hasStopped: Bool {
        (sandbox.phase == .none || sandbox.phase == .stopped) && !hasRunningContainers
            && !isStarting && !mustSeeList && strays.isEmpty
    }

    /// A PVC that the Pod names twice is published once.
    private func csiUses(_ turn: PodTurn) -> [CSIUse] {
        var uses: [CSIUse] = []
        for volume in pod.mountedVolumes {
            guard let use = CSIUse(volume, of: pod, turn.sources, tokens: tokens) else { continue }
            if let index = uses.firstIndex(where: { $0.target == use.target }) {
                uses[index].isReadOnly = uses[index].isReadOnly && use.isReadOnly
            } else {
                uses.append(use)
            }
        }
        return uses
    }
}
