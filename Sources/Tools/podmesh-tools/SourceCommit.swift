import HostSystem

/// What a seed belongs to: seeds do the same only as long as the code is the same.
enum SourceCommit {
    /// The commit of the folder that the program was built in, or the version.
    static var text: String {
        let words = ["-C", Installation.programDirectory, "describe", "--always", "--dirty"]
        return (try? SystemCommand.run("git", words))?.filter { !$0.isWhitespace } ?? Version.text
    }
}
