package import Base
package import JSON
import Objects

/// A column of a `meta.k8s.io/v1` Table.
package struct TableColumn: Sendable, Equatable {
    package let name: String
    /// `string`, `integer`, `boolean` or `date`.
    package let type: String
    package let format: String
    package let description: String
    /// Columns above zero are shown by `-o wide` only.
    package let priority: Int

    package init(
        _ name: String, type: String = "string", format: String = "", _ description: String,
        priority: Int = 0
    ) {
        self.name = name
        self.type = type
        self.format = format
        self.description = description
        self.priority = priority
    }

    package var json: JSON {
        [
            "name": .string(name), "type": .string(type), "format": .string(format),
            "description": .string(description), "priority": .integer(Int64(priority)),
        ]
    }
}

/// How much of each object a Table carries beside its cells (the query parameter
/// `includeObject`).
package enum TableObjectPolicy: String, Sendable {
    case none = "None"
    case metadata = "Metadata"
    case object = "Object"
}

extension ResourceDefinition {
    /// The Table of some documents, as `kubectl get` asks for it.
    ///
    /// - Parameters:
    ///   - listMetadata: `resourceVersion`, `continue` and the like.
    ///   - withColumns: false for all but the first event of a watch.
    package func table(
        _ documents: [JSON], listMetadata: JSON, include: TableObjectPolicy, now: WallTime,
        withColumns: Bool = true
    ) -> JSON {
        var table: JSON = [
            "kind": "Table", "apiVersion": "meta.k8s.io/v1", "metadata": listMetadata,
        ]
        table["columnDefinitions"] = withColumns ? .array(columns.map(\.json)) : .null
        table["rows"] = .array(
            inRowOrder(documents) { $0 }.map { document in
                var row: JSON = row(document, now: now)
                switch include {
                case .none: row["object"] = .null
                case .metadata: row["object"] = Self.partialMetadata(document)
                case .object: row["object"] = document
                }
                return row
            })
        return table
    }

    /// A document's row, without its `object`.
    package func row(_ document: JSON, now: WallTime) -> JSON {
        var row: JSON = ["cells": .array(cells(document, now: now))]
        let conditions: [JSON] = strategy.rowConditions(document)
        if !conditions.isEmpty { row["conditions"] = .array(conditions) }
        return row
    }

    /// Items in the order of their rows. Most kinds keep that of their keys, and nothing is read.
    package func inRowOrder<Item>(_ items: [Item], _ read: (Item) -> JSON) -> [Item] {
        guard let number = strategy.rowNumber else { return items }
        return items.map { item in
            let document: JSON = read(item)
            return (number: number(document), name: document.name.string ?? "", item: item)
        }.sorted { ($0.number, $0.name) < ($1.number, $1.name) }.map(\.item)
    }

    /// The document's `PartialObjectMetadata`.
    package static func partialMetadata(_ document: JSON) -> JSON {
        [
            "kind": "PartialObjectMetadata", "apiVersion": "meta.k8s.io/v1",
            "metadata": document["metadata"] ?? [:],
        ]
    }
}
