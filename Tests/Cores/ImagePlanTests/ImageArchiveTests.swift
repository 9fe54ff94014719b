import Base
import ImagePlan
import JSON
import Objects
import Testing

/// The rarer shapes of archives. The end-to-end tests push those of the real tools.
@Suite struct ImageArchiveTests {
    private struct Files: ImageArchive.Files {
        var contents: [String: [UInt8]] = [:]

        func document(_ path: String) -> [UInt8]? { contents[path] }
        func size(_ path: String) -> Int64? { contents[path].map { Int64($0.count) } }
        func uncompressed(_ path: String) -> String { path }
    }

    private var files = Files()

    private mutating func add(_ json: JSON) -> JSON {
        let hash = SHA2.digest256(json.bytes).hexadecimal
        files.contents["blobs/sha256/\(hash)"] = json.bytes
        return ["digest": .string("sha256:\(hash)"), "size": .integer(Int64(json.bytes.count))]
    }

    private mutating func image(_ architecture: String, os: String = "linux", name: String? = nil)
        -> JSON
    {
        let layer = add(.string("layer of \(architecture)\(name ?? "")"))
        let configuration = add([
            "architecture": .string(architecture), "os": .string(os),
            "rootfs": ["diff_ids": [layer["digest"] ?? .null]],
        ])
        var entry = add(["config": configuration, "layers": [layer]])
        if let name { entry["annotations"] = ["io.containerd.image.name": .string(name)] }
        return entry
    }

    private mutating func removeLayer(of architecture: String) {
        files.contents = files.contents.filter {
            $0.value != JSON.string("layer of \(architecture)").bytes
        }
    }

    private mutating func read(_ entries: [JSON], stored: [String: Int64] = [:]) throws
        -> ImageArchive
    {
        files.contents["index.json"] = (["manifests": .array(entries)] as JSON).bytes
        return try ImageArchive(files, name: "shop:latest", stored: stored)
    }

    private mutating func failure(_ entries: [JSON]) -> String {
        do {
            _ = try read(entries).unsupported(among: ["amd64"])
            return "accepted"
        } catch {
            return "\(error)"
        }
    }

    @Test mutating func `attestations and platforms without their layers are left out`() throws {
        let absent: JSON = [
            "digest": .string("sha256:" + String(repeating: "0", count: 64)), "size": 9,
        ]
        let entries = [
            image("amd64"), image("arm64"), image("s390x"), image("x", os: "unknown"), absent,
        ]
        removeLayer(of: "s390x")
        let index = add(["manifests": .array(entries)])
        let archive = try read([index])
        #expect(archive.variants.map(\.platform) == ["linux/amd64", "linux/arm64"])
        #expect(
            try archive.blobs.count == 7 && archive.unsupported(among: ["amd64", "arm64"]) == [])
        guard case .bytes(let bytes) = archive.sources[archive.digest] else {
            throw ImageError("no index")
        }
        let listed = try JSON(parsing: bytes)["manifests"]?.array ?? []
        #expect(listed.map { $0["platform"]?["architecture"]?.string } == ["amd64", "arm64"])
    }

    @Test mutating func `the name chooses among several images`() throws {
        let entries = ["docker.io/library/db:1", "localhost/shop:latest", "web:1"].map {
            image("amd64", name: $0)
        }
        #expect(try read(entries).digest == entries[1]["digest"]?.string)
        #expect(try read([entries[0]]).digest == entries[0]["digest"]?.string)
        #expect(failure([entries[0], entries[2]]).contains("none is named shop:latest"))
    }

    @Test mutating func `a layer may be missing only if the server has it`() throws {
        let entry = image("amd64")
        let layer = try #require(try read([entry]).blobs.last)
        removeLayer(of: "amd64")
        #expect(failure([entry]).contains("\(layer.digest) is missing"))
        #expect(
            try read([entry], stored: [layer.digest: layer.size]).sources[layer.digest] == .stored)
    }

    @Test mutating func `what no node could run is rejected with its cause`() throws {
        let (arm, windows) = (image("arm64"), image("amd64", os: "windows"))
        #expect(failure([]).contains("docker export"))
        #expect(failure([arm]).contains("--platform linux/amd64"))
        #expect(try read([arm]).unsupported(among: ["amd64", "arm64"]) == ["amd64"])
        #expect(failure([windows]).contains("windows/amd64"))
        files.contents = files.contents.mapValues { $0 + [0x20] }
        #expect(failure([arm]).contains("does not match its digest"))
    }
}
