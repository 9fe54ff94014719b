import BackupPlan
import Base
import ContainerRuntime
import Dispatch
import Glibc
import HostSystem
import NIOConcurrencyHelpers

/// One attempt to back up a local volume as it was at one instant. It blocks.
///
///     survey ──► build a view ──► pause, and correct it ──► read it ──► has anything changed?
///
/// The last step alone decides the result, so a volume that keeps still needs no pause.
struct VolumeInstant: Sendable {
    /// Saves the directory ``ResticProcess/volumeName`` in the one that it gets.
    typealias Reader = @Sendable (String) throws -> SavedBackup
    private typealias Unshare = @convention(c) (Int32) -> Int32

    private static let unshare: Unshare = unsafeBitCast(dlsym(nil, "unshare"), to: Unshare.self)
    /// `CLONE_NEWNS`.
    private static let newMounts: Int32 = 0x2_0000

    let path: String
    let options: SaveOptions
    let gate: ProbeGate
    /// What copies must leave free on the volume's disk.
    let reserveBytes: Int
    let supervisor: ResticProcess.Supervisor
    let read: Reader

    private var parent: String { LocalVolumeIdentity(path: path).parent }
    private var staging: String { BackupWorkspace.staging(in: parent) }
    private var spareBytes: Int { (FileSystemHealth.freeBytes(at: parent) ?? .max) - reserveBytes }

    func save() throws -> SavedBackup {
        try? FileTree.remove(staging)
        defer { try? FileTree.remove(staging) }
        return try Self.withPrivateMounts {
            try BackupWorkspace.withVolume(path, isReadOnly: true) { try save(in: $0) }
        }
    }

    private func save(in directory: String) throws -> SavedBackup {
        let volume: String = "\(directory)/\(ResticProcess.volumeName)"
        let window: ChangeWindow = try ChangeWindow(on: path)
        var steps: Int64 = 0
        func tick() throws {
            steps += 1
            try supervisor(steps << 10, 0)
        }
        var tear: SavedBackup.Tear = .changed
        var shown: (own: Set<Inode>, pause: Span)?
        do {
            shown = try mountView(over: volume, window, tick)
        } catch {
            // This throws if the run was cancelled.
            try tick()
            if !(error is VolumeView.Disturbed) { tear = .noPause("\(error)") }
        }
        var saved: SavedBackup = try read(directory)
        (saved.start, saved.pause) = (window.start, shown?.pause)
        if try hasChanged(volume, window, besides: shown?.own ?? [], tick) { saved.tear = tear }
        return saved
    }

    /// Returns nil if the volume is not expected to change.
    private func mountView(over volume: String, _ window: ChangeWindow, _ tick: () throws -> Void)
        throws -> (own: Set<Inode>, pause: Span)?
    {
        guard !options.pods.isEmpty else { return nil }
        guard options.pauseMax > .zero else {
            throw BackupError.failed("the pause of its Pods is turned off")
        }
        let root: Directory = try Directory(path: volume)
        let since: Int64 = min(options.since ?? .max, window.start)
        let survey: VolumeSurvey = try VolumeSurvey(
            root, since: since, attempt: options.attempt, spareBytes: spareBytes, tick: tick)
        guard !survey.isQuiet else { return nil }
        func checkSpace() throws {
            try tick()
            guard spareBytes <= 0 else { return }
            throw BackupError.failed("its disk has no room for copies of the files that change")
        }
        var view: VolumeView = try VolumeView(in: staging, survey, since: since, window)
        do {
            try view.prepare(root, tick: checkSpace)
            let pause: Span = try PodPause(options: options, gate: gate).run { checkTime in
                try view.capture(root) {
                    try checkTime()
                    try checkSpace()
                }
            }
            try view.finish(over: volume)
            return (view.own, pause)
        } catch {
            umount2(view.path, Int32(MNT_DETACH))
            try? FileTree.remove(staging)
            throw error
        }
    }

    private func hasChanged(
        _ volume: String, _ window: ChangeWindow, besides own: Set<Inode>, _ tick: () throws -> Void
    ) throws -> Bool {
        // ZFS sets the times of a mapped file only when it writes the pages back.
        try Folder.syncFileSystem(of: path)
        func check(_ status: stat?) throws {
            try tick()
            guard let status, own.contains(Inode(status)) || !window.hasChanged(status) else {
                throw VolumeView.Disturbed()
            }
        }
        do {
            let root: Directory = try Directory(path: volume)
            // A directory comes after its entries, since it alone shows one that went meanwhile.
            try root.walk { _, _, status in
                try check(status)
                return true
            } leave: { directory, name in
                try check(directory.status(of: name))
            }
            try check(root.status(of: .current))
            return !window.isSteady
        } catch  where error is VolumeView.Disturbed || error is SystemError {
            return true
        }
    }

    /// Runs `body` on a thread with a mount namespace of its own, so that neither systemd nor new
    /// containers see its mounts, and all end with it. It must start no thread, nor use Dispatch.
    private static func withPrivateMounts(_ body: @escaping @Sendable () throws -> SavedBackup)
        throws -> SavedBackup
    {
        let result: NIOLockedValueBox<Result<SavedBackup, any Error>> = NIOLockedValueBox(
            .failure(CancellationError()))
        let done: DispatchSemaphore = DispatchSemaphore(value: 0)
        try startThread {
            let outcome: Result<SavedBackup, any Error> = Result {
                ThreadPriority.host.apply()
                guard unshare(newMounts) == 0,
                    mount(nil, "/", nil, UInt(MS_REC | MS_SLAVE), nil) == 0
                else { throw SystemError("create a mount namespace") }
                return try body()
            }
            result.withLockedValue { $0 = outcome }
            done.signal()
        }
        done.wait()
        return try result.withLockedValue { $0 }.get()
    }
}
