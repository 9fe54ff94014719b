import Base
import JSON
import Objects

/// What a restored cluster does not mount.
extension PodVolumes {
    /// A rehearsal's replicated volumes are in a Ceph of its own.
    private static let builtInDriver: String = "rbd.podmesh.io"

    /// The volume itself, or the PersistentVolume behind it.
    private func source(of volume: JSON) -> (name: String, spec: JSON) {
        guard fields.pod.claimName(of: volume) != nil,
            let claimed = try? ClaimedVolume.find(volume, of: fields.pod, in: sources)
        else { return (volume["name"]?.string ?? "", volume) }
        return (claimed.name, claimed.spec)
    }

    /// The node mounts these itself, so the rules for Pods' packets do not stop them.
    func rehearsalRefusal(of volume: JSON) -> VolumeError? {
        guard let rehearsal = sources.rehearsal else { return nil }
        let (name, spec): (String, JSON) = source(of: volume)
        var refusal: String?
        if let server = spec["nfs"]?["server"]?.string {
            refusal = rehearsal.refusal(of: .nfs(server: server))
        } else if let csi = spec["csi"].map(CSIVolumeSource.init), csi.driver != Self.builtInDriver
        {
            refusal = rehearsal.refusal(of: .csi(driver: csi.driver))
        }
        return refusal.map { VolumeError(volume: name, message: $0, mustRetry: true) }
    }

    /// Puts the check for ``ExpectedData`` before a volume's steps, which may create its path.
    func expectingData(in volume: JSON, _ steps: [PreparationStep]) -> [PreparationStep] {
        let expected: ExpectedData = sources.expectedData
        // Containers that have outlived the restore are on their data.
        guard !expected.restoreID.isEmpty, !present.contains(volume["name"]?.string ?? ""),
            let host = HostPathVolume(in: source(of: volume).spec),
            let entry = expected.entry(
                for: host, isReadOnly: fields.pod.onlyReads(volume) ?? false, on: fields.nodeName)
        else { return steps }
        let parts: [Substring] = host.path.splitBytes(separator: "/").filter { $0 != "." }
        let check: PreparationStep = .expectedData(
            path: host.path,
            proof: ([paths.restoredDirectory, expected.restoreID] + parts.map(String.init)
                + [".podmesh-found"]).joined(separator: "/"),
            reason: "\(host.path) is empty or missing on node \(fields.nodeName), but was in use "
                + "before the cluster was restored; copy its data there, or let Pods start "
                + "without it: \(ExpectedData.acceptCommand(entry))")
        return [check]
            + steps.map { step in
                // A blank disk has taken the place of the one with the data.
                guard case .localVolume(var mount) = step else { return step }
                mount.mayFormat = false
                return .localVolume(mount)
            }
    }
}
