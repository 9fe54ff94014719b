import Base
package import JSON

/// What a look at a document by its schema has found.
package struct SchemaReport: Sendable, Equatable {
    /// Fields that the schema does not know or that occur twice, in the order of the document and
    /// in the words of strict decoding: `unknown field "spec.containers[0].imagee"`.
    package var strictFaults: [String] = []
    /// Why the document cannot be read at all, in the words of Go's decoder; nil when it can.
    package var typeError: String?
    /// The same in the words of Kubernetes' converter of maps, where those differ.
    package var conversionError: String?
    /// Whether ``ObjectSchema/normalize(_:)`` would change the document.
    package var isCanonical = true

    /// Nothing is wrong.
    package init() {}
}

extension ObjectSchema {
    /// Compares a document with the declared fields and types. Nothing is changed; the walk stops
    /// at the first value of a wrong type.
    ///
    /// - Parameter duplicates: fields that occur twice, as the parser reports them.
    package func check(_ document: JSON, duplicates: [String] = []) -> SchemaReport {
        // Most documents have no fault, and then nobody asks where it would stand.
        if duplicates.isEmpty, isClean(document) { return SchemaReport() }
        var checker = SchemaChecker(duplicates: Set(duplicates))
        checker.report.isCanonical = false
        checker.check(document, self)
        return checker.report
    }

    /// Whether a document has only declared fields, all of their types, and is written as
    /// ``normalize(_:)`` would write it.
    fileprivate func isClean(_ document: JSON) -> Bool {
        guard case .object(let members) = document else { return false }
        return members.holdsForAll { name, member in
            guard let field = field(name), !field.omitsZero || !member.isZero else { return false }
            return field.schema.isClean(member)
        }
    }

    /// Writes a document as it comes out of the types that Kubernetes keeps objects in: without
    /// fields that are unknown, null, or as good as left out, amounts as short as they go, and
    /// times in UTC.
    ///
    /// - Parameter keepsZeros: whether null and what is as good as left out stay: to apply such a
    ///   value means to undo what others have set.
    package func normalize(_ document: inout JSON, keepsZeros: Bool = false) {
        guard case .object(let members) = document else { return }
        var kept = JSONObject.Builder()
        for (name, value) in members where keepsZeros || !value.isNull {
            guard let field = field(name) else { continue }
            var value = value
            if !value.isNull { field.schema.normalize(&value, keepsZeros) }
            // It means the default, which matters where it is a list's key, as `protocol` is.
            if keepsZeros, field.omitsZero, field.default != nil, value == "" { value = .null }
            if keepsZeros || !field.omitsZero || !value.isZero { _ = kept.append(name, value) }
        }
        document = .object(kept.object)
    }
}

extension Schema {
    /// What ``SchemaChecker`` looks at, without the way to the value.
    fileprivate func isClean(_ value: JSON) -> Bool {
        switch self {
        case .object(let type):
            return type.isClean(value)
        case .list(let element, _):
            guard case .array(let elements) = value else { return false }
            return elements.allSatisfy { element.isClean($0) }
        case .map(let element, _):
            guard case .object(let members) = value else { return false }
            return members.holdsForAll { element.isClean($1) }
        case .string, .choice:
            if case .string = value { return true }
            return false
        case .boolean:
            if case .bool = value { return true }
            return false
        case .any:
            return !value.isNull
        case .userSchema(let form):
            return form.shape(of: value).isClean(value)
        case .integer(let width, _):
            guard case .integer(let number) = value else { return false }
            return width == .int64 || Int32(exactly: number) != nil
        default:
            return isCleanText(value)
        }
    }

