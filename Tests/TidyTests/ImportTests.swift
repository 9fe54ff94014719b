import Foundation
import Testing

/// What each target may import. A target only uses those above it.
@Suite struct ImportTests {
    private static let objects = ["Base", "JSON", "APISchema", "APITypes", "Objects"]
    private static let api = objects + ["Patterns", "Expressions", "Store", "Synchronization"]
    private static let cores =
        objects + [
            "Patterns", "Expressions", "Gossip", "Raft", "Store", "APIResources", "APIServer",
            "Control", "AddOns", "Kubelet", "Services", "ReplicatedStorage", "LogCompression",
            "BackupPlan", "StoreViews", "PodRoutes", "Identity", "Wire", "Leases", "Liveness",
            "ImagePlan", "PodLogs", "Diagnosis", "RolloutPlan", "Alerts",
        ]

    private static let shells = [
        "HostSystem", "HostFacts", "OutboundHTTP", "YAML", "NodeConfiguration", "Disk",
        "ContainerRuntime", "PKI", "NodeMetrics", "HTTP", "PeerTransport", "HostNetwork",
        "ClusterSetup", "Ceph", "Backups", "Images", "Rollouts", "Monitoring", "DaemonProcess",
        "ClusterAdmin", "NodeSetup", "UserClient", "Dashboard",
    ]

    private static let libraries = [
        "CoreFoundation",
        "Foundation", "FoundationEssentials", "Glibc", "Dispatch", "Synchronization", "NIOCore",
        "NIOPosix", "NIOHTTP1", "NIOHTTP2", "NIOWebSocket", "NIOTLS", "NIOSSL",
        "NIOConcurrencyHelpers", "X509", "SwiftASN1", "Crypto", "Logging", "SwiftProtobuf",
        "GRPCCore", "GRPCNIOTransportHTTP2Posix", "GRPCProtobuf", "Yams", "CZlib", "CMalloc",
        "TOMLKit",
        "CDashboardPage",
    ]

    private static let allowed: [String: [String]] = allowedInCores.merging(
        shells.enumerated().map { ($1, cores(usedBy: $1) + libraries + shells[..<$0]) }
            + allowedInPrograms
    ) { $1 }

    /// An edit in the daemon or its controllers rebuilds only the shells that run them.
    private static func cores(usedBy shell: String) -> [String] {
        ["DaemonProcess", "ClusterAdmin", "NodeSetup"].contains(shell)
            ? cores + ["Daemon"] : cores.filter { !["Control", "AddOns"].contains($0) }
    }

    private static let allowedInCores: [String: [String]] = [
        "Base": [],
        "JSON": ["Base"],
        "Patterns": [],
        "APISchema": ["Base", "JSON"],
        "APITypes": ["Base", "JSON", "APISchema"],
        // A Mutex keeps the resources, of which each is made once.
        "Objects": objects + ["Synchronization"],
        "Expressions": objects + ["Patterns"],
        "Gossip": ["Base", "CSodium"],
        "Raft": ["Base"],
        "Store": ["Base"],
        "LogCompression": ["Base", "CZlib", "Raft", "Store"],
        "APIResources": api,
        "APIServer": api + ["APIResources"],
        "Control": objects,
        "AddOns": objects + ["Store", "APIResources", "Control"],
        "Kubelet": objects + ["Leases"],
        "StoreViews": objects + ["Store"],
        "ReplicatedStorage": objects + ["Store", "StoreViews"],
        "BackupPlan": objects + ["Store", "StoreViews", "ReplicatedStorage"],
        "ImagePlan": objects + ["Store", "StoreViews"],
        "PodLogs": objects + ["Patterns"],
        "Diagnosis": objects + ["Store", "StoreViews"],
        "RolloutPlan": objects + ["Store", "StoreViews", "ReplicatedStorage", "Diagnosis"],
        "Alerts": objects + [
            "Store", "StoreViews", "ReplicatedStorage", "BackupPlan", "Diagnosis", "RolloutPlan",
        ],
        "Services": ["Base", "Gossip"],
        "PodRoutes": objects,
        "Identity": objects + ["Gossip", "Store"],
        "Wire": ["Base", "Raft"],
        "Leases": ["Base"],
        // Nothing here may read a document: see decision 63.
        "Liveness": ["Base", "Gossip", "Raft", "Wire", "Leases"],
        "Daemon": cores,
        "Simulator": cores + ["Daemon"],
    ]

