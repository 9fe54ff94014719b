import APISchema
package import Expressions
import JSON

/// What a schema asks of a value beside its type.
package struct ValueRules: Sendable {
    /// A bound of numbers.
    struct Bound: Sendable {
        let value: Double
        let isExclusive: Bool

        /// As the definition has it.
        var text: String {
            Int64(exactly: value).map(String.init) ?? JSON.number(value).text
        }
    }

    let minimum: Bound?
    let maximum: Bound?
    let multipleOf: Bound?
    let lengths: (min: Int64?, max: Int64?)
    let counts: (min: Int64?, max: Int64?)
    let sizes: (min: Int64?, max: Int64?)
    let pattern: TextPattern?
    package let format: TextFormat?
    /// The format as the schema spells it, which may also be that of a number.
    let formatName: String
    let defaultValue: JSON?
    /// `enum`; empty where any value is good.
    let choices: [JSON]
    let required: [String]
    let allOf: [CustomSchema]
    let anyOf: [CustomSchema]
    let oneOf: [CustomSchema]
    let not: CustomSchema?

    init(_ json: JSON, isIntOrString: Bool) {
        func bound(_ name: String, isExclusive: Bool = false) -> Bound? {
            let value: Double? =
                switch json[name] {
                case .integer(let number): Double(number)
                case .number(let number): number
                default: nil
                }
            return value.map { Bound(value: $0, isExclusive: isExclusive) }
        }
        func range(_ name: String) -> (min: Int64?, max: Int64?) {
            (json["min" + name]?.integer, json["max" + name]?.integer)
        }
        func schemas(_ name: String) -> [CustomSchema] { json.list(name).map { CustomSchema($0) } }
        minimum = bound("minimum", isExclusive: json.flag("exclusiveMinimum"))
        maximum = bound("maximum", isExclusive: json.flag("exclusiveMaximum"))
        multipleOf = bound("multipleOf").flatMap { $0.value > 0 ? $0 : nil }
        lengths = range("Length")
        counts = range("Items")
        sizes = range("Properties")
        pattern = json["pattern"]?.string.map(TextPattern.init)
        formatName = json.text("format")
        format = TextFormat(named: formatName)
        defaultValue = json["default"]
        choices = json.list("enum")
        required = json.list("required").compactMap(\.string)
        allOf = schemas("allOf")
        // An older way to say that a value is a number or a string.
        let isSaidTwice =
            isIntOrString && json.list("anyOf").allSatisfy { $0.members.names == ["type"] }
        anyOf = isSaidTwice ? [] : schemas("anyOf")
        oneOf = schemas("oneOf")
        not = json["not"]?.object.map { CustomSchema(.object($0)) }
    }
}
