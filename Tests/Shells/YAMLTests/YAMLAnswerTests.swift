import JSON
import Testing
import YAML

/// What is written as YAML is read by libyaml as what it was.
@Suite("YAML answers")
struct YAMLAnswerTests {
    @Test func `a document looks as Kubernetes writes it`() {
        let document: JSON = [
            "kind": "Pod", "apiVersion": "v1",
            "spec": ["containers": [["name": "a", "args": ["on", "1", [2, []]]]], "os": [:]],
        ]
        #expect(
            String(decoding: document.yaml, as: UTF8.self) == """
                apiVersion: v1
                kind: Pod
                spec:
                  containers:
                  - args:
                    - "on"
                    - "1"
                    - - 2
                      - []
                    name: a
                  os: {}

                """)
    }

    @Test(arguments: [
        "", "No", "null", "~", "a:", "a: b", "a:b", "a #b", "- a", "1e3", "0x1", "2026-12-26", "<<",
        "two\nlines\n", "\u{0}\u{7F}\u{85}\u{2028}\u{FFFF}", "é😀\\\"",
        String(repeating: "long", count: 300),
    ])
    func `a text stays what it is, as a name and as a value`(text: String) throws {
        var document: JSON = [:]
        document[text] = [.string(text), true, .null, .number(1.5)]
        #expect(try YAMLBody.json(document.yaml) == document)
    }

    @Test func `what is very deep costs no more for each line`() throws {
        var document = JSON.array(Array(repeating: 1, count: 1_000))
        for _ in 0..<60 { document = ["a": document] }
        #expect(document.yaml.count < 6_000)
        #expect(try YAMLBody.json(document.yaml) == document)
    }
}
