import Foundation
import Testing

/// The scripts' build, with the manifest's rules and three small targets in place of podmesh's.
@Suite final class BuildCacheTests {
    private let home = FileManager.default.temporaryDirectory.appending(path: "podmesh-\(UUID())")

    init() throws {
        let targets = """
            var targets: [Target] = layer(
                "Cores", [library("Low", uses: []), library("Middle", uses: ["Low"])])
            let program: Target = .executableTarget(
                name: "podmesh", dependencies: [dependency("Middle")], swiftSettings: [])
            targets += layer("Tools", [program])
            """
        let manifest = try #require(Repository.file("Package.swift")).text
            .replacing(/(?s)var targets: \[Target\] =.*?\n\]/, with: targets)
            .replacing(/\n *\.package\(.*/, with: "")
        try write(manifest, to: "Package.swift")
        try write("", to: ".ci/lint-exempt")
        try declare(fields: 1)
        // Its own interface stays the same, though its size does not.
        try write(
            "import Low\npublic struct Outer { let inner = Inner(); public let last = 7 }",
            to: "Sources/Cores/Middle/Outer.swift")
        try write(
            "import Middle\nprint(MemoryLayout<Outer>.size)", to: "Sources/Tools/podmesh/main.swift"
        )
    }

    deinit { try? FileManager.default.removeItem(at: home) }

    private func write(_ text: String, to path: String) throws {
        let file = home.appending(path: "checkout/\(path)")
        try FileManager.default.createDirectory(
            at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
        try Data(text.utf8).write(to: file)
    }

    private func declare(fields: Int) throws {
        let members = (1...fields).map { "let field\($0) = 0" }.joined(separator: "; ")
        try write(
            "public struct Inner { \(members); public init() {} }",
            to: "Sources/Cores/Low/Inner.swift")
    }

    /// Runs shell commands in the checkout, where `size FLAVOR` builds the program and runs it.
    private func run(_ commands: String) throws -> String {
        let script = """
            scripts=$0
            . "$scripts/lib/common.sh"; root=$PWD; . "$scripts/lib/build/build.sh"
            size() { flavor=$1; build_program podmesh >&2; ".build/$1/podmesh"; }
            objects() { stat --format %y "$products"/Low.build/*.o; }
            \(commands)
            """
        let (process, output) = (Process(), Pipe())
        process.executableURL = URL(filePath: "/bin/sh")
        process.arguments = [
            "-c", script, Repository.root.appending(path: "docker-compose-free-scripts").path,
        ]
        process.currentDirectoryURL = home.appending(path: "checkout")
        process.environment = ProcessInfo.processInfo.environment
            .filter { !$0.key.hasPrefix("PODMESH_") }
            .merging(["PODMESH_BUILD": home.appending(path: "cache").path]) { $1 }
        process.standardOutput = output
        try process.run()
        let text = String(
            decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        process.waitUntilExit()
        return text.trimmingCharacters(in: .newlines)
    }

    @Test func `a changed declaration reaches its indirect users in either flavor`() throws {
        for (index, flavor) in ["release", "release", "quick", "quick", "release"].enumerated() {
            try declare(fields: index + 1)
            #expect(try run("size \(flavor)") == "\(8 * (index + 2))", "build \(index + 1)")
        }
    }

    @Test func `objects are reused until the manifest changes or a build is interrupted`() throws {
        let first = try run("size release >&2; objects")
        // A new clone has new files with the old content.
        #expect(try run("touch Sources/*/*/*; size release >&2; objects") == first)
        let second = try run("echo >>Package.swift; size release >&2; objects")
        #expect(second != first && !second.isEmpty)
        let damage = """
            touch "$cache/building"; sleep 0.1; truncate --size 0 "$products"/ModuleCache/*/*.pcm
            """
        #expect(try run("\(damage); echo >>Sources/Tools/podmesh/main.swift; size release") == "16")
        #expect(
            try run("echo old >$mirror/.build/recipe; remove_stale_products; ls $mirror/.build")
                == "recipe")
    }
}
