import Base
import HostSystem

/// The program `nft`.
enum Nftables {
    /// Loads a script as one transaction.
    static func run(_ script: String) throws(ShellError) {
        // nft would load the part before it, and report success.
        guard !script.containsNUL else {
            throw ShellError(.badRequest, "run nft", underlying: "a rule contains a NUL character")
        }
        try SystemCommand.run("nft", ["-f", "-"], input: script)
    }

    /// - Parameter table: with its family, such as `ip podmesh`.
    static func has(table: String) -> Bool {
        // Unlike `list tables`, this does not make nft 1.0 read the elements of every map.
        let chains: String = (try? SystemCommand.run("nft", ["list", "chains"])) ?? ""
        return chains.splitBytes(separator: "\n").contains("table \(table) {")
    }
}
