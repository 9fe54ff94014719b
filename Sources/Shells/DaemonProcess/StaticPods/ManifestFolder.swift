/// What the folder of static Pods' manifests held when it was looked at last, and what the kubelet
/// is told of it.
package struct ManifestFolder {
    package struct File: Equatable, Sendable {
        package var name: String
        package var text: [UInt8]

        package init(name: String, text: [UInt8]) {
            self.name = name
            self.text = text
        }
    }

    private var last: [File]?
    /// Names that were deleted or moved away since then.
    private var departed: Set<String> = []

    package init() {}

    /// The contents to tell of, one after the other; mostly there are none.
    ///
    /// - Parameter files: nil when the folder could not be read. The Pods that run from it run on.
    package mutating func look(_ files: [File]?, departed names: Set<String>) -> [[File]] {
        departed.formUnion(names)
        guard let files else { return [] }
        // The Pod of a file that was deleted and put back ends and starts once more.
        let rest = files.filter { !departed.contains($0.name) }
        departed = []
        var told: [[File]] = []
        for contents in [last == nil ? files : rest, files] where contents != last {
            last = contents
            told.append(contents)
        }
        return told
    }
}
