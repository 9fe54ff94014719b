// swift-tools-version: 6.2
import PackageDescription

let settings: [SwiftSetting] = [
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("InternalImportsByDefault"),
]

/// One thread runs a simulated world. To look for overlapping accesses to it while it runs, as
/// debug builds do, would take a twentieth of the time.
let unwatchedAccesses = SwiftSetting.unsafeFlags(
    ["-enforce-exclusivity=unchecked"], .when(configuration: .release))

/// For code that runs once, such as tests and declarations: optimizing it only slows the build.
let unoptimized = SwiftSetting.unsafeFlags(["-Onone"], .when(configuration: .release))

/// Puts Swift's runtime into the program: machines without a toolchain run it, and calls into the
/// runtime are quicker. Modules ask for the shared libraries alone, so what those bring is named.
let selfContained: [LinkerSetting] =
    [.unsafeFlags(["-static-stdlib", "-use-ld=lld"])]
    + [
        "CoreFoundation", "FoundationInternationalization", "_FoundationCShims",
        "_FoundationCollections", "_FoundationICU", "swiftSynchronization",
        "swift_RegexParser", "swift_StringProcessing",
    ].map { .linkedLibrary($0) }

/// Nothing looks up the binary's symbols at run time. Set `PODMESH_SYMBOLS` to keep them for a
/// profiler or debugger.
let stripped: [LinkerSetting] =
    Context.environment["PODMESH_SYMBOLS"] != nil
    ? []
    : ["--strip-all", "--no-export-dynamic"].map {
        .unsafeFlags(["-Xlinker", $0], .when(configuration: .release))
    }

/// The products of other packages that targets may use.
let products: [String: [String]] = [
    "swift-nio": [
        "NIOCore", "NIOPosix", "NIOHTTP1", "NIOWebSocket", "NIOTLS", "NIOConcurrencyHelpers",
        "NIOEmbedded",
    ],
    "swift-nio-http2": ["NIOHTTP2"],
    "swift-nio-ssl": ["NIOSSL"],
    "swift-certificates": ["X509"],
    "swift-crypto": ["Crypto"],
    "swift-log": ["Logging"],
    "swift-protobuf": ["SwiftProtobuf"],
    "grpc-swift-2": ["GRPCCore"],
    "grpc-swift-nio-transport": ["GRPCNIOTransportHTTP2Posix"],
    "grpc-swift-protobuf": ["GRPCProtobuf"],
    "Yams": ["Yams"],
    "TOMLKit": ["TOMLKit"],
    "swift-argument-parser": ["ArgumentParser"],
]

func dependency(_ name: String) -> Target.Dependency {
    let package = products.first { $0.value.contains(name) }?.key
    return package.map { .product(name: name, package: $0) } ?? .target(name: name)
}

/// A library may also import what the targets that it uses import.
func library(
    _ name: String, uses names: [String], exclude: [String] = [], with extra: [SwiftSetting] = []
) -> Target {
    .target(
        name: name, dependencies: names.map(dependency), exclude: exclude,
        swiftSettings: settings + extra)
}

func tests(_ name: String, uses names: [String], exclude: [String] = []) -> Target {
    .testTarget(
        name: "\(name)Tests", dependencies: names.map(dependency), exclude: exclude,
        swiftSettings: settings + [unoptimized], linkerSettings: [.unsafeFlags(["-use-ld=lld"])])
}

/// Puts the targets into `Sources/<name>` and `Tests/<name>`.
func layer(_ name: String, _ targets: [Target]) -> [Target] {
    for target in targets where target.path == nil {
        target.path = "\(target.isTest ? "Tests" : "Sources")/\(name)/\(target.name)"
    }
    return targets
}

// docs/internals/architecture.md describes the targets. Each uses only those above it.

