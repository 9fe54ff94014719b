import Base
import Foundation
import HostSystem
import JSON
import Objects

/// Real daemons on one host, each with a ``PretendRuntime`` and namespaces of its own. The API is
/// reached through their administration sockets, so clients add nothing to the network's traffic.
final class MockCluster {
    let network: BenchNetwork
    private let directory: String
    private var processes: [ChildProcess] = []
    private var runtimes: [PretendRuntimeServer] = []
    private var token: String = ""

    /// A daemon keeps state in these directories. As the first process of its PID namespace, it
    /// takes its fencing guard along when it is killed.
    private static let isolation: [String] = [
        "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c",
        #"mount -t tmpfs none /run && mount -t tmpfs none /var/lib && exec "$@""#, "sh",
    ]

    /// Starts no node yet.
    init(nodesMax: Int, in parent: String) throws {
        directory = try Cleanup.temporaryFolder("nodes", in: parent)
        network = try BenchNetwork(count: nodesMax, prefix: "podmesh-bench-\(getpid())")
    }

    var nodeCount: Int { processes.count }

    func remove() async throws {
        for process in processes { process.stop() }
        for runtime in runtimes { try await runtime.close() }
        network.remove()
        try FileTree.remove(directory)
    }

    /// Returns when all nodes are Ready.
    func grow(to count: Int) async throws {
        while nodeCount < count {
            try await startNode()
            try await wait(for: "node \(nodeCount - 1) to be Ready") {
                try list(Node.self).count(where: \.isReady) == nodeCount
            }
        }
    }

    /// Further nodes join as workers.
    func admitWorkers() throws {
        let arguments: [String] = [
            "token", "create", "--worker", "--config", "\(directory)/0/config.yaml",
        ]
        let command: String = try ChildProcess.run(ChildProcess.podmesh, arguments)
        token = String(command.split(whereSeparator: \.isWhitespace).last ?? "")
    }

    private func startNode() async throws {
        let number: Int = nodeCount
        let own: String = "\(directory)/\(number)"
        try FileManager.default.createDirectory(atPath: own, withIntermediateDirectories: true)
        try configuration(number).write(
            toFile: "\(own)/config.yaml", atomically: true, encoding: .utf8)
        // Its first 250 addresses are in the node's Pod CIDR, as a worker's must be.
        runtimes.append(
            try await PretendRuntimeServer(at: "\(own)/runtime.sock", firstNumber: number * 250))
        let program: String = ChildProcess.podmesh
        func command(_ arguments: [String]) -> (program: String, arguments: [String]) {
            network.command(
                number, "unshare",
                Self.isolation + [program] + arguments + ["--config", "\(own)/config.yaml"])
        }
        let setUp = command(
            number == 0
                ? ["init", "--kubeconfig", "\(own)/kubeconfig"]
                : ["join", "--server", BenchNetwork.address(0), "--token", token])
        let output: String = try ChildProcess.run(setUp.program, setUp.arguments)
        if number == 0 {
            token = String(output.splitBytes(separator: "\n").last { $0.containsBytes("@") } ?? "")
        }
        let run = command(["run"])
        processes.append(try ChildProcess(run.program, run.arguments, log: "\(own)/console.log"))
    }

    private func configuration(_ number: Int) -> String {
        """
        name: node-\(number)
        address: \(BenchNetwork.address(number))
        dataDirectory: \(directory)/\(number)/data
        containerRuntime:
            endpoint: \(directory)/\(number)/runtime.sock
        network:
            cniConfigurationDirectory: /run/cni
        kubelet:
            podDirectory: \(directory)/\(number)/pods
            logDirectory: \(directory)/\(number)/logs
            acceptPresentImages: true

        """
    }

    func cutPower(of number: Int) throws {
        try network.unplug(number)
        processes[number].stop()
    }

    // MARK: The API

    func socket(of number: Int) -> String { "\(directory)/\(number)/data/podmesh.sock" }

    func connect(to number: Int = 0) throws -> PlainConnection {
        try PlainConnection(socket: socket(of: number))
    }

    /// From the first node's own Store, without a message to another node.
    func list<Object: KubernetesObject>(_ type: Object.Type, where fields: String = "") throws
        -> [Object]
    {
        let body: [UInt8] = try connect().request(
            "GET", Object.resource.path() + "?resourceVersion=0&fieldSelector=\(fields)")
        return (try JSON(parsing: body)["items"]?.array ?? []).map(Object.init)
    }

    /// Errors count as not yet, as a daemon that starts rejects connections.
    func wait(
        for what: String, seconds: Double = 120, until isDone: () throws -> Bool
    ) async throws {
        let watch: Stopwatch = Stopwatch()
        while (try? isDone()) != true {
            guard watch.elapsedSeconds < seconds else {
                let last: String = logLines(of: nodeCount - 1).suffix(10).joined(separator: "\n")
                throw BenchError(
                    "waited \(Int(seconds)) s for \(what); the last node logs\n\(last)")
            }
            try await Task.sleep(for: .milliseconds(200))
        }
    }

    // MARK: Observations

    /// How many lines of all nodes' logs have this text.
    func countInLogs(_ text: String) -> Int {
        processes.indices.flatMap(logLines).count { $0.contains(text) }
    }

    private func logLines(of number: Int) -> [Substring] {
        let path: String = "\(directory)/\(number)/console.log"
        return ((try? String(contentsOfFile: path, encoding: .utf8)) ?? "").splitBytes(
            separator: "\n")
    }

    /// A series without labels from the node's `/metrics`.
    func metric(_ name: String, of number: Int) throws -> Double {
        let page: [UInt8] = try connect(to: number).request("GET", "/metrics")
        let line: Substring? = String(decoding: page, as: UTF8.self).splitBytes(separator: "\n")
            .first { $0.hasBytePrefix("\(name) ") }
        guard let value = line.flatMap({ Double($0.dropFirst(name.count + 1)) }) else {
            throw BenchError("node \(number) has no metric \(name)")
        }
        return value
    }

    /// Of the node's data, Pod files and container logs.
    func diskBytes(of number: Int) throws -> Double {
        let paths: [String] = ["data", "pods", "logs"].map { "\(directory)/\(number)/\($0)" }
        // Files vanish while it counts, of which it complains.
        let text: String = try ChildProcess.run(
            "/bin/sh", ["-c", #"du -scB1 "$@" 2>/dev/null | tail -n 1"#, "sh"] + paths)
        guard let bytes = Double(text.prefix(while: \.isNumber)) else {
            throw BenchError("du printed \(text)")
        }
        return bytes
    }
}

extension Resource {
    /// The collection in that namespace, or in all.
    func path(in namespace: String? = nil) -> String {
        let scope: String = namespace.map { "/namespaces/\($0)" } ?? ""
        return "\(group.isEmpty ? "/api" : "/apis")/\(apiVersion)\(scope)/\(plural)"
    }
}

extension PlainConnection {
    /// Returns the body of a successful response, and throws any other.
    @discardableResult
    func request(_ method: String, _ path: String, _ body: JSON? = nil) throws -> [UInt8] {
        let type: String = method == "PATCH" ? "application/merge-patch+json" : "application/json"
        try send(method, path, body: body?.bytes ?? [], contentType: type)
        let (code, response): (Int, [UInt8]) = try answer()
        guard (200..<300).contains(code) else {
            throw BenchError("\(method) \(path): \(String(decoding: response, as: UTF8.self))")
        }
        return response
    }
}
