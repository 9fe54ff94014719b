import Foundation

extension Cluster {
    func path(_ path: String, on node: String) -> String { "\(state)/machines/\(node)/disk\(path)" }

    @discardableResult
    func waitForDoctor(on node: String, saying text: String) async throws -> String {
        var report = ""
        try await eventually(within: .seconds(100), "doctor on \(node) says \(text)") {
            let result = try await inside(node, "podmesh", "doctor")
            guard result.output.contains(text) else { throw Failed("\(result)") }
            report = result.output
            return true
        }
        return report
    }

    /// Waits until the shell commands succeed on the host.
    @discardableResult
    func waitUntil(within limit: Duration = .seconds(90), _ script: String) async throws -> Duration
    {
        try await eventually(within: limit, script) { try await onHost(script).succeeded }
    }

    /// Runs shell commands on a machine between two runs of its daemon.
    func whileDaemonIsKilled(on node: String, _ script: String) async throws {
        try await shell(
            node,
            """
            rm /etc/podmesh/member
            pkill -KILL --full '^podmesh run'
            flock /var/lib/podmesh/lock true
            \(script)
            touch /etc/podmesh/member
            """)
    }

    /// The indented lines or the YAML block of a guide that contain the text.
    func example(in guide: String, containing text: String) throws -> String {
        // The recovery guide continues the backup guide.
        let pages = try ([guide] + (guide == "backup" ? ["recovery"] : [])).map {
            try String(contentsOfFile: "\(root)/docs/guides/\($0).md", encoding: .utf8)
        }
        let block = pages.joined(separator: "\n").components(separatedBy: "\n\n").first {
            ($0.hasPrefix("    ") || $0.hasPrefix("```")) && $0.contains(text)
        }
        guard let block else { throw Failed("\(guide).md has no example with \(text)") }
        return block.replacing(/```(yaml)?/, with: "")
    }
}
