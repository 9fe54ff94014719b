/// The field numbers of one Protocol Buffers message of Kubernetes. The schemas say which fields a
/// type has and of what shape they are; this adds the number by which a field goes over the wire
/// (`generated.proto` beside the Go types). Numbers never change, so the tables are plain data.
package struct MessageNumbers: Sendable {
    package struct Entry: Sendable {
        /// As the schema, and so JSON, calls the field.
        package let name: String
        package let number: FieldNumber
    }

    /// The name of the type's OpenAPI definition, such as `io.k8s.api.core.v1.PodSpec`.
    let definitionName: String
    private let package: APIPackage
    private let entries: [UInt32: Entry]
    /// By rising number, the order in which they are written.
    package let ordered: [Entry]

    init(
        _ package: APIPackage, _ name: String, _ fields: KeyValuePairs<String, FieldNumber>
    ) {
        self.package = package
        definitionName = package.definitionPrefix + name
        var entries: [UInt32: Entry] = [:]
        for (name, number) in fields {
            entries[number.number] = Entry(name: name, number: number)
        }
        self.entries = entries
        ordered = entries.values.sorted { $0.number.number < $1.number.number }
    }

    /// Nil for a number that is unknown here, as those of newer clients may be.
    package func entry(_ number: UInt32) -> Entry? { entries[number] }

    /// The numbers of a message whose fields stand in this one's JSON object.
    package func embedded(_ name: String) -> MessageNumbers? {
        Self.all[package.definitionPrefix + name]
    }

    /// Whether Go's JSON leaves out the zero of a field that is no message.
    func omitsZero(_ name: String) -> Bool {
        if case .plain = number(of: name) { true } else { false }
    }

    /// Whether a field is marked as ``FieldNumber/kept(_:)``.
    func keepsZero(_ name: String) -> Bool {
        if case .kept = number(of: name) { true } else { false }
    }

    /// Of a field of this message, or of one that is embedded in it.
    private func number(of name: String) -> FieldNumber? {
        entries.values.lazy.compactMap { entry in
            guard case .embedded(_, let inner) = entry.number else {
                return entry.name == name ? entry.number : nil
            }
            return embedded(inner)?.number(of: name)
        }.first
    }

    /// The names of all fields, those of embedded messages included.
    package var names: Set<String> {
        var names: Set<String> = []
        for entry in entries.values {
            if case .embedded(_, let inner) = entry.number {
                names.formUnion(embedded(inner)?.names ?? [])
            } else {
                names.insert(entry.name)
            }
        }
        return names
    }

    /// Every message that may be part of a request or response, by ``definitionName``.
    package static let all: [String: MessageNumbers] = {
        var all: [String: MessageNumbers] = [:]
        let messages = [
            meta, core, pods, podStatus, volumes, groups, workloads, storage, networking, policies,
            flowControl, events, webhooks, admissionPolicies, definitions, userSchemas, aggregation,
            devices,
        ]
        for message in messages.joined() {
            all[message.definitionName] = message
        }
        return all
    }()
}

/// A field's number, and what else the wire format does not tell.
package enum FieldNumber: Sendable, ExpressibleByIntegerLiteral {
    /// A message, or a value whose zero Go's JSON leaves out (`omitempty`): clients send that of a
    /// scalar in Protocol Buffers all the same.
    case plain(UInt32)
    /// A value whose zero Go's JSON writes: nearly always a scalar behind a pointer, which is sent
    /// only when it was set. The zeros of required fields are kept without this mark.
    case kept(UInt32)
    /// A message of that name whose fields stand in the owner's JSON object (Go's embedding).
    case embedded(UInt32, String)

    package init(integerLiteral value: UInt32) { self = .plain(value) }

    package var number: UInt32 {
        switch self {
        case .plain(let number), .kept(let number), .embedded(let number, _): number
        }
    }
}

/// Lets the compiler look at one message at a time; one literal of them all takes it long.
@resultBuilder
enum MessageListBuilder {
    static func buildBlock(_ messages: MessageNumbers...) -> [MessageNumbers] { messages }
}
