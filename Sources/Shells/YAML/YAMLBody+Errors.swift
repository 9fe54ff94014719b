import Yams

extension YAMLBody {
    /// What is wrong in a text, and where. It quotes no value, which could be a secret.
    package struct Malformed: Error, CustomStringConvertible {
        package let reason: String
        package internal(set) var line: Int?
        package private(set) var column: Int?
        private(set) var cause: YamlError?

        init(_ reason: String, line: Int?) {
            self.reason = reason
            self.line = line
        }

        /// Describes an error of Yams.
        package init(_ error: any Error) {
            cause = error as? YamlError
            switch cause {
            case .scanner(_, let problem, let mark, _), .parser(_, let problem, let mark, _),
                .composer(_, let problem, let mark, _):
                (reason, line, column) = (problem, mark.line, mark.column)
            case .duplicatedKeysInMapping(let names, let context):
                reason = "\(names.joined(separator: ", ")) is given more than once"
                (line, column) = (context.mark.line, context.mark.column)
            case .reader(let problem, let offset, _, let yaml):
                reason = problem
                line = offset.map { offset in yaml.prefix(offset).count { $0 == "\n" } + 1 }
            default:
                reason = "\(error)"
            }
        }

        /// For API clients, in the form that Kubernetes gives it.
        package var description: String {
            "error converting YAML to JSON: yaml: \(line.map { "line \($0): " } ?? "")\(reason)"
        }

        /// `FILE:LINE:COLUMN: reason`, as far as the place is known.
        package func description(in file: String) -> String {
            file + [line, column].compactMap { $0.map { ":\($0)" } }.joined() + ": \(reason)"
        }
    }

    /// The line of a field such as `rules[0].level` in the only document, or else of the nearest
    /// field around it.
    package static func line(of path: String, in bytes: [UInt8]) -> Int? {
        guard let text = try? YAMLDocument.only(in: bytes),
            var node = try? Yams.compose(yaml: HiddenAliases.hide(in: text))
        else { return nil }
        var line: Int? = node.mark?.line
        for step in path.split(whereSeparator: ".[]".contains) {
            if let member = node.mapping?.first(where: { $0.key.string == String(step) }) {
                (line, node) = (member.key.mark?.line, member.value)
            } else if let index = Int(step), let list = node.sequence, list.indices.contains(index)
            {
                (line, node) = (list[index].mark?.line, list[index])
            } else {
                break
            }
        }
        return line
    }
}
