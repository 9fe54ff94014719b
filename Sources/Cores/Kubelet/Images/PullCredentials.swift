import Base
import JSON
import Objects

/// Logins to registries from the Secrets that a Pod names (`imagePullSecrets`).
package enum PullCredentials {
    /// The logins that are for an image, by the Secrets that have them (`namespace/name/uid`), with
    /// how much of the image each names.
    private static func matches(
        _ image: String, _ pod: Pod, _ sources: PodSources
    ) -> [(secret: String, rank: Int, credential: RegistryCredential)] {
        let target = Target(image)
        var found: [(secret: String, rank: Int, credential: RegistryCredential)] = []
        var names: Set<String> = []
        for reference in pod.spec["imagePullSecrets"]?.array ?? [] {
            guard let name = reference["name"]?.string, names.insert(name).inserted,
                let secret = sources.document(.secrets, pod.namespace, name)
            else { continue }
            let uid = secret["metadata"]?["uid"]?.string ?? ""
            for (server, login) in logins(of: secret) {
                guard let rank = target.rank(of: server), let credential = credential(login, server)
                else { continue }
                found.append(("\(pod.namespace)/\(name)/\(uid)", rank, credential))
            }
        }
        return found
    }

    /// Those that are for the image, the closest match first; of equal ones in the Secrets' order.
    static func credentials(
        for image: String, pod: Pod, sources: PodSources
    ) -> [RegistryCredential] {
        let found = matches(image, pod, sources)
        let order = found.indices.sorted { (found[$1].rank, $0) < (found[$0].rank, $1) }
        var seen: Set<RegistryCredential> = []
        return order.map { found[$0].credential }.filter { seen.insert($0).inserted }
    }

    /// The Secrets that have a login for the image, and the hashes of these logins: another Secret
    /// with the same one opens as much.
    static func secrets(for image: String, pod: Pod, sources: PodSources) -> Set<String> {
        if PushedImage.isReference(image) { return ImageAccess.byRecord }
        return Set(matches(image, pod, sources).flatMap { [$0.secret, hash(of: $0.credential)] })
    }

    private static func hash(of credential: RegistryCredential) -> String {
        let parts = [credential.serverAddress, credential.username, credential.password]
        return Base64.encode(SHA2.digest256(JSON.array(parts.map { .string($0) }).bytes))
    }

    /// `auths` of a `.dockerconfigjson`, or the whole of the older `.dockercfg`.
    private static func logins(of secret: JSON) -> [(String, JSON)] {
        func document(_ key: String) -> JSON? {
            secret["data"]?[key]?.string.flatMap(Base64.decode).flatMap { try? JSON(parsing: $0) }
        }
        let servers = member("auths", of: document(".dockerconfigjson"))?.object
            ?? document(".dockercfg")?.object
        return (servers ?? JSONObject([])).map { ($0.name, $0.value) }
    }

    /// Go reads a field's name in any letter case.
    private static func member(_ name: String, of json: JSON?) -> JSON? {
        json?.object?.reversed().first { $0.name.lowercased() == name }?.value
    }

    /// As in Kubernetes, `auth` wins, and its padding is optional. An entry without a login, as a
    /// credential helper leaves it, must not replace the node's own.
    private static func credential(_ login: JSON, _ server: String) -> RegistryCredential? {
        func text(_ name: String) -> String { member(name, of: login)?.string ?? "" }
        let digits = text("auth").filter { !$0.isWhitespace }
        let pair = Base64.decode(digits + String(repeating: "=", count: -digits.utf8.count & 3))
        var parts = String(decoding: pair ?? [], as: UTF8.self)
            .splitBytes(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
            .map(String.init)
        if parts.count != 2 { parts = [text("username"), text("password")] }
        guard parts != ["", ""] else { return nil }
        return RegistryCredential(username: parts[0], password: parts[1], serverAddress: server)
    }

    /// What an image reference asks of a registry (`pkg/credentialprovider/keyring.go`).
    package struct Target {
        let host: [Substring]
        let port: Substring
        let path: Substring

        private static let hubHosts: [[Substring]] = [["docker", "io"], ["index", "docker", "io"]]

        /// The part before the first slash names a host when it has a dot or a colon; without one
        /// the image is in Docker's own registry.
        package init(_ image: String) {
            let first = image.prefix(beforeByte: "/")
            let isHost = first.count < image.count
                && (first.containsBytes(".") || first.containsBytes(":") || first == "localhost")
            self.init(server: isHost ? image[...] : "docker.io/\(image)"[...])
        }

        private init(server: Substring) {
            let address = server.prefix(beforeByte: "/")
            host = address.prefix(beforeByte: ":").lowercased().splitBytes(separator: ".")
            port = address.suffix(fromByte: ":")
            path = server.suffix(fromByte: "/")
        }

        /// How much of the image a login's server names; nil when it is another one's. Parts of
        /// the host may have `*`.
        package func rank(of server: String) -> Int? {
            var rest = server[...]
            for scheme in ["https://", "http://"] where rest.hasBytePrefix(scheme) {
                rest = rest.dropFirstBytes(scheme.utf8.count)
            }
            // What clients write for Docker's registry carries the version of its protocol.
            for suffix in ["/v1/", "/v2/", "/v1", "/v2"] where rest.hasByteSuffix(suffix) {
                rest = rest.dropLastBytes(suffix.utf8.count)
                break
            }
            let other = Target(server: rest)
            let isHub = [host, other.host].allSatisfy(Self.hubHosts.contains)
            guard other.port == port,
                isHub || other.host.count == host.count
                    && zip(other.host, host).allSatisfy({ Self.matches($0, $1) }),
                path.hasBytePrefix(other.path)
            else { return nil }
            return other.path.count
        }

        /// `*` stands for any number of characters. Only the last one is ever taken back, so that
        /// no pattern takes long.
        private static func matches(_ pattern: Substring, _ text: Substring) -> Bool {
            let (pattern, text) = (Array(pattern.utf8), Array(text.utf8))
            var (next, position) = (0, 0)
            var star: (pattern: Int, text: Int)?
            while position < text.count {
                if next < pattern.count, pattern[next] == UInt8(ascii: "*") {
                    star = (next, position)
                    next += 1
                } else if next < pattern.count, pattern[next] == text[position] {
                    next += 1
                    position += 1
                } else if let last = star {
                    star = (last.pattern, last.text + 1)
                    (next, position) = (last.pattern + 1, last.text + 1)
                } else {
                    return false
                }
            }
            return pattern[next...].allSatisfy { $0 == UInt8(ascii: "*") }
        }
    }
}
