import Base
import Glibc
import HostFacts
import HostSystem
import JSON
import Kubelet
import NIOConcurrencyHelpers
package import PodLogs

/// Keeps the logs that the kubelet removes, as far as ``LogRetention`` allows. Everything here
/// blocks.
///
///     ROOT/NAMESPACE_POD_UID/pod.json    the Pod's ``LogRecord``
///     ROOT/NAMESPACE_POD_UID/CONTAINER/ATTEMPT.log[.TIME]
///     ROOT/.kept/NAMESPACE_POD_UID/pod.json
///     ROOT/.kept/NAMESPACE_POD_UID/CONTAINER.KEPT_AT.ATTEMPT.log[.TIME].INODE
///
/// Files are only renamed, so a power cut leaves each in one of the two places.
package final class KeptLogs: Sendable {
    private struct State {
        var retention: LogRetention
        /// The cost of all files; nil until they have been listed.
        var total: Int64?
        var sweepAt: Instant = .zero
    }

    static let recordName: String = "pod.json"

    let root: String
    /// What the API knows of a Pod that is still there.
    let describe: @Sendable (LogDirectoryName) -> LogRecord?
    private let state: NIOLockedValueBox<State>
    private let shownTotal: NIOLockedValueBox<Int64> = NIOLockedValueBox(0)

    package init(
        root: String, retention: LogRetention,
        describe: @escaping @Sendable (LogDirectoryName) -> LogRecord?
    ) {
        (self.root, self.describe) = (root, describe)
        state = NIOLockedValueBox(State(retention: retention))
    }

    var directory: String { Self.directory(in: root) }

    static func directory(in root: String) -> String { root + "/.kept" }

    /// About as much as the kept logs take. This does not block.
    package var bytes: Int64 { shownTotal.withLockedValue { $0 } }

    static func record(in directory: String) -> LogRecord? {
        (try? JSON(parsing: SystemFile.bytes(of: "\(directory)/\(recordName)"))).map(LogRecord.init)
    }

    private func name(of path: String) -> String? {
        path.hasBytePrefix(root + "/")
            ? path.dropFirstBytes(root.utf8.count + 1).splitBytes(separator: "/").first.map(
                String.init)
            : nil
    }

    /// Writes the record into a Pod's log directory, unless that has one.
    package func note(_ podDirectory: String) {
        guard Self.record(in: podDirectory) == nil,
            let record = name(of: podDirectory).flatMap(LogDirectoryName.init).flatMap(describe),
            let file = try? File(
                opening: "\(podDirectory)/\(Self.recordName)", O_WRONLY | O_CREAT | O_TRUNC)
        else { return }
        try? file.write(record.json.bytes)
    }

    // MARK: Keeping

    /// Moves all logs of a Pod. What cannot be moved stays, for the caller to remove.
    package func keep(podDirectory: String) {
        let containers: [String] = (try? FileTree.entries(of: podDirectory)) ?? []
        keep(
            containers.flatMap { container in
                ((try? FileTree.entries(of: "\(podDirectory)/\(container)")) ?? [])
                    .map { "\(podDirectory)/\(container)/\($0)" }
            })
    }

    /// The same for one run of a container.
    package func keep(log: String) { keep(((try? LogFiles(log).setAside()) ?? []) + [log]) }

    private func keep(_ paths: [String]) {
        guard let name = paths.first.flatMap(name), LogDirectoryName(name) != nil else { return }
        let (source, target): (String, String) = ("\(root)/\(name)", "\(directory)/\(name)")
        note(source)
        change { state in
            guard state.retention.bytesMax > 0 else { return }
            for path in paths {
                var status: stat = stat()
                guard lstat(path, &status) == 0, status.st_size > 0,
                    (try? PodFiles.makeDirectories(target, mode: 0o700)) != nil,
                    case let names = Array(path.splitBytes(separator: "/").suffix(2))
                else { continue }
                link("\(source)/\(Self.recordName)", "\(target)/\(Self.recordName)")
                let kept: String =
                    "\(target)/\(names[0]).\(WallTime.now.seconds).\(names[1]).\(status.st_ino)"
                guard rename(path, kept) == 0 else { continue }
                state.total? += LogRetention.cost(ofBytes: Int64(status.st_size))
            }
            // With some room to spare, the next Pods need no listing of all files.
            guard state.total ?? 0 > state.retention.bytesMax else { return }
            trim(list(), to: state.retention.bytesMax / 10 * 9, &state)
        }
    }

    // MARK: Removing

    /// Removes what is too old, and what stands between the disk and an eviction. It runs before
    /// each of the kubelet's measurements, which thus never find a shortage that kept logs cause.
    package func tidy() {
        change { state in
            if state.sweepAt <= .now {
                state.sweepAt = .now + LogRetention.period
                let files: [LogRetention.File] = list()
                let expired: [LogRetention.File] = state.retention.expired(files, at: .now, .now)
                remove(expired)
                trim(expired.isEmpty ? files : list(), to: state.retention.bytesMax, &state)
            }
            while let total = state.total, total > 0, case let lack = shortage, lack > 0 {
                trim(list(), to: total - max(lack, total / 4, 1), &state)
                guard state.total ?? 0 < total else { return }
            }
        }
    }

    private func change(_ body: (inout State) -> Void) {
        state.withLockedValue { state in
            body(&state)
            shownTotal.withLockedValue { [total = state.total] in $0 = total ?? 0 }
        }
    }

    /// How many bytes the disk lacks to be a percent above the kubelet's thresholds.
    private var shortage: Int64 {
        let (disk, limits) = (MachineStatistics.FileSystem(of: root), KubeletLimits())
        let percent: Int64 = max(limits.evictionNodeDiskPercent, limits.evictionImageDiskPercent)
        let bytes: Int64 =
            min(disk.capacityBytes, limits.evictionDiskBytesMax) / 100 * (percent + 1)
        let inodes: Int64 = disk.inodes / 100 * (limits.evictionInodesPercent + 1)
        return max(bytes - disk.availableBytes, inodes - disk.inodesFree)
    }

    private func trim(_ files: [LogRetention.File], to budget: Int64, _ state: inout State) {
        let excess: [LogRetention.File] = LogRetention.excess(files, over: budget)
        remove(excess)
        state.total = files.reduce(0) { $0 + $1.cost } - excess.reduce(0) { $0 + $1.cost }
    }

    private func remove(_ files: [LogRetention.File]) {
        for file in files { unlink(file.path) }
        for pod in Set(files.map { PodFiles.parent(of: $0.path) }) { _ = logs(in: pod) }
    }

    private func list() -> [LogRetention.File] {
        ((try? FileTree.entries(of: directory)) ?? []).flatMap { name in
            let namespace: String = String(name.prefix(beforeByte: "_"))
            return logs(in: "\(directory)/\(name)").map { file in
                let path: String = "\(directory)/\(name)/\(file)"
                let seconds: Int64? =
                    file.splitBytes(separator: ".").dropFirst().first.flatMap { Int64($0) }
                return LogRetention.File(
                    path: path, namespace: namespace, bytes: LogFiles(path).bytes ?? 0,
                    keptAt: WallTime(seconds: seconds ?? 0))
            }
        }
    }

    /// Removes the directory if it has none.
    private func logs(in pod: String) -> [String] {
        guard let names = try? FileTree.entries(of: pod).filter({ $0 != Self.recordName })
        else { return [] }
        if names.isEmpty { try? FileTree.remove(pod) }
        return names
    }
}