/// They decide, and do no I/O.
let cores: [Target] = [
    .systemLibrary(name: "CSodium"),
    .systemLibrary(name: "CZlib"),
    library("Base", uses: []),
    library("JSON", uses: ["Base"]),
    library("Patterns", uses: []),
    library("APISchema", uses: ["Base", "JSON"]),
    library("APITypes", uses: ["APISchema"], with: [unoptimized]),
    library("Objects", uses: ["APISchema"]),
    library("Expressions", uses: ["Objects", "Patterns"]),
    library("Gossip", uses: ["Base", "CSodium"]),
    library("Raft", uses: ["Base"]),
    library("Wire", uses: ["Raft"]),
    library("Leases", uses: ["Base"]),
    library("Liveness", uses: ["Gossip", "Leases", "Wire"]),
    library("Store", uses: ["Base"]),
    library("StoreViews", uses: ["Objects", "Store"]),
    library("LogCompression", uses: ["CZlib", "Raft", "Store"]),
    library("APIResources", uses: ["APITypes", "Expressions", "Store"]),
    library("APIServer", uses: ["APIResources"]),
    library("Control", uses: ["Objects"]),
    library("AddOns", uses: ["APIResources", "Control"]),
    library("Kubelet", uses: ["Leases", "Objects"]),
    library("ReplicatedStorage", uses: ["StoreViews"], with: [unoptimized]),
    library("BackupPlan", uses: ["ReplicatedStorage"], with: [unoptimized]),
    library("ImagePlan", uses: ["StoreViews"], with: [unoptimized]),
    library("PodLogs", uses: ["Objects", "Patterns"]),
    library("Diagnosis", uses: ["StoreViews"]),
    library("RolloutPlan", uses: ["Diagnosis", "ReplicatedStorage"], with: [unoptimized]),
    library("Alerts", uses: ["BackupPlan", "RolloutPlan"], with: [unoptimized]),
    library("Services", uses: ["Gossip"]),
    library("PodRoutes", uses: ["Objects"]),
    library("Identity", uses: ["Gossip", "Objects", "Store"]),
    library(
        "Daemon",
        uses: [
            "APIServer", "Control", "Identity", "Kubelet", "Liveness", "PodRoutes", "Services",
            "StoreViews",
        ]),

    tests("Base", uses: ["Base"]),
    tests("JSON", uses: ["Base", "JSON"]),
    tests("Patterns", uses: ["Patterns"]),
    tests("Objects", uses: ["Objects"]),
    tests("Expressions", uses: ["Expressions"]),
    tests("Gossip", uses: ["Gossip"]),
    tests("Raft", uses: ["Raft"]),
    tests("Liveness", uses: ["Liveness"]),
    tests("Store", uses: ["Store"]),
    tests("LogCompression", uses: ["LogCompression"]),
    tests("APISchema", uses: ["APIResources"]),
    tests("APIResources", uses: ["APIResources"], exclude: ["Fixtures"]),
    tests("APIServer", uses: ["APIServer"], exclude: ["Fixtures"]),
    tests("Control", uses: ["Control"]),
    tests("Kubelet", uses: ["Kubelet"]),
    tests("ReplicatedStorage", uses: ["ReplicatedStorage"], exclude: ["Fixtures"]),
    tests("BackupPlan", uses: ["BackupPlan"]),
    tests("ImagePlan", uses: ["ImagePlan"]),
    tests("PodLogs", uses: ["PodLogs"]),
    tests("Diagnosis", uses: ["Alerts"]),
    tests("RolloutPlan", uses: ["RolloutPlan"]),
    tests("Services", uses: ["Services"]),
    tests("Daemon", uses: ["AddOns", "Daemon"]),
    tests("FieldName", uses: ["APIResources"]),
]

