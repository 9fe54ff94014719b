package import JSON

/// What is wrong with one field of a document, in the words of Kubernetes
/// (`k8s.io/apimachinery/pkg/util/validation/field`).
package struct FieldError: Sendable, Equatable {
    package enum Kind: String, Sendable {
        case required = "FieldValueRequired"
        case invalid = "FieldValueInvalid"
        case notSupported = "FieldValueNotSupported"
        case duplicate = "FieldValueDuplicate"
        case forbidden = "FieldValueForbidden"
        case tooLong = "FieldValueTooLong"
        case tooMany = "FieldValueTooMany"
        case notFound = "FieldValueNotFound"
        case typeInvalid = "FieldValueTypeInvalid"

        var text: String {
            switch self {
            case .required: "Required value"
            case .invalid, .typeInvalid: "Invalid value"
            case .notSupported: "Unsupported value"
            case .duplicate: "Duplicate value"
            case .forbidden: "Forbidden"
            case .tooLong: "Too long"
            case .tooMany: "Too many"
            case .notFound: "Not found"
            }
        }
    }

    package var kind: Kind
    /// The path of the field, such as `spec.containers[0].name`.
    package var field: String
    /// The offending value, where the message shows it.
    package var value: JSON?
    package var detail: String

    package init(_ kind: Kind, _ field: String, value: JSON? = nil, _ detail: String = "") {
        self.kind = kind
        self.field = field
        self.value = value
        self.detail = detail
    }

    /// The error without its path: `Invalid value: "a b": must …`.
    package var body: String {
        var text = kind.text
        switch kind {
        case .required, .forbidden, .tooLong:
            break
        case .invalid, .typeInvalid, .notSupported, .duplicate, .tooMany, .notFound:
            if let value { text += ": \(value.quoted)" }
        }
        return detail.isEmpty ? text : "\(text): \(detail)"
    }

    /// The whole sentence: `spec.containers[0].image: Required value`.
    package var message: String { "\(field): \(body)" }
}

extension JSON {
    /// The value as an error message shows it: strings in quotes, anything else as JSON.
    package var quoted: String {
        String(decoding: bytes, as: UTF8.self)
    }
}
