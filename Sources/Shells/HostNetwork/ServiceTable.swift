import HostSystem
import Services

/// The kernel's Service rules. It is given the differences, and all rules where it rejects those
/// because another program has changed the table.
struct ServiceTable {
    /// Nil until the core has said what it wants.
    private var table: ProxyTable?
    /// Whether the kernel has what ``table`` says.
    private var isLoaded: Bool = false
    /// Whether the kernel had rules of an earlier run; nil until it was asked.
    private var hadRules: Bool?

    /// Returns what was loaded; nil if the rules of an earlier run stay.
    mutating func load(_ proxy: ServiceProxy, isProvisional: Bool) throws(ShellError)
        -> ProxyRules?
    {
        hadRules = hadRules ?? Self.isInKernel
        guard hadRules == false || !isProvisional else { return nil }
        guard let change = table?.update(to: proxy) else {
            table = ProxyTable(proxy)
            return try loadAll()
        }
        if isLoaded, change.script.isEmpty || (try? Nftables.run(change.script)) != nil {
            return change
        }
        return try loadAll()
    }

    /// Loads the rules again where they are missing, and returns them.
    mutating func restore() throws(ShellError) -> ProxyRules? {
        guard table != nil, !isLoaded || !Self.isInKernel else { return nil }
        return try loadAll()
    }

    private mutating func loadAll() throws(ShellError) -> ProxyRules? {
        guard let rules = table?.rules else { return nil }
        isLoaded = false
        try Nftables.run(rules.script)
        isLoaded = true
        return rules
    }

    /// False also for a table that was flushed: no rule then refers to the chain.
    private static var isInKernel: Bool {
        do throws(ShellError) {
            try SystemCommand.run("nft", ["--check", "delete chain ip podmesh services"])
            return false
        } catch {
            return error.description.contains("busy")
        }
    }
}