    /// The shapes that are written as text, or as text or a number.
    private func isCleanText(_ value: JSON) -> Bool {
        switch (self, value) {
        case (.number, .integer), (.number, .number), (.intOrString, .string):
            true
        case (.intOrString, .integer(let number)):
            Int32(exactly: number) != nil
        case (.quantity, .string(let text)):
            QuantityText.isCanonical(text)
        case (.bytes, .string(let text)):
            Base64.isCanonical(text)
        case (.time(let isMicro), .string(let text)):
            TimeText.isCanonical(text, isMicro: isMicro)
        default:
            false
        }
    }

    fileprivate func normalize(_ value: inout JSON, _ keepsZeros: Bool) {
        switch self {
        case .object(let type):
            if value.isNull { value = [:] }
            type.normalize(&value, keepsZeros: keepsZeros)
        case .list(let element, _):
            guard case .array(var elements) = value else { return }
            value = .null
            for index in elements.indices { element.normalize(&elements[index], keepsZeros) }
            value = .array(elements)
        case .map(let element, _):
            guard case .object(let members) = value else { return }
            var kept = JSONObject.Builder()
            for (name, member) in members {
                var member = member
                element.normalize(&member, keepsZeros)
                _ = kept.append(name, member)
            }
            value = .object(kept.object)
        case .string, .choice:
            if value.isNull { value = "" }
        case .userSchema(let form):
            form.shape(of: value).normalize(&value, keepsZeros)
        default:
            normalizeText(&value)
        }
    }

    private func normalizeText(_ value: inout JSON) {
        switch (self, value) {
        case (.quantity, .string(let text)): value = .string(QuantityText.canonical(text))
        case (.quantity, .integer), (.quantity, .number):
            value = .string(QuantityText.canonical(value.quoted))
        case (.bytes, .string(let text)): value = .string(Base64.canonical(text))
        case (.time(let isMicro), .string(let text)):
            value = .string(TimeText.canonical(text, isMicro: isMicro))
        default: break
        }
    }
}

extension JSON {
    /// Whether the value is that of a variable in Go to which nothing was assigned.
    var isZero: Bool {
        switch self {
        case .null, .bool(false), .integer(0): true
        case .string(let text): text.isEmpty
        case .array(let elements): elements.isEmpty
        case .object(let members): members.isEmpty
        case .bool, .integer, .number: false
        }
    }
}

private struct SchemaChecker {
    var report = SchemaReport()
    /// Names with indices, as unknown fields are named.
    private var path = FieldPath()
    /// The innermost type on the way, as decoding errors name it.
    private var owner = ""
    private let duplicates: Set<String>

    init(duplicates: Set<String>) { self.duplicates = duplicates }

    mutating func check(_ value: JSON, _ type: ObjectSchema) {
        guard case .object(let members) = value else {
            return mismatch(value, type.goName)
        }
        let outer = owner
        for (name, member) in members {
            path.push(name)
            owner = type.name
            if let field = type.field(name) {
                noteIfDuplicate()
                if !member.isNull { check(member, field.schema) }
            } else {
                note("unknown field")
            }
            path.pop()
            if report.typeError != nil { return }
        }
        owner = outer
    }

    private mutating func noteIfDuplicate() {
        guard !duplicates.isEmpty, duplicates.contains(path.dotted) else { return }
        note("duplicate field")
    }

    /// Kubernetes tells no more of them either.
    private static let strictFaultsMax = 100

    private mutating func note(_ fault: String) {
        guard report.strictFaults.count < Self.strictFaultsMax else { return }
        report.strictFaults.append("\(fault) \"\(path.dotted)\"")
    }

    private mutating func check(_ value: JSON, _ schema: Schema) {
        switch schema {
        case .object(let type):
            if !value.isNull { check(value, type) }
        case .list(let element, _):
            guard case .array(let elements) = value else {
                return mismatch(value, schema.goName)
            }
            for (index, member) in elements.enumerated() {
                path.push(index)
                check(member, element)
                path.pop()
                if report.typeError != nil { return }
            }
        case .map(let element, _):
            guard case .object(let members) = value else {
                return mismatch(value, schema.goName)
            }
            for (name, member) in members {
                path.push(key: name)
                noteIfDuplicate()
                check(member, element)
                path.pop()
                if report.typeError != nil { return }
            }
        case .userSchema(let form):
            check(value, form.shape(of: value))
        default:
            checkScalar(value, schema)
        }
    }

