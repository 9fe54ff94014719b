import APIServer
import Base
import Diagnosis
import HostSystem
import JSON
import Objects
import PodLogs
import Store
import StoreViews

extension Inspection {
    /// The object that the request has been authorized for.
    var subject: ObjectKey? {
        get throws(StatusError) {
            guard let resource = self["resource"] else { return nil }
            return try Subject.key("\(resource)/\(self["name"] ?? "")", in: self["namespace"] ?? "")
        }
    }
}

extension LogQuery {
    init(namespace: String, in snapshot: Snapshot) {
        self.init(namespace: namespace)
        let metadata: ObjectMeta? = snapshot[ObjectKey(.namespaces, name: namespace)]?
            .parseObject()?["metadata"].map(ObjectMeta.init)
        (namespaceUID, namespaceCreatedAt) = (metadata?.uid, metadata?.creationTimestamp)
    }

    init(_ inspection: Inspection, in snapshot: Snapshot) throws(StatusError) {
        self.init(namespace: inspection["namespace"] ?? "", in: snapshot)
        try Subject.check(namespace: namespace)
        var selectors: [String] = [inspection["selector"] ?? ""]
        if let key = try inspection.subject {
            let scope: (workloads: [String], selector: String) =
                try Evidence(snapshot, at: .now).logScope(of: key)
            (pod, workloads) = (key.resource == .pods ? key.name : nil, scope.workloads)
            selectors.append(scope.selector)
        }
        selector = selectors.filter { !$0.isEmpty }.joined(separator: ",")
        (container, grep) = (inspection["container"], inspection["grep"])
        guard selector.utf8.count + (container?.utf8.count ?? 0) <= 4_096 else {
            throw StatusError(.badRequest, "--selector or --container is too long")
        }
        _ = (try LabelExpression(parsing: selector), try matcher())
        follows = inspection["follow"] != nil
        if let text = inspection["tail"] {
            tail = Int(text)
            guard (0...Self.tailMax).contains(tail ?? -1) else {
                throw StatusError(.badRequest, "--tail takes a number from 0 to \(Self.tailMax)")
            }
        }
        guard let text = inspection["since"] else { return }
        since = Self.duration(text)
        guard since ?? .zero > .zero else {
            throw StatusError(.badRequest, "--since takes a duration such as 90s, 1h30m or 2d")
        }
    }

    /// As Go reads it, after any days.
    private static func duration(_ text: String) -> Span? {
        let parts: [String] =
            text.splitBytes(separator: "d", maxSplits: 1, omittingEmptySubsequences: false).map(
                String.init)
        guard parts.count == 2 else { return try? GoDuration.parse(text) }
        guard let days = try? GoDuration.parse(parts[0] + "h"),
            let rest = try? GoDuration.parse(parts[1].isEmpty ? "0" : parts[1])
        else { return nil }
        return days * 24 + rest
    }
}
