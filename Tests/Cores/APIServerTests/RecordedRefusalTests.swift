import APIServer
import Foundation
import JSON
import Testing

/// What a real kube-apiserver has said of bad values, one for each of its rules. The script
/// `compare` writes `Fixtures/refusals.jsonl`: an object, and behind it changes of that object.
@Suite struct RecordedRefusalTests {
    private static let file = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
        .appendingPathComponent("Fixtures/refusals.jsonl")

    @Test func `bad values are refused in the words of Kubernetes`() throws {
        let lines = try Data(contentsOf: Self.file).split(separator: UInt8(ascii: "\n"))
            .map { try JSON(parsing: Array($0)) }
        #expect(lines.count > 400)
        var subject: Subject?
        for line in lines {
            guard line["object"] == nil else {
                subject = try Subject(line)
                continue
            }
            let faults = try subject?.faults(of: line)
            #expect(faults == line["faults"]?.array?.compactMap(\.string), "\(line)")
        }
    }

    private struct Subject {
        private var harness: VerbsHarness
        private let collection: String
        private let object: JSON

        init(_ line: JSON) throws {
            collection = try #require(line["collection"]?.string)
            object = try #require(line["object"])
            harness = try VerbsHarness()
            let namespaces = "/api/v1/namespaces"
            try harness.expect(.post, namespaces, ["metadata": ["name": "compared"]], code: 201)
            try harness.expect(
                .post, "\(namespaces)/compared/serviceaccounts", ["metadata": ["name": "default"]],
                code: 201)
        }

        mutating func faults(of line: JSON) throws -> [String] {
            var trial = harness
            var (method, path, document) = (APIRequest.Method.post, collection, object)
            if line["verb"] != "create" {
                document = try trial.expect(.post, collection, object, code: 201)
                (method, path) = (.put, "\(path)/\(document["metadata"]?["name"]?.string ?? "")")
            }
            if line["verb"] == "status" {
                path += "/status"
                document["status"] = [:]
            }
            for edit in line["change"]?.array ?? [] {
                document = Self.put(edit[1] ?? .null, at: (edit[0]?.array ?? [])[...], in: document)
            }
            let causes = try trial.expect(method, path, document, code: 422)["details"]?["causes"]
            let faults = (causes?.array ?? []).map { cause in
                let words = cause["message"]?.string?.prefix { $0 != "\n" }
                return "\(cause["field"]?.string ?? ""): \(words ?? "")"
            }
            return Set(faults).sorted()
        }

        /// - Parameter path: names of members and numbers of elements.
        private static func put(_ value: JSON, at path: ArraySlice<JSON>, in owner: JSON?) -> JSON {
            guard let step = path.first else { return value }
            if let name = step.string {
                var object = owner ?? [:]
                let member = put(value, at: path.dropFirst(), in: object[name])
                object[name] = member.isNull ? JSON?.none : member
                return object
            }
            var elements = owner?.array ?? []
            let index = min(Int(step.integer ?? 0), elements.count)
            let element = put(value, at: path.dropFirst(), in: owner?[index])
            elements.replaceSubrange(index..<min(index + 1, elements.count), with: [element])
            return .array(elements)
        }
    }
}