/// They do the I/O.
let shells: [Target] = [
    .systemLibrary(name: "CMalloc"),
    .target(name: "CDashboardPage", exclude: ["Page"]),
    library("HostSystem", uses: ["Base", "Logging", "NIOConcurrencyHelpers", "NIOPosix"]),
    library("HostFacts", uses: ["HostSystem", "Kubelet"]),
    library("OutboundHTTP", uses: ["NIOCore", "NIOHTTP1", "NIOPosix", "NIOSSL", "Objects"]),
    library("YAML", uses: ["JSON", "Yams"]),
    library("NodeConfiguration", uses: ["HostSystem", "OutboundHTTP", "Raft", "YAML", "Yams"]),
    library("Disk", uses: ["Gossip", "HostSystem", "Raft", "Store"]),
    library(
        "ContainerRuntime",
        uses: [
            "GRPCCore", "GRPCNIOTransportHTTP2Posix", "GRPCProtobuf", "HostFacts", "ImagePlan",
            "OutboundHTTP", "PodLogs", "SwiftProtobuf",
        ], exclude: ["Protocol"]),
    library("PKI", uses: ["APIServer", "Crypto", "Disk", "Identity", "NIOSSL", "X509"]),
    library("NodeMetrics", uses: ["APIServer", "HostFacts", "Raft"]),
    library(
        "HTTP",
        uses: [
            "CZlib", "NIOHTTP2", "NIOTLS", "NIOWebSocket", "NodeMetrics", "OutboundHTTP", "PKI",
        ]),
    library("PeerTransport", uses: ["HTTP", "LogCompression", "Wire"]),
    library("HostNetwork", uses: ["HTTP", "NodeConfiguration", "PodRoutes", "Services"]),
    library("ClusterSetup", uses: ["NodeConfiguration", "PKI", "ReplicatedStorage"]),
    library(
        "Ceph", uses: ["ClusterSetup", "ContainerRuntime", "HostNetwork"], with: [unoptimized]),
    library("Backups", uses: ["BackupPlan", "Ceph", "RolloutPlan"], with: [unoptimized]),
    library("Images", uses: ["Backups"], with: [unoptimized]),
    library("Rollouts", uses: ["Backups"], with: [unoptimized]),
    library("Monitoring", uses: ["Alerts", "Rollouts"], with: [unoptimized]),
    library(
        "DaemonProcess",
        uses: ["AddOns", "CMalloc", "Daemon", "Images", "Monitoring", "PeerTransport", "YAML"]),
    library("ClusterAdmin", uses: ["DaemonProcess"], with: [unoptimized]),
    library("NodeSetup", uses: ["ClusterAdmin", "TOMLKit"], with: [unoptimized]),
    library(
        "UserClient", uses: ["Diagnosis", "HostSystem", "OutboundHTTP", "PodLogs", "YAML"],
        with: [unoptimized]),
    library("Dashboard", uses: ["CDashboardPage", "HTTP", "UserClient"], with: [unoptimized]),

    .target(
        name: "TestSupport", dependencies: [dependency("HostSystem")], path: "Tests/TestSupport",
        swiftSettings: settings + [unoptimized]),
    tests("HostSystem", uses: ["HostSystem", "TestSupport"]),
    tests("HostFacts", uses: ["HostFacts", "TestSupport"]),
    tests("OutboundHTTP", uses: ["OutboundHTTP", "TestSupport"]),
    tests("YAML", uses: ["DaemonProcess", "TestSupport"]),
    tests("NodeConfiguration", uses: ["NodeConfiguration"]),
    tests("Disk", uses: ["ClusterSetup", "TestSupport"]),
    tests("ContainerRuntime", uses: ["ContainerRuntime", "HostNetwork", "TestSupport"]),
    tests("PKI", uses: ["ClusterSetup"]),
    tests("NodeMetrics", uses: ["NodeMetrics"]),
    tests("HTTP", uses: ["DaemonProcess", "NIOEmbedded", "TestSupport"]),
    tests("HostNetwork", uses: ["HostNetwork"]),
    tests("ClusterSetup", uses: ["ClusterSetup", "TestSupport"]),
    tests("Backups", uses: ["Backups", "Daemon", "TestSupport"]),
    tests("DaemonProcess", uses: ["DaemonProcess", "TestSupport"]),
    tests("NodeSetup", uses: ["NodeSetup"]),
    tests("Dashboard", uses: ["Dashboard"]),
]

let tools: [Target] = [
    .target(name: "CEmptyICUData"),
    library(
        "Simulator", uses: ["BackupPlan", "Daemon", "LogCompression"], with: [unwatchedAccesses]),
    library("Bench", uses: ["Backups", "CMalloc", "PeerTransport", "Simulator"]),
    library("Fuzz", uses: ["DaemonProcess", "NIOEmbedded", "Simulator"]),
    .executableTarget(
        name: "podmesh",
        dependencies: ["ArgumentParser", "CEmptyICUData", "Dashboard", "NodeSetup"].map(dependency),
        swiftSettings: settings + [unoptimized], linkerSettings: selfContained + stripped),
    .executableTarget(
        name: "podmesh-tools",
        dependencies: ["ArgumentParser", "Bench", "CEmptyICUData"].map(dependency),
        swiftSettings: settings + [unoptimized], linkerSettings: selfContained + stripped),
    .executableTarget(
        name: "podmesh-fuzz", dependencies: ["ArgumentParser", "Fuzz"].map(dependency),
        swiftSettings: settings),

    tests("Simulator", uses: ["Simulator"]),
    tests("Bench", uses: ["Bench"]),
    tests("Fuzz", uses: ["Fuzz"]),
]

