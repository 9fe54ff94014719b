import AddOns
import DaemonProcess
import Glibc
import TestSupport
import Testing

@Suite struct AddOnDirectoryTests {
    private static let map = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\n"
    private let folder: DiskFolder
    private var directory: AddOnDirectory

    init() throws {
        folder = try DiskFolder()
        directory = AddOnDirectory(path: folder.path)
    }

    private func write(_ text: String, to name: String = "a.yaml") throws {
        try folder.write(Array(text.utf8), to: name)
    }

    /// `read`, `unread`, or why a file is rejected.
    private mutating func scan(times: Int = 2) throws -> [String: String] {
        for _ in 0..<times { try directory.scan() }
        return directory.files.mapValues { [path = folder.path] file in
            switch file {
            case .read: "read"
            case .unread: "unread"
            case .rejected(let problem): problem.replacing(path, with: "")
            }
        }
    }

    @Test mutating func `a change or a deletion counts once two scans agree`() throws {
        try write(Self.map)
        #expect(try scan(times: 1) == ["a.yaml": "unread"])
        #expect(try scan(times: 1) == ["a.yaml": "read"])
        let whole = directory.files
        for text in ["# half", Self.map + "data: {"] {
            try write(text)
            _ = try scan(times: 1)
            #expect(directory.files == whole)
        }
        unlink("\(folder.path)/a.yaml")
        #expect(try scan(times: 1) == ["a.yaml": "read"])
        #expect(try scan(times: 1) == [:])
    }

    @Test mutating func `only manifests are read, however they were saved`() throws {
        for name in [".#a.yaml", "#a.yaml#", "a.yaml~", ".a.yaml.swp", "a.yaml.bak", "README"] {
            try write(Self.map, to: name)
        }
        try write("\u{FEFF}" + Self.map.replacing("\n", with: "\r\n"), to: "a.YML")
        try write(Self.map + "---\n" + Self.map, to: "b.yaml")
        try write(
            #"{"apiVersion":"v1","kind":"SecretList","items":[{"metadata":{"name":"a"}}]}"#,
            to: "c.json")
        try write("# nothing\n", to: "d.yaml")
        #expect(
            try scan() == ["a.YML": "read", "b.yaml": "read", "c.json": "read", "d.yaml": "read"])
        #expect(directory.skipped.map { $0.contains("README") } == [true])
    }

    @Test(arguments: [
        ("", ": is empty; to delete all of its objects, leave a comment in it"),
        (map + "---\na: b: c", ":6:5: mapping values are not allowed in this context"),
        (map + "---\nkind: Pod", ":6: apiVersion must be a string"),
        ("just words", ":1: apiVersion must be a string"),
        (map + "  annotations: [a]", ":1: metadata.annotations must be a mapping"),
        (map + "  namespace: a/b", ":1: a name must not contain a slash or a line break"),
        (map + "stringData:\n  password: *se&cret", ":6: unknown anchor; quote the value"),
    ])
    mutating func `a bad file is rejected with its line`(text: String, problem: String) throws {
        try write(text)
        #expect(try scan() == ["a.yaml": "/a.yaml" + problem])
    }

    @Test mutating func `files beyond a limit are rejected`() throws {
        try write(String(repeating: Self.map + "---\n", count: 1_001), to: "0.yaml")
        try write("", to: "1.yaml")
        truncate("\(folder.path)/1.yaml", AddOnLimits.fileBytesMax + 1)
        mkfifo("\(folder.path)/2.yaml", 0o600)
        for number in 3...AddOnLimits.filesMax { try write("#", to: "a\(1_000 + number).yaml") }
        #expect(
            try scan().values.filter { $0 != "read" }.sorted() == [
                "/0.yaml: has more than 1000 objects; split it",
                "/1.yaml: is larger than 8 MiB; split it", "/2.yaml: is not a regular file",
                "/a1128.yaml: the directory has more than 128 manifests",
            ])
    }
}
