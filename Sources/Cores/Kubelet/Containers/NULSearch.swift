import Base
import JSON
import Objects

/// Finds NUL characters in what goes to the runtime. runc rejects them, but crun is written in C
/// and would run the container with shortened arguments, paths and variables.
enum NULSearch {
    /// Containers are checked when they are created, because some are added later.
    static func fault(in pod: Pod) -> String? {
        var spec: JSON = pod.spec
        for list in ["containers", "initContainers", "ephemeralContainers"] { spec[list] = nil }
        return path(in: spec).map { "spec\($0) contains a NUL character" }
    }

    static func fault(in container: Container, environment: [EnvironmentVariable]) -> String? {
        if let variable = environment.first(where: { $0.bytes.contains(0) }) {
            return "the environment variable \(variable.name) contains a NUL character; "
                + "mount binary data as a file"
        }
        return path(in: container.json).map { "\($0.dropFirstBytes()) contains a NUL character" }
    }

    /// Such as `.args[1]`.
    private static func path(in value: JSON) -> String? {
        switch value {
        case .string(let text): return text.containsNUL ? "" : nil
        case .array(let elements):
            for (index, element) in elements.enumerated() {
                if let rest = path(in: element) { return "[\(index)]\(rest)" }
            }
        case .object(let members):
            for (name, member) in members {
                if let rest = path(in: member) { return ".\(name)\(rest)" }
            }
        case .null, .bool, .integer, .number: break
        }
        return nil
    }
}
