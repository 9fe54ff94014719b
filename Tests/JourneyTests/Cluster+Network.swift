import Foundation

/// What tests of load balancers and encryption do to a cluster from outside.
extension Cluster {
    /// The switch's interface on the host.
    var bridge: String { "podmesh\(networks[0].split(separator: ".")[2])" }

    /// Replaces what an earlier call added to a node's configuration, and restarts its daemon.
    func configure(_ name: String, adding lines: String) async throws {
        let marker = "# Added by a test.\n"
        let path = "\(configurations)/\(name).yaml"
        let base = try String(contentsOfFile: path, encoding: .utf8).split(separator: marker)[0]
        for file in [path, "\(state)/machines/\(name)/disk/etc/podmesh/config.yaml"] {
            try "\(base)\(marker)\(lines)\n".write(toFile: file, atomically: true, encoding: .utf8)
        }
        try await restartDaemonInOrder(of: name)
    }

    /// Waits until a Service's or Ingress's status has so many addresses.
    func addresses(
        of object: String, count: Int, in namespace: String = "default"
    ) async throws -> [String] {
        var found: [String] = []
        try await eventually("\(object) has \(count) addresses") {
            found = try await kubectl(
                "get", object, "--namespace", namespace, "--output",
                "jsonpath={.status.loadBalancer.ingress[*].ip}"
            ).trimmed.split(separator: " ").map(String.init)
            return found.count == count
        }
        return found.sorted()
    }

    func waitForEvent(_ reason: String, saying text: String) async throws {
        try await eventually("an Event \(reason) says \(text)") {
            try await kubectl(
                "get", "events", "--field-selector", "reason=\(reason)", "--output",
                "jsonpath={.items[*].message}"
            ).output.contains(text)
        }
    }

    /// The nodes that answer ARP for an address.
    func announcers(of address: String) async throws -> [String] {
        let replies = try await Command(
            arguments: ["busybox", "arping", "-b", "-c", "2", "-w", "1", "-I", bridge, address]
        ).run().output.lowercased()
        return names.filter { name in
            let octets = self.address(of: name).split(separator: ".").compactMap { Int($0) }
            return replies.contains(octets.map { String(format: ":%02x", $0) }.joined() + "]")
        }
    }

    /// Waits until exactly one node does.
    func holder(of address: String) async throws -> String {
        var found: [String] = []
        try await eventually("one node announces \(address)") {
            found = try await announcers(of: address)
            guard found.count == 1 else { throw Failed("\(found)") }
            return true
        }
        return found[0]
    }

    /// Waits until curl on the host gets a response that contains the text.
    func fetch(_ arguments: String..., expecting text: String) async throws {
        try await eventually(within: .seconds(20), "curl \(arguments) gets \(text)") {
            let result = try await Command(
                arguments: ["curl", "--silent", "--show-error", "--fail", "--noproxy", "*"]
                    + ["--max-time", "0.5"] + arguments
            ).run()
            guard result.output.contains(text) else { throw Failed("\(result)") }
            return true
        }
    }
}
