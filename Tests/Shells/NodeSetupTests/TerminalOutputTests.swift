import ClusterAdmin
import HostSystem
import JSON
import NodeSetup
import Testing

/// A worker chooses its version annotation, and the messages that commands quote.
@Suite struct TerminalOutputTests {
    private let text = "0.17.é\u{1B}[2J\u{9B}2J\u{202E}"
    private let shown = #"0.17.é\u001b[2J\u009b2J\u202e"#

    @Test func `a table has no control characters, and no forged row`() {
        let table = MembersTable([["version": .string("\(text)\nrow")]], isWide: false)
        #expect(table.text.hasSuffix(shown + #"\u000arow"#))
    }

    @Test func `JSON has none either, and keeps its meaning`() throws {
        let json: JSON = ["version": .string(text)]
        let printed = ClusterAdministration.indented(json)
        #expect(printed.contains(shown))
        #expect(try JSON(parsing: Array(printed.utf8)) == json)
    }

    @Test func `doctor prints none`() {
        let report = DoctorReport(checks: [("peers", [HostProblem(text, fix: text)])])
        #expect(report.text == "error    peers: \(shown)\n         fix: \(shown)")
        #expect(report.json.contains(shown))
    }
}
