import Base
import JSON
import Kubelet
import Objects
import Store
import StoreViews

/// What became of a command that this machine proposed.
struct FinishedCommand: Sendable {
    /// The entry in ``PendingTable`` that waited when it was applied.
    var number: Ticket
    var sequence: UInt64
    var result: TransactionResult
}

/// What the log tells the machine's own parts.
enum LogNews: Sendable {
    /// Entries were applied. Of some changed documents the values are known without reading their
    /// texts; `finished` says what became of writes of controllers and the kubelet.
    case applied([Change], [JSON?], finished: [FinishedCommand])
    /// The kubelet may go on: it has heard of all that was decided until then.
    case contact(Instant, tenure: UInt64)
}

extension NodeRole {
    /// Tells the node's own parts in the order of the log.
    mutating func tellNews(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        for item in exchange(&node.news, with: []) {
            switch item {
            case .applied(let changes, let values, let finished):
                if changes.contains(where: { DaemonView.isWatched($0.key) }) {
                    node.viewVersion += 1
                }
                onApplied(changes, values, finished, at: now, into: &out)
            case .contact(let instant, let tenure):
                node.stepKubelet(.contact(instant, tenure: tenure), at: now)
                node.connections.noteContact(instant, at: now)
            }
        }
    }
}

extension NodeCore {
    mutating func onObjectsChanged(
        _ objects: [(ObjectKey, JSON?)], at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        // The changes that a server applies meanwhile are older than what it has recalled.
        guard !isRecalling else { return }
        let values: [(ObjectKey, JSON?)] = objects.map {
            // Only the policies read other nodes' Pods, and they trim those themselves.
            ($0, $0.resource == .pods ? $1 : sharedPart($0, $1))
        }
        tellKubelet(values, at: now)
        updateNetwork(values, at: now, into: &out)
        updatePolicies(values)
    }

    /// Of an object that is not its own, a server's kubelet and network see no more than a worker
    /// is sent. So the test of any feature fails if ``SharedView`` lacks a field that it reads.
    func sharedPart(_ key: ObjectKey, _ json: JSON?) -> JSON? {
        guard let json else { return .none }
        let isShared: Bool =
            switch key.resource {
            case .nodes: key.name != configuration.name.text
            case .pods: Pod(json).nodeName != configuration.name.text
            case .services, .networkPolicies, .namespaces: true
            default: key == ClusterSettings.key && !observed.documents.contains(key)
            }
        return isShared ? SharedView.trimmed(Key(key), json, hasPolicies: true) : json
    }

    /// Whether somebody on this machine reads what a change left. Controllers read everything; a
    /// kubelet cares for little of what other machines do, and to parse all of that would cost a
    /// machine that does not lead more than to apply it.
    func isRead(_ key: ObjectKey, _ document: Document?) -> Bool {
        guard let document, !isReadByPolicies(key) else { return true }
        return switch key.resource {
        case .nodes, .services, .persistentVolumes: true
        case .pods: ownMention.isFound(in: document.bytes)
        default: observed.documents.contains(key) || key == ClusterSettings.key
        }
    }

    func objects(in range: KeyRange) -> [(ObjectKey, JSON)] {
        var objects: [(ObjectKey, JSON)] = []
        for (key, document) in localSnapshot.list(range, after: nil, limit: .max) {
            guard let key = objectKey(key), let json = document.parseObject() else { continue }
            objects.append((key, sharedPart(key, json) ?? json))
        }
        return objects
    }

    /// The API's name of a Store key; nil unless it is of a built-in resource.
    func objectKey(_ key: Key) -> ObjectKey? {
        resources[ResourceName(group: key.group, plural: key.resource)]
            .map { ObjectKey($0, namespace: key.namespace, name: key.name) }
    }
}
