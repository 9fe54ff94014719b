import HostSystem
import Services

/// The kernel's ``RehearsalRules``.
struct RehearsalTable {
    private var wanted: RehearsalRules?
    private var isLoaded: Bool = true

    /// Nil removes them.
    mutating func load(_ rules: RehearsalRules?) throws(ShellError) {
        (wanted, isLoaded) = (rules, false)
        if rules != nil || Self.isThere {
            try Nftables.run(rules?.script ?? RehearsalRules.removal)
        }
        isLoaded = true
    }

    /// Loads the rules again where they are missing.
    mutating func restore() throws(ShellError) {
        if !isLoaded || (wanted != nil && !Self.isThere) { try load(wanted) }
    }

    private static var isThere: Bool { Nftables.has(table: RehearsalRules.table) }
}
