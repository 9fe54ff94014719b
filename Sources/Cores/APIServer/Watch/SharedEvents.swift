import APIResources
import JSON
package import Store

/// One change, and what watches have made of it so far. It is converted, parsed and encoded once
/// for each version and format, however many selectors there are.
package struct SharedEvents: Sendable {
    /// What decides an event's bytes. Ages in a Table are the same for all at one moment.
    struct Form: Sendable, Equatable {
        let didMatch: Bool
        let doesMatch: Bool
        let format: ResponseFormat
        let hasSentColumns: Bool
    }

    /// The change in one version of its resource.
    struct Version: Sendable {
        let definition: ResourceDefinition
        var previous: ShownDocument?
        var current: ShownDocument?
        var events: [(form: Form, bytes: [UInt8])] = []
    }

    package let change: Change
    var versions: [Version] = []

    package init(_ change: Change) { self.change = change }

    /// The index of a version, which is converted when it is first asked for.
    mutating func place(of definition: ResourceDefinition) -> Int {
        if let place = versions.firstIndex(where: { $0.definition === definition }) { return place }
        versions.append(
            Version(
                definition: definition,
                previous: change.previous.map { ShownDocument(definition.served($0)) },
                current: change.document.map { ShownDocument(definition.served($0)) }))
        return versions.count - 1
    }
}

/// A document that field selectors parse once between them.
struct ShownDocument: Sendable {
    let document: Document
    private var parsed: JSON?

    init(_ document: Document) { self.document = document }

    mutating func matches(_ filter: ObjectFilter, _ key: Key) -> Bool {
        let document: Document = document
        return filter.matches(key, document) {
            let json: JSON = parsed ?? document.parse()
            parsed = .some(json)
            return json
        }
    }
}
