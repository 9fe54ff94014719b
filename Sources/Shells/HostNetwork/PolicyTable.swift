import HostSystem
import Services

/// The kernel's rules for connections of this machine's Pods.
///
/// They change with every Pod that comes or goes, so the kernel is told the difference. Where it
/// does not take that, because somebody else has changed the rules, it is told all of them.
struct PolicyTable {
    /// As the core wants them; nil until it has said so.
    private var wanted: PolicyRules?
    /// What the kernel has; nil when that is not known.
    private var loaded: PolicyRules?
    private var compiler: PolicyCompiler = PolicyCompiler()

    mutating func load(_ sources: PolicySources) throws(ShellError) {
        guard !sources.isProvisional || !Self.isThere else { return }
        if compiler.update(to: sources) || loaded == nil { try load(compiler.rules) }
    }

    private mutating func load(_ rules: PolicyRules) throws(ShellError) {
        wanted = rules
        let known = loaded
        loaded = nil
        if let known, (try? Self.run(rules.script(replacing: known))) != nil {
            loaded = rules
            return
        }
        try Self.run(rules.script(replacing: nil))
        loaded = rules
    }

    /// Loads the rules again where they are missing.
    mutating func restore() throws(ShellError) {
        guard let wanted, loaded == nil || (!wanted.isEmpty && !Self.isThere) else { return }
        loaded = nil
        guard !wanted.isProvisional || !Self.isThere else { return }
        try load(wanted)
    }

    private static func run(_ script: String) throws(ShellError) {
        // There may be nothing to change.
        guard !script.isEmpty else { return }
        try Nftables.run(script)
    }

    private static var isThere: Bool { Nftables.has(table: "inet podmesh-policies") }
}
