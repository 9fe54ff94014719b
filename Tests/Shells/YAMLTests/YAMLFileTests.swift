import DaemonProcess
import HostSystem
import JSON
import NodeConfiguration
import TestSupport
import Testing
import YAML

/// Files as people save them, through every reader.
@Suite struct YAMLFileTests {
    enum Form: CaseIterable {
        case plain, bom, crlf, cr, utf16LittleEndian, utf16BigEndian, latin1Comment

        func bytes(_ text: String) -> [UInt8] {
            let crlf = text.replacing("\n", with: "\r\n")
            let units = ("\u{FEFF}" + crlf).utf16.map { [UInt8($0 >> 8), UInt8($0 & 0xFF)] }
            return switch self {
            case .plain: Array(text.utf8)
            case .bom: Array(("\u{FEFF}" + text).utf8)
            case .crlf: Array(crlf.utf8)
            case .cr: Array(text.replacing("\n", with: "\r").utf8)
            case .utf16LittleEndian: units.flatMap { $0.reversed() }
            case .utf16BigEndian: units.flatMap { $0 }
            case .latin1Comment: Array("\(text)\n# caf".utf8) + [0xE9]
            }
        }
    }

    private func objects(_ text: String, _ form: Form = .plain) throws -> [JSON] {
        try ManifestReader.manifests(in: form.bytes(text)).map(\.object)
    }

    @Test(
        "documents are separated as kubectl separates them",
        arguments: Form.allCases,
        [
            "---", "---\t", "--- ", "--- # b: c", "---\t# b", "---# b", "--- title", "...\n---",
            "...",
            "---\n---\n# nothing\n---\nnull\n---", "---\n\u{FEFF}", "\u{FEFF}---",
            "...\n%YAML 1.1\n---",
        ])
    func separators(form: Form, separator: String) throws {
        let text = "---\na: |\n  é\n  ---\n\(separator)\nb: 2\n\(separator)\n"
        #expect(try objects(text, form) == [["a": "é\n---\n"], ["b": 2]])
    }

    @Test(
        "JSON and lists are read",
        arguments: [
            (
                "{\n\t\"a\": \"}{\\\"\"\n}\n{\"b\": {}} {\"c\": 1}",
                #"[{"a":"}{\""},{"b":{}},{"c":1}]"#
            ),
            (#"{"a": "\ud83d\ude00"}"#, #"[{"a":"😀"}]"#),
            ("--- {a: 1}\n--- {a: 2}", #"[{"a":1},{"a":2}]"#),
            ("kind: List\nitems: [{kind: A}, {kind: B}]", #"[{"kind":"A"},{"kind":"B"}]"#),
            ("kind: List\nitems:", "[]"),
            (
                "{apiVersion: v1, kind: PodList, items: [{}]}",
                #"[{"apiVersion":"v1","kind":"Pod"}]"#
            ),
        ])
    func json(text: String, expected: String) throws {
        #expect(try JSON.array(objects(text)) == JSON(parsing: expected))
    }

    @Test(
        "an error names the line of the file and quotes no value",
        arguments: [Form.plain, .crlf, .utf16LittleEndian],
        [
            ("a: secret: c", "f:5:10: mapping values are not allowed in this context"),
            ("a: *x\nb: &y secret", "f:5: unknown anchor 'x'"),
            ("a: secret\u{1}", "f:5: control characters are not allowed"),
            ("{<<: {a: secret}, <<: {}}", "f:5:2: << is given more than once"),
        ])
    func errors(form: Form, bad: (text: String, message: String)) throws {
        let error = try #require(throws: YAMLBody.Malformed.self) {
            try objects("a: 1\n---\n# comment\n\n\(bad.text)\n", form)
        }
        #expect(error.description(in: "f") == bad.message)
    }

    @Test(arguments: Form.allCases)
    func `readers of one document take every form and skip empty documents`(form: Form) throws {
        func saved(_ text: String) -> [UInt8] {
            form.bytes("# top\n---\t\n---\n\(text)\n...\n---\n")
        }
        #expect(try YAMLBody.jsonText(saved("a: é")).bytes == Array(#"{"a":"é"}"#.utf8))
        let folder = try DiskFolder()
        let path = "\(folder.path)/f"
        try folder.write(saved("name: a\naddress: 192.0.2.1"), to: "f")
        #expect(try MachineConfiguration(contentsOf: path).address == "192.0.2.1")
        try folder.write(saved("name: a\naddress: here"), to: "f")
        #expect(
            #expect(throws: ConfigurationError.self) { try MachineConfiguration(contentsOf: path) }?
                .line == 5)
        let policy = "apiVersion: audit.k8s.io/v1\nkind: Policy\nrules:\n- level: None\n"
        try folder.write(saved(policy), to: "f")
        _ = try Auditor.policy(in: path)
        for bad in ["- level: Much", "  user: [a]", "- {}", "  a: b: c"] {
            try folder.write(saved(policy + bad), to: "f")
            let error = try #require(throws: ShellError.self) { try Auditor.policy(in: path) }
            #expect(error.description.contains("\(path):8:"))
        }
    }

    @Test(arguments: [Array("a: 1\n---\nb: 2".utf8), Array("\n\na: caf".utf8) + [0xE9]])
    func `a reader of one document drops or changes nothing in silence`(bytes: [UInt8]) throws {
        let error = try #require(throws: YAMLBody.Malformed.self) { try YAMLBody.jsonText(bytes) }
        #expect(error.description.hasPrefix("error converting YAML to JSON: yaml: line 3: "))
    }
}