var targets: [Target] = layer("Cores", cores) + layer("Shells", shells) + layer("Tools", tools)
targets += [
    tests("Tidy", uses: []),
    tests("Journey", uses: [], exclude: ["Clients"]),
]

// SwiftPM recompiles a target only when a direct dependency changes, but the layouts of indirect
// ones are compiled in too. So each target depends directly on all that it reaches.
var reachable: [String: Set<String>] = [:]
for target in targets {
    var direct: Set<String> = []
    for case .targetItem(let name, _) in target.dependencies { direct.insert(name) }
    let indirect: Set<String> = Set(direct.flatMap { reachable[$0] ?? [] }).subtracting(direct)
    target.dependencies += indirect.sorted().map(dependency)
    reachable[target.name] = direct.union(indirect)
}

func names(in variable: String) -> Set<String> {
    Set(Context.environment[variable]?.split(separator: " ").map(String.init) ?? [])
}

// The scripts' `--quick`: these targets, and those that use them, are not optimized. Compiling file
// by file would be quicker, but misses a new layout of a type that a file uses without naming it.
let edited: Set<String> = names(in: "PODMESH_UNOPTIMIZED")
for target in targets
where !edited.isDisjoint(with: reachable[target.name, default: []].union([target.name])) {
    target.swiftSettings?.append(unoptimized)
}

// SwiftPM builds all test targets to run one. `PODMESH_TEST_TARGET=RaftTests swift test` builds
// only that one and what it uses. It may name several targets.
let wanted: Set<String> = names(in: "PODMESH_TEST_TARGET")
if !wanted.isEmpty {
    let needed: Set<String> = wanted.union(wanted.flatMap { reachable[$0] ?? [] })
    targets.removeAll { !needed.contains($0.name) }
}

let github: String = "https://github.com/"
let package = Package(
    name: "podmesh",
    products: targets.filter { $0.type == .executable }
        .map { .executable(name: $0.name, targets: [$0.name]) },
    dependencies: [
        .package(url: github + "apple/swift-nio.git", exact: "2.101.2"),
        .package(url: github + "apple/swift-nio-http2.git", exact: "1.46.0"),
        .package(url: github + "apple/swift-nio-ssl.git", exact: "2.37.6"),
        .package(url: github + "apple/swift-certificates.git", exact: "1.21.1"),
        .package(url: github + "apple/swift-crypto.git", exact: "4.5.2"),
        .package(url: github + "apple/swift-argument-parser.git", exact: "1.8.2"),
        .package(url: github + "apple/swift-log.git", exact: "1.16.2"),
        .package(url: github + "apple/swift-protobuf.git", exact: "1.39.0"),
        .package(url: github + "grpc/grpc-swift-2.git", exact: "2.4.3"),
        .package(url: github + "grpc/grpc-swift-nio-transport.git", exact: "2.9.2"),
        .package(url: github + "grpc/grpc-swift-protobuf.git", exact: "2.4.1"),
        .package(url: github + "jpsim/Yams.git", exact: "6.2.2"),
        .package(url: github + "LebJe/TOMLKit.git", exact: "0.6.0"),
        // Indirect, and named only so that one commit always builds the same binary.
        .package(url: github + "apple/swift-algorithms.git", exact: "1.2.1"),
        .package(url: github + "apple/swift-asn1.git", exact: "1.7.4"),
        .package(url: github + "apple/swift-async-algorithms.git", exact: "1.1.4"),
        .package(url: github + "apple/swift-atomics.git", exact: "1.3.0"),
        .package(url: github + "apple/swift-collections.git", exact: "1.6.0"),
        .package(url: github + "apple/swift-http-structured-headers.git", exact: "1.7.0"),
        .package(url: github + "apple/swift-http-types.git", exact: "1.8.0"),
        .package(url: github + "apple/swift-nio-extras.git", exact: "1.35.2"),
        .package(url: github + "apple/swift-nio-transport-services.git", exact: "1.28.0"),
        .package(url: github + "apple/swift-numerics.git", exact: "1.1.1"),
        .package(url: github + "swift-server/swift-service-lifecycle.git", exact: "2.13.0"),
        .package(url: github + "apple/swift-system.git", exact: "1.8.1"),
    ],
    targets: targets,
    swiftLanguageModes: [.v6])