    private static let node = cores + ["Daemon", "Simulator"] + shells
    private static let allowedInPrograms: [(String, [String])] = [
        (
            "Bench",
            node + [
                "Foundation", "Glibc", "Dispatch", "Synchronization", "NIOCore", "NIOPosix",
                "NIOHTTP1", "NIOHTTP2", "NIOSSL", "NIOTLS", "NIOConcurrencyHelpers", "CMalloc",
            ]
        ),
        (
            "Fuzz",
            node + [
                "Glibc", "Synchronization", "NIOCore", "NIOEmbedded", "NIOHTTP1", "NIOWebSocket",
                "Foundation", "SwiftProtobuf",
            ]
        ),
        ("podmesh-fuzz", ["Base", "Fuzz", "Foundation", "ArgumentParser"]),
        (
            "podmesh",
            shells + [
                "Base", "JSON", "Daemon", "Identity", "Foundation", "ArgumentParser",
                "ReplicatedStorage", "BackupPlan", "Objects", "Alerts", "Diagnosis", "PodLogs",
                "RolloutPlan",
            ]
        ),
        (
            "podmesh-tools",
            [
                "Base", "JSON", "HostSystem", "YAML", "Simulator", "Bench", "Foundation",
                "ArgumentParser",
            ]
        ),
    ]

    @Test func `every room imports only what stands above it`() throws {
        let anywhere = try NSRegularExpression(pattern: #"\bimport\b"#)
        for (file, code) in Repository.code {
            guard let allowed = Self.allowed[file.room] else {
                Issue.record("\(file.path): the room \(file.room) is not in the table")
                continue
            }
            let lines = file.lines
            for number in code.lines(matching: anywhere) {
                guard let module = Self.module(importedBy: lines[number - 1]) else { continue }
                #expect(
                    allowed.contains(module),
                    "\(file.path):\(number): \(file.room) must not import \(module)")
            }
        }
    }

    @Test func `only the sealing of datagrams speaks to libsodium`() {
        for file in Repository.sources where file.text.contains("import CSodium") {
            #expect(file.path.hasPrefix("Sources/Cores/Gossip/Sealing/"), "\(file.path)")
        }
    }

    @Test func `the package declares no more than the table`() throws {
        let package = try #require(Repository.file("Package.swift"))
        let rooms = package.text.matches(of: /library\(\s*"(\w+)",\s*uses: \[([^\]]*)\]/)
        #expect(rooms.count == Self.allowed.count - 3, "all rooms but the executables")
        for room in rooms {
            let name = String(room.1)
            let declared = room.2.matches(of: /"(\w+)"/).map { String($0.1) }
            for module in declared {
                #expect(
                    Self.allowed[name]?.contains(module) == true,
                    "Package.swift: \(name) must not use \(module)")
            }
        }
    }

    /// SwiftPM lets a target import any module that happens to be built before it.
    @Test func `a target imports only targets that it depends on`() throws {
        let package = try #require(Repository.file("Package.swift"))
        var reached: [String: Set<String>] = [:]
        for target in package.text.matches(of: /library\(\s*"(\w+)",\s*uses: \[([^\]]*)\]/) {
            let direct = target.2.matches(of: /"(\w+)"/).map { String($0.1) }
            reached[String(target.1)] = Set(direct + direct.flatMap { reached[$0] ?? [] })
        }
        for file in Repository.sources {
            guard let known = reached[file.room] else { continue }
            let modules = file.lines.prefix(40).compactMap(Self.module)
            for module in modules where reached[module] != nil {
                #expect(known.contains(module), "\(file.path): \(module)")
            }
        }
    }

    @Test(
        "an import is found whatever stands before it",
        arguments: [
            ("import Base", "Base"), ("package import Base", "Base"),
            ("@preconcurrency import NIOCore", "NIOCore"),
            ("import struct Foundation.Date", "Foundation"),
            ("    import Base", "Base"), ("let important = 1", nil), ("important()", nil),
        ] as [(String, String?)])
    func importLines(_ line: String, _ module: String?) {
        #expect(Self.module(importedBy: line[...]) == module)
    }

    private static func module(importedBy line: Substring) -> String? {
        let kinds = ["struct", "class", "enum", "protocol", "func", "typealias", "let", "var"]
        let words = line.split(separator: " ")
        guard let position = words.firstIndex(of: "import"),
            words[..<position].allSatisfy({
                $0.hasPrefix("@") || ["package", "internal", "private", "public"].contains($0)
            })
        else { return nil }
        let path = words[(position + 1)...].first { !kinds.contains(String($0)) }
        return path?.split(separator: ".").first.map(String.init)
    }
}
