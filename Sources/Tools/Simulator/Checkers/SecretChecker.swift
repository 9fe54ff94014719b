import Base
import Daemon
import Gossip
import Identity
import JSON
import Objects
import Store
import Wire

/// A worker never receives a Secret that none of its Pods may use, the CA's keys, or more of
/// another node's Pod than NetworkPolicies need.
///
/// It searches the texts in the sender's Store, so it shares no code with what selects the view.
enum SecretChecker {
    static func check(_ frame: PeerFrame, from server: VirtualMachine, to worker: VirtualMachine)
        -> String?
    {
        guard case .batch(_, _, let batch) = try? FeedCodec.decodeServerMessage(frame.bytes)
        else { return nil }
        for entry in batch.entries {
            guard let document = entry.document,
                !mayHave(entry.key, document, worker: worker.name.text, server)
            else { continue }
            return "\(server.name) has sent \(entry.key) to the worker \(worker.name)"
        }
        return nil
    }

    private static func mayHave(
        _ key: Key, _ document: Document, worker: String, _ server: VirtualMachine
    ) -> Bool {
        let json: JSON = (try? JSON(parsing: document.bytes)) ?? [:]
        switch key.resource {
        case "secrets":
            let range: KeyRange = .namespace(group: "", resource: "pods", namespace: key.namespace)
            let pods: [Document] =
                server.core?.store.snapshot.list(range).map(\.document) ?? []
            return pods.contains { document in
                let pod: Pod = Pod((try? JSON(parsing: document.bytes)) ?? [:])
                return pod.nodeName == worker && pod.spec.text.containsBytes("\"\(key.name)\"")
                    && pod.metadata.annotations["kubernetes.io/config.mirror"] == nil
            }
        case "pods":
            return Pod(json).nodeName == worker || Pod(json).containers.allSatisfy(\.image.isEmpty)
        case Keyring.key.resource:
            return Keyring(json)?.authorities.allSatisfy {
                $0.vault.ciphertext.isEmpty && $0.vault.keys.isEmpty
            } == true
        default: return true
        }
    }
}
