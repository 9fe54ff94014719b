import Base
import HostSystem
package import Kubelet

extension DNSConfiguration {
    /// Reads the text of a resolv.conf (resolv.conf(5)); unknown lines are passed over.
    package init(resolvConf text: String) {
        self.init()
        for line in text.splitBytes(separator: "\n") {
            let words = line.split(whereSeparator: { $0 == " " || $0 == "\t" }).map(String.init)
            switch words.first {
            case "nameserver": servers += words.dropFirst().prefix(1)
            case "search":
                // The root alone (`search .`) stands for no path at all.
                searches = words.dropFirst()
                    .map { $0.hasByteSuffix(".") ? String($0.dropLastBytes()) : $0 }
                    .filter { !$0.isEmpty }
            case "options": options += words.dropFirst()
            default: break
            }
        }
    }

    /// The configuration of the machine, from the first of these files whose servers Pods reach,
    /// too. A machine that asks a resolver of its own, as systemd's, names the servers behind it
    /// in the second.
    package static func machine(
        files: [String] = ["/etc/resolv.conf", "/run/systemd/resolve/resolv.conf"]
    ) -> DNSConfiguration {
        let found = files.map { path in
            DNSConfiguration(resolvConf: (try? SystemFile.text(of: path)) ?? "")
        }
        let reachable = found.first { configuration in
            configuration.servers.contains { !$0.hasBytePrefix("127.") }
        }
        return reachable ?? found.first ?? DNSConfiguration()
    }
}
