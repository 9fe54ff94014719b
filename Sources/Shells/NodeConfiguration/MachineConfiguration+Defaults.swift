import Foundation
package import JSON
import YAML

/// `podmesh up` never edits a user's file, which a tool may manage. What it lacks is beside it.
extension MachineConfiguration {
    package static func defaultsPath(for file: String) -> String { "\(file).defaults" }

    package static func defaults(for file: String) throws(ConfigurationError) -> JSON {
        try fields(in: defaultsPath(for: file))
    }

    /// As they are written, and unchecked; none if there is no such file.
    package static func fields(in file: String) throws(ConfigurationError) -> JSON {
        guard let data = FileManager.default.contents(atPath: file) else { return [:] }
        do {
            let fields: JSON = try YAMLBody.json(Array(data))
            return fields.object == nil ? [:] : fields
        } catch {
            throw ConfigurationError(
                file: file, line: error.line, column: error.column, message: error.reason)
        }
    }
}
