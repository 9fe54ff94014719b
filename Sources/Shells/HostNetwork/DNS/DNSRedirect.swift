import Base
import Dispatch
import HostSystem
import Logging
import NIOConcurrencyHelpers
import Services

/// Keeps the rules of a ``DNSRedirectScript`` in the kernel, also when a firewall flushes them.
final class DNSRedirect: Sendable {
    private let wanted: NIOLockedValueBox<DNSRedirectScript>
    private let servesOthers: Bool
    private let logger: Logger
    private let queue: DispatchQueue = DispatchQueue(label: "podmesh.dns")
    /// What the kernel has taken. Used on the queue only.
    private nonisolated(unsafe) var loaded: DNSRedirectScript?

    private static let restorePeriod: DispatchTimeInterval = .seconds(10)

    /// Starts to load the rules.
    init(_ script: DNSRedirectScript, servesOthers: Bool, logger: Logger) {
        wanted = NIOLockedValueBox(script)
        self.servesOthers = servesOthers
        self.logger = logger
        queue.async { self.restore() }
    }

    func setNodes(_ nodes: Set<IPv4Address>) {
        wanted.withLockedValue { $0.nodes = nodes }
        queue.async { self.load() }
    }

    static func remove() throws(ShellError) { try Nftables.run(DNSRedirectScript.removal) }

    func restoreIfMissing() {
        queue.async { [self] in
            if loaded != nil, !Nftables.has(table: DNSRedirectScript.table) { loaded = nil }
            load()
        }
    }

    private func restore() {
        restoreIfMissing()
        queue.asyncAfter(deadline: .now() + Self.restorePeriod) { self.restore() }
    }

    private func load() {
        let script: DNSRedirectScript = wanted.withLockedValue { $0 }
        guard script != loaded else { return }
        do throws(ShellError) {
            if !servesOthers || (try? Nftables.run(script.text(servesOthers: true))) == nil {
                try Nftables.run(script.text(servesOthers: false))
                if servesOthers {
                    logger.warning(
                        """
                        DNS serves only Pods and nodes, because nft rejects the rule for other \
                        clients; run "modprobe nft_socket" and restart the daemon
                        """)
                }
            }
            loaded = script
        } catch {
            logger.error(
                "cannot load the DNS rules, so Pods may not resolve names; run \"podmesh doctor\"",
                metadata: ["error": "\(error)"])
        }
    }
}
