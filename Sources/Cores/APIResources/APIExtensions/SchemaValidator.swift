import APISchema
import Base
import Expressions
import JSON
import Objects

/// Judges values by a schema that a user wrote, in the words of
/// `kube-openapi/pkg/validation/validate`.
struct SchemaValidator {
    private(set) var errors: [FieldError] = []
    private var path = FieldPath()
    /// Counts the values looked at: the alternative that went furthest tells what is wrong.
    private var visits = 0
    /// The values that do not have their format.
    private var malformed: [String] = []
    /// A stored CRD may have a default that lacks its format. Objects must not be rejected for it.
    private var trustsDefaults: Bool = true
    /// Kubernetes does not check embedded resources in a write to `status`.
    private var checksEmbedded: Bool = true

    static func faults(ofDefault value: JSON, by schema: CustomSchema) -> [FieldError] {
        var validator: SchemaValidator = SchemaValidator()
        validator.trustsDefaults = false
        validator.validate(value, schema)
        return validator.errors
    }

    /// Names the malformed values that an update may keep because they are stored already.
    static func warnings(of document: JSON, by schema: CustomSchema) -> [String] {
        var validator: SchemaValidator = SchemaValidator()
        validator.validate(document, schema)
        return Array(validator.malformed.prefix(10))
    }

    /// What is wrong with a document, or with the value at a path in one.
    ///
    /// - Parameter old: the value that it replaces. What was wrong before and stayed as it is does
    ///   no harm: schemas may have become stricter since.
    static func faults(
        of value: JSON, by schema: CustomSchema, replacing old: JSON? = nil, at place: [String] = []
    ) -> [FieldError] {
        var validator = SchemaValidator()
        validator.checksEmbedded = place.isEmpty
        for name in place { validator.path.push(name) }
        validator.validate(value, schema)
        guard let old, !validator.errors.isEmpty else { return validator.errors }
        validator.errors = []
        validator.validate(value, schema, old)
        return validator.errors
    }

    private mutating func validate(_ value: JSON, _ schema: CustomSchema, _ old: JSON? = nil) {
        guard errors.count < Validation.errorsMax else { return }
        if let old, old == value { return }
        visits += 1
        checkType(of: value, schema)
        if !value.isNull {
            checkAlternatives(value, schema)
            switch value {
            case .string(let text): check(text, schema.rules)
            case .integer(let number): check(Double(number), value, schema.rules)
            case .number(let number): check(number, value, schema.rules)
            case .array(let elements): check(elements, schema, old)
            default: break
            }
            checkFormat(of: value, schema)
        }
        let choices = schema.rules.choices
        if !choices.isEmpty, !choices.contains(value), !(value.isNull && schema.isNullable) {
            let names = choices.map { "\"\($0.string ?? $0.text)\"" }.joined(separator: ", ")
            add(.notSupported, value, "supported values: \(names)")
        }
        if case .object(let members) = value { check(members, schema, old) }
    }

    private mutating func add(_ kind: FieldError.Kind, _ value: JSON?, _ detail: String) {
        let place = path.dotted
        errors.append(FieldError(kind, place.isEmpty ? "<nil>" : place, value: value, detail))
    }

    /// Says of the value as a whole what is wrong, beginning with where it stands.
    private mutating func refuse(
        _ value: JSON, _ words: String, _ kind: FieldError.Kind = .invalid
    ) {
        add(kind, value, "\(path.dotted) in body \(words)")
    }

    private mutating func checkType(of value: JSON, _ schema: CustomSchema) {
        let expected = schema.isIntOrString ? "integer,string" : schema.type?.rawValue ?? ""
        guard !expected.isEmpty, !schema.admits(value) else { return }
        let found = JSON.string(value.typeName)
        refuse(found, "must be of type \(expected): \(found.quoted)", .typeInvalid)
    }

    private mutating func check(_ text: String, _ rules: ValueRules) {
        if rules.lengths.min != nil || rules.lengths.max != nil {
            let length = Int64(text.unicodeScalars.count)
            if let limit = rules.lengths.max, length > limit {
                add(.tooLong, nil, "may not be more than \(limit) bytes")
            }
            if let limit = rules.lengths.min, length < limit {
                refuse(.string(text), "should be at least \(limit) chars long")
            }
        }
        if let pattern = rules.pattern, !pattern.matches(text) {
            refuse(.string(text), "should match '\(pattern.source)'")
        }
    }