    private mutating func checkScalar(_ value: JSON, _ schema: Schema) {
        switch (schema, value) {
        case (_, .null), (.string, .string), (.choice, .string), (.boolean, .bool), (.any, _),
            (.number, .integer), (.number, .number), (.intOrString, .string):
            return
        case (.integer(let width, _), .integer(let number)):
            if width == .int32, Int32(exactly: number) == nil { mismatch(value, schema.goName) }
        case (.intOrString, .integer(let number)):
            if Int32(exactly: number) == nil { mismatch(value, "int32") }
        case (.quantity, .string(let text)):
            if !QuantityText.isValid(text) { report.typeError = QuantityText.refusal }
        case (.quantity, .integer):
            return
        case (.quantity, .number):
            return
        case (.bytes, .string(let text)):
            if let offset = Base64.firstInvalidOffset(text) {
                report.typeError = "illegal base64 data at input byte \(offset)"
            }
        case (.time(let isMicro), .string(let text)):
            if !TimeText.isValid(text) {
                report.typeError = TimeText.refusal(of: text, isMicro: isMicro)
            }
        default:
            mismatch(value, schema.goName)
        }
    }

    /// Go's `UnmarshalTypeError`: the path in it has no indices.
    private mutating func mismatch(_ value: JSON, _ expected: String) {
        guard report.typeError == nil else { return }
        let found = value.goDescription(for: expected)
        report.conversionError = value.conversionError(to: expected)
        let names = path.names
        report.typeError =
            names.isEmpty
            ? "json: cannot unmarshal \(found) into Go value of type \(expected)"
            : "json: cannot unmarshal \(found) into Go struct field \(owner).\(names) "
                + "of type \(expected)"
    }
}

extension Schema {
    /// The type as Go's decoder prints it.
    var goName: String {
        switch self {
        case .object(let type): type.goName
        case .list(let element, _): "[]" + element.goName
        case .map(let element, _): "map[string]" + element.goName
        case .string, .choice, .bytes, .intOrString, .time: "string"
        case .integer(let width, _): width.rawValue
        case .boolean: "bool"
        case .number: "float64"
        case .quantity: "resource.Quantity"
        case .any: "runtime.RawExtension"
        case .userSchema(let form): "v1.\(form.rawValue)"
        }
    }
}

extension JSON {
    /// Why the value cannot become one of that type of Go (`runtime.DefaultUnstructuredConverter`).
    fileprivate func conversionError(to type: String) -> String {
        let kind =
            switch self {
            case .null: "invalid"
            case .bool: "bool"
            case .integer: "int64"
            case .number: "float64"
            case .string: "string"
            case .array: "slice"
            case .object: "map"
            }
        if type.hasBytePrefix("[]") { return "cannot restore slice from \(kind)" }
        if type.hasBytePrefix("map[") { return "cannot restore map from \(kind)" }
        if type.containsBytes(".") { return "cannot restore struct from: \(kind)" }
        let isConvertible =
            (kind == "int64" && type == "string")
            || (kind == "float64" && type.hasBytePrefix("int"))
        return isConvertible
            ? "cannot convert \(kind) to \(type)" : "unrecognized type: \(type)"
    }

    /// The kind of value, as Go's decoder names it; a number itself only where one is expected.
    package func goDescription(for type: String) -> String {
        let isNumeric = type.hasBytePrefix("int") || type.hasBytePrefix("float")
        return switch self {
        case .null: "null"
        case .bool: "bool"
        case .integer, .number: isNumeric ? "number \(quoted)" : "number"
        case .string: "string"
        case .array: "array"
        case .object: "object"
        }
    }
}
