package import JSON
package import Objects

extension JSON {
    /// Subtracts the length of the value's text, without escapes and with one digit a number, and
    /// stops when nothing is left. Values share their parts, so the text can be thousands of times
    /// as large as the memory that they take.
    func take(from room: inout Int) {
        switch self {
        case .string(let text): room -= text.utf8.count + 2
        case .array(let elements):
            room -= elements.count + 1
            for element in elements {
                guard room >= 0 else { return }
                element.take(from: &room)
            }
        case .object(let members):
            room -= 1
            _ = members.holdsForAll { name, value in
                room -= name.utf8.count + 4
                value.take(from: &room)
                return room >= 0
            }
        case .null, .bool, .integer, .number: room -= 1
        }
    }

    /// Whether the value's text is certain to be longer, at a cost that the limit bounds.
    package func exceeds(bytes limit: Int) -> Bool {
        var room: Int = limit
        take(from: &room)
        return room < 0
    }
}

extension StatusError {
    /// The rejection of an object that something other than its client has made too large.
    package static func grown(by cause: String) -> StatusError {
        StatusError(
            .requestEntityTooLarge,
            "Request entity too large: \(cause) would make the object too large to be stored")
    }

    package static let grownByDefaults: StatusError =
        .grown(by: "the defaults of its CustomResourceDefinition")
}
