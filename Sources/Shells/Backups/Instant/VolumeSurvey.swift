import CoreFoundation
import Glibc
import HostSystem

/// Guesses which files and directories of a live volume will change during its backup: those that
/// have changed last. A wrong guess costs another attempt.
struct VolumeSurvey {
    private struct Candidate {
        let inode: Inode
        /// For a directory, that of the newest change in it or below it.
        var time: Int64
        /// A file's bytes, or the number of a directory's entries.
        var cost: Int
    }

    private static let recent: Int64 = 3_600 * ChangeWindow.second
    /// What may be copied and rebuilt on a guess, in the first attempt.
    private static let bytesMax: Int = 512 << 20
    private static let entriesMax: Int = 2_000
    /// A directory that has just changed is rebuilt even if it is large, or it could change just
    /// before the pause and be rebuilt during it. Linux allows 100,000 mounts.
    private static let justNow: Int64 = 10 * ChangeWindow.second
    private static let activeEntriesMax: Int = 80_000

    private(set) var busy: Set<Inode> = []
    /// Nothing has changed lately.
    private(set) var isQuiet: Bool = false

    /// - Parameter since: what has changed after this is busy, whatever it costs.
    init(_ root: Directory, since: Int64, attempt: Int, spareBytes: Int, tick: () throws -> Void)
        throws
    {
        func time(_ status: stat) -> Int64 {
            ChangeWindow.isBetween(status.st_ctim, 0) ? status.st_ctim.nanoseconds : 0
        }
        guard let top = try root.status(of: .current) else { return }
        var open: [Candidate] = [Candidate(inode: Inode(top), time: time(top), cost: 0)]
        var (files, directories): ([Candidate], [Candidate]) = ([], [])
        func leave(upTo directory: Directory) throws {
            // The walk does not enter a directory that has just gone.
            let inode: Inode? = try directory.status(of: .current).map(Inode.init)
            while open.count > 1, open.last?.inode != inode, let finished = open.popLast() {
                directories.append(finished)
                open[open.count - 1].time = max(open[open.count - 1].time, finished.time)
            }
        }
        do {
            try root.walk { _, _, status in
                try tick()
                var entry: Candidate = Candidate(inode: Inode(status), time: time(status), cost: 0)
                open[open.count - 1].cost += 1
                open[open.count - 1].time = max(open[open.count - 1].time, entry.time)
                if status.kind == S_IFDIR { open.append(entry) }
                entry.cost = max(Int(status.st_blocks) * 512, Self.bytesMax / Self.entriesMax)
                if status.kind == S_IFREG, entry.time > since - Self.recent { files.append(entry) }
                return true
            } leave: { parent, _ in
                try leave(upTo: parent)
            }
            try leave(upTo: root)
            isQuiet = open[0].time <= since - Self.recent
        } catch is SystemError {
            // A directory was moved under the walk. What it has seen will do for a guess.
            try leave(upTo: root)
        }
        choose(files, since: since, budget: min(Self.bytesMax * attempt, spareBytes / 2))
        // Reversed, a parent comes before its children.
        choose(directories.reversed(), since: since, budget: Self.entriesMax * attempt * attempt)
        let active: [Candidate] = directories.filter { $0.time > since - Self.justNow }
        choose(active.reversed(), since: since, budget: Self.activeEntriesMax)
    }

    private mutating func choose(_ candidates: [Candidate], since: Int64, budget: Int) {
        var left: Int = budget
        for candidate in candidates.sorted(by: { $0.time > $1.time })
        where candidate.time >= since || candidate.cost <= left {
            busy.insert(candidate.inode)
            left -= candidate.cost
        }
    }
}