    private mutating func checkFormat(of value: JSON, _ schema: CustomSchema) {
        let name: String = schema.rules.formatName
        guard !name.isEmpty, !trustsDefaults || value != schema.rules.defaultValue else { return }
        switch (value, schema.type, name) {
        case (.string(let text), _, _) where schema.rules.format?.fits(text) == false:
            refuse(value, "must be of type \(name): \(value.quoted)", .typeInvalid)
        case (.integer(let number), .integer, "int32") where Int32(exactly: number) == nil:
            refuseRange(of: "integer", name)
        case (.number(let number), .integer, "int32") where number.magnitude > 0x1p31,
            (.number(let number), .integer, "int64") where number.magnitude >= 0x1p63:
            refuseRange(of: "integer", name)
        case (.number(let number), .number, "float") where Float(number).isInfinite:
            refuseRange(of: "number", name)
        default: return
        }
        malformed.append("\(path.dotted): the stored value does not have the format \(name)")
    }

    private mutating func refuseRange(of type: String, _ format: String) {
        let detail: String = "Checked value must be of type \(type) with format \(format)"
        errors.append(FieldError(.invalid, "<nil>", value: "", "\(detail) in \(path.dotted)"))
    }

    private mutating func check(_ number: Double, _ value: JSON, _ rules: ValueRules) {
        if let factor = rules.multipleOf,
            number.remainder(dividingBy: factor.value).magnitude > factor.value * 1e-9
        {
            refuse(value, "should be a multiple of \(factor.text)")
        }
        if let bound = rules.maximum,
            number > bound.value || bound.isExclusive && number == bound.value
        {
            let words = bound.isExclusive ? "" : "or equal to "
            refuse(value, "should be less than \(words)\(bound.text)")
        }
        if let bound = rules.minimum,
            number < bound.value || bound.isExclusive && number == bound.value
        {
            let words = bound.isExclusive ? "" : "or equal to "
            refuse(value, "should be greater than \(words)\(bound.text)")
        }
    }

    private mutating func check(
        _ elements: [JSON], _ schema: CustomSchema, _ old: JSON?
    ) {
        checkCount(elements.count, schema.rules.counts, "items")
        checkDistinct(elements, schema, old)
        guard let items = schema.items else { return }
        // Only keys say which old element a new one replaces.
        var before: [ExactText: JSON]?
        if case .map = schema.listType {
            before = (old?.array).map { ListKeys(schema.listType).byIdentity($0) }
        }
        for (index, element) in elements.enumerated() {
            path.push(index)
            validate(element, items, before?[ListKeys(schema.listType).identity(of: element)])
            path.pop()
        }
    }

    private mutating func checkCount(
        _ count: Int, _ limits: (min: Int64?, max: Int64?), _ what: String
    ) {
        if let limit = limits.max, count > limit {
            add(.tooMany, .integer(Int64(count)), "must have at most \(limit) items")
        }
        if let limit = limits.min, count < limit {
            refuse(.integer(Int64(count)), "should have at least \(limit) \(what)")
        }
    }

    /// A list with the type `set` or `map` holds nothing twice; one that did before may go on.
    private mutating func checkDistinct(
        _ elements: [JSON], _ schema: CustomSchema, _ old: JSON?
    ) {
        guard elements.count > 1, schema.listType != .atomic else { return }
        let keys = ListKeys(schema.listType)
        guard old?.array.map(keys.areDistinct) ?? true else { return }
        var seen: [ExactText: Int] = [:]
        for (index, element) in elements.enumerated() {
            let identity = keys.identity(of: element)
            seen[identity, default: 0] += 1
            guard seen[identity] == 2 else { continue }
            path.push(index)
            add(.duplicate, keys.shown(of: element), "")
            path.pop()
        }
    }

    private mutating func check(
        _ members: JSONObject, _ schema: CustomSchema, _ old: JSON?
    ) {
        let rules = schema.rules
        checkCount(members.count, rules.sizes, "properties")
        for (name, member) in members {
            guard let inner = schema.schema(of: name) else { continue }
            path.push(name)
            validate(member, inner, old?[name])
            path.pop()
        }
        for name in rules.required where members[name] == nil {
            path.push(name)
            add(.required, nil, "")
            path.pop()
        }
        guard schema.isEmbedded, checksEmbedded else { return }
        let place = path.dotted
        for var error in EmbeddedResourceRules.errors(in: .object(members)) {
            if !place.isEmpty { error.field = "\(place).\(error.field)" }
            errors.append(error)
        }
    }
}

