import APISchema
package import Base
package import JSON

/// How the resources that users define look to clients, by one element of `spec.versions` of a
/// CustomResourceDefinition.
package enum CustomResourceView {
    /// The columns of a table: the name, and what `additionalPrinterColumns` asks for.
    package static func columns(version: JSON) -> [TableColumn] {
        [.name] + PrinterColumn.all(of: version).map(\.header)
    }

    /// The cells of a table's row, one a column. The paths are read once, not for each row.
    package static func cells(version: JSON) -> @Sendable (JSON, WallTime) -> [JSON] {
        let columns = PrinterColumn.all(of: version)
        return { document, now in
            [document.name] + columns.map { $0.cell(of: document, at: now) }
        }
    }

    /// Why a definition may not have that path for a column or in its subresources; nil when it
    /// may. A path that cannot be read otherwise is no fault: its column is not shown.
    package static func fault(inPath path: String) -> String? {
        path.hasBytePrefix(".") ? nil : "must be a simple json path starting with ."
    }
}

/// A column that a definition asks for.
private struct PrinterColumn: Sendable {
    let header: TableColumn
    private let path: JSONPath

    /// Columns end before the first one whose path cannot be read, as in Kubernetes.
    static func all(of version: JSON) -> [PrinterColumn] {
        let own = version.list("additionalPrinterColumns")
        var columns: [PrinterColumn] = []
        for column in own.isEmpty ? [age] : own {
            guard let column = PrinterColumn(column) else { break }
            columns.append(column)
        }
        return columns
    }

    private static let age: JSON = [
        "name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp",
        "description": "Time since the object was created.",
    ]

    private init?(_ column: JSON) {
        let text = column.text("jsonPath")
        guard let path = JSONPath(text) else { return nil }
        self.path = path
        let description = column.text("description")
        header = TableColumn(
            column.text("name"), type: column.text("type"), format: column.text("format"),
            description.isEmpty
                ? "Custom resource definition column (in JSONPath format): \(text)" : description,
            priority: Int(column.count("priority")))
    }

    /// The first value that the path leads to, where it has the column's type.
    func cell(of document: JSON, at now: WallTime) -> JSON {
        guard let value = path.values(in: document)?.first else { return .null }
        switch (header.type, value) {
        case ("string", _): return .string(value.printed)
        case ("integer", .integer), ("number", .integer), ("number", .number), ("boolean", .bool):
            return value
        case ("integer", .number(let number)):
            return Int64(exactly: number.rounded(.towardZero)).map(JSON.integer) ?? .null
        case ("date", .string(let text)):
            if text.isEmpty { return "<unknown>" }
            return WallTime(rfc3339: text) == nil
                ? "<invalid>" : .string(HumanDuration.since(value, now: now))
        default: return .null
        }
    }
}

extension JSON {
    /// The value in a cell of text.
    fileprivate var printed: String {
        switch self {
        case .null: "<no value>"
        case .string(let text): text
        case .array, .object: sortedByNames.text
        case .bool, .integer, .number: text
        }
    }

    /// The same document with the members of its objects in the order of their names.
    package var sortedByNames: JSON {
        switch self {
        case .array(let elements): .array(elements.map(\.sortedByNames))
        case .object(let members):
            .object(
                JSONObject(
                    members.sorted { $0.name < $1.name }.map { ($0.name, $0.value.sortedByNames) }))
        default: self
        }
    }
}
