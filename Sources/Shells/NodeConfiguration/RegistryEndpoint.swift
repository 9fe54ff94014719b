import Base

/// A mirror of an image registry.
package struct RegistryEndpoint: Sendable, Equatable {
    /// `HOST` or `HOST:PORT`.
    package let host: String
    /// What stands before a repository's name, such as `https://mirror.example.com/v2`.
    package let url: String

    /// None for a malformed URL. A path without `v2` gives two: containerd appends `/v2` to it,
    /// and k3s takes it as it is.
    static func all(at text: String, repositoryPrefix: String) -> [RegistryEndpoint] {
        guard let parts = text.wholeMatch(of: /(?:(https?):\/\/)?([^\/]+)([\w\/.~%+@:-]*)/),
            isHost(String(parts.2))
        else { return [] }
        let host: String = server(of: String(parts.2))
        let scheme: Substring = parts.1 ?? (isPlain(host) ? "http" : "https")
        let path: [Substring] = parts.3.splitBytes(separator: "/")
        let roots: [[Substring]] = path.contains("v2") ? [path] : [path + ["v2"], path]
        return roots.filter { !$0.isEmpty }.map { root in
            let rest: [Substring] = root + repositoryPrefix.splitBytes(separator: "/")
            return RegistryEndpoint(
                host: host, url: "\(scheme)://\(host)/\(rest.joined(separator: "/"))")
        }
    }

    /// The host that serves the images whose names begin with this one.
    package static func server(of host: String) -> String {
        host == "docker.io" ? "registry-1.docker.io" : host
    }

    /// Whether it is taken to speak HTTP, where no scheme is given.
    static func isPlain(_ host: String) -> Bool {
        host.wholeMatch(of: /(?:localhost|127\.[0-9.]+):[0-9]+/) != nil
            && !host.hasByteSuffix(":443")
    }

    /// It becomes the name of a directory.
    static func isHost(_ text: String) -> Bool {
        text.wholeMatch(of: /[A-Za-z0-9][A-Za-z0-9._-]{0,245}(?::[0-9]{1,5})?/) != nil
    }
}