/// Schemas that stand in others: `allOf`, `anyOf`, `oneOf` and `not`.
extension SchemaValidator {
    private mutating func checkAlternatives(_ value: JSON, _ schema: CustomSchema) {
        let rules = schema.rules
        if !rules.anyOf.isEmpty {
            let (count, faults) = judge(value, rules.anyOf, until: 1)
            if count == 0 { refuse("must validate at least one schema (anyOf)", faults) }
        }
        if !rules.oneOf.isEmpty {
            let (count, faults) = judge(value, rules.oneOf, until: rules.oneOf.count)
            if count != 1 {
                let found = count == 0 ? "Found none valid" : "Found \(count) valid alternatives"
                refuse(
                    "must validate one and only one schema (oneOf). \(found)",
                    count == 0 ? faults : [])
            }
        }
        if !rules.allOf.isEmpty {
            let before = errors.count
            var failures = 0
            for inner in rules.allOf {
                let count = errors.count
                validate(value, inner)
                if errors.count > count { failures += 1 }
            }
            if errors.count > before {
                let none = failures == rules.allOf.count ? ". None validated" : ""
                refuse("must validate all the schemas (allOf)\(none)", [])
            }
        }
        if let inner = rules.not, judge(value, [inner], until: 1).count == 1 {
            refuse("must not validate the schema (not)", [])
        }
    }

    private mutating func refuse(_ words: String, _ faults: [FieldError]) {
        errors.append(
            FieldError(.invalid, "<nil>", value: "", "\(quotedText(path.dotted)) \(words)"))
        errors += faults
    }

    /// Counts the schemas that a value fits, up to a number of them, and tells what is wrong by the
    /// one that came furthest.
    private func judge(
        _ value: JSON, _ schemas: [CustomSchema], until enough: Int
    ) -> (count: Int, faults: [FieldError]) {
        var count = 0
        var best: SchemaValidator?
        for schema in schemas {
            var trial = SchemaValidator()
            trial.path = path
            trial.validate(value, schema)
            if trial.errors.isEmpty {
                count += 1
                if count == enough { break }
            } else if trial.visits > best?.visits ?? 0 {
                best = trial
            }
        }
        return (count, best?.errors ?? [])
    }
}

/// What the elements of a list are known by.
struct ListKeys: Sendable {
    /// Nil where that is the whole element.
    private let names: [String]?

    init(_ type: ListType) {
        if case .map(let keys) = type { names = keys } else { names = nil }
    }

    /// The part of an element by which it is told from others.
    func shown(of element: JSON) -> JSON {
        guard let names else { return element }
        return .object(JSONObject(names.compactMap { name in element[name].map { (name, $0) } }))
    }

    func identity(of element: JSON) -> ExactText { ExactText(shown(of: element).text) }

    func areDistinct(_ elements: [JSON]) -> Bool {
        Set(elements.map(identity)).count == elements.count
    }

    func byIdentity(_ elements: [JSON]) -> [ExactText: JSON] {
        Dictionary(elements.map { (identity(of: $0), $0) }, uniquingKeysWith: { first, _ in first })
    }
}

extension CustomSchema {
    /// Whether a value is of the declared type.
    fileprivate func admits(_ value: JSON) -> Bool {
        if value.isNull { return isNullable }
        if isIntOrString { return value.typeName == "integer" || value.string != nil }
        return switch (type, value) {
        case (nil, _), (.array, .array), (.boolean, .bool), (.object, .object),
            (.string, .string), (.number, .integer), (.number, .number), (.integer, .integer):
            true
        case (.integer, .number(let number)): number == number.rounded()
        default: false
        }
    }
}

extension JSON {
    /// The type as a schema names it.
    var typeName: String {
        switch self {
        case .null: "null"
        case .bool: "boolean"
        case .integer: "integer"
        case .number: "number"
        case .string: "string"
        case .array: "array"
        case .object: "object"
        }
    }
}
