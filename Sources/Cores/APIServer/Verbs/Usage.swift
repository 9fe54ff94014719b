import APIResources
import APISchema
import Base
import JSON
import Objects
import Store

/// The Nodes or Pods whose usage a client wants to know; the machines' reports complete the answer.
package struct UsageQuery: Sendable, Equatable {
    struct Subject: Sendable, Equatable {
        var name: String
        var namespace: String
        var uid: String
        /// The machine that measures it.
        var node: String
        var labels: JSON?
    }

    let kind: UsageKind
    /// Nil for a list.
    let name: String?
    let subjects: [Subject]
    let format: ResponseFormat
    let wall: WallTime

    package static func == (left: UsageQuery, right: UsageQuery) -> Bool {
        left.kind == right.kind && left.name == right.name && left.subjects == right.subjects
    }

    /// - Parameter reports: by the names of the machines that have answered.
    package func response(_ reports: [String: UsageReport]) -> APIResponse {
        let items = subjects.compactMap { subject in
            reports[subject.node].flatMap { item(subject, $0) }
        }
        guard let name else { return respond(list(of: items)) }
        guard let first = items.first else {
            let resource = Resource(
                group: UsageKind.group, version: UsageKind.version,
                plural: kind.kind.lowercased(), kind: kind.kind, isNamespaced: kind.isNamespaced)
            let place = subjects.first?.namespace ?? ""
            return .status(.notFound(resource, place.isEmpty ? name : "\(place)/\(name)"))
        }
        return respond(format.rendered(first, kind.definition, now: wall))
    }

    private func respond(_ json: JSON) -> APIResponse {
        APIResponse(code: 200, contentType: format.contentType, body: format.bytes(of: json))
    }

    private func list(of items: [JSON]) -> JSON {
        if case .table(let include) = format.shape {
            return kind.definition.table(items, listMetadata: [:], include: include, now: wall)
        }
        return [
            "kind": .string(kind.kind + "List"),
            "apiVersion": .string(kind.definition.resource.apiVersion), "metadata": [:],
            "items": .array(items),
        ]
    }

    private func item(_ subject: Subject, _ report: UsageReport) -> JSON? {
        var metadata: JSON = [
            "name": .string(subject.name), "creationTimestamp": .string(wall.rfc3339),
        ]
        if kind.isNamespaced { metadata["namespace"] = .string(subject.namespace) }
        metadata["labels"] = subject.labels
        let milliseconds = report.windowMilliseconds
        var item: JSON = [
            "kind": .string(kind.kind),
            "apiVersion": .string(kind.definition.resource.apiVersion),
            "metadata": metadata, "timestamp": .string(report.time.rfc3339),
            "window": .string("\(milliseconds / 1_000).\(milliseconds % 1_000 / 100)s"),
        ]
        guard kind == .pods else {
            item["usage"] = report.machine.usage
            return item
        }
        guard let containers = report.pods[subject.uid] else { return nil }
        item["containers"] = .array(
            containers.sorted { $0.key < $1.key }.map {
                ["name": .string($0.key), "usage": $0.value.usage]
            })
        return item
    }
}

extension Evaluation {
    /// Finds whose usage is wanted; a Pod is measured where it runs.
    mutating func usage(
        _ kind: UsageKind, _ target: ResourceTarget, _ query: QueryParameters
    ) throws(StatusError) -> UsageQuery {
        let filter = try ObjectFilter(target, query, limits: configuration.limits)
        var subjects: [UsageQuery.Subject] = []
        func add(_ document: Document) {
            let json = document.parse()
            let metadata = json["metadata"] ?? [:]
            let name = metadata.text("name")
            let node = kind == .nodes ? name : json["spec"]?.text("nodeName") ?? ""
            guard !node.isEmpty, json["status"]?["phase"] != "Succeeded",
                json["status"]?["phase"] != "Failed"
            else { return }
            subjects.append(
                UsageQuery.Subject(
                    name: name, namespace: metadata.text("namespace"),
                    uid: metadata.text("uid"), node: node, labels: metadata["labels"]))
        }
        if target.name != nil {
            add(try existing(target))
        } else {
            for (key, document) in snapshot.list(filter.range, after: nil, limit: .max)
            where filter.matches(key, document) { add(document) }
        }
        return UsageQuery(
            kind: kind, name: target.name, subjects: subjects, format: format, wall: wall)
    }
}
