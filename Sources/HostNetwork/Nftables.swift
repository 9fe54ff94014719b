import HostSystem

/// The program `nft`.
enum Nftables {
    /// Loads a script as one transaction.
    static func run(_ script: String) throws(ShellError) {
        try SystemCommand.run("nft", ["-f", "-"], input: script)
    }

    /// - Parameter table: with its family, such as `ip podmesh`.
    static func has(table: String) -> Bool {
        // Unlike `list tables`, this does not make nft 1.0 read the elements of every map.
        let chains: String = (try? SystemCommand.run("nft", ["list", "chains"])) ?? ""
        return chains.split(separator: "\n").contains("table \(table) {")
    }
}
