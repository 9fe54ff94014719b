import Base
import JSON
import Kubelet
import Objects
import Services
import Store
import StoreViews

/// What this machine makes of the cluster's NetworkPolicies.
struct PolicyState: Sendable {
    /// Nil while the cluster has none: then nothing is kept for them, and no rule exists.
    var policies: NetworkPolicies?
    /// Nil when they know all Pods.
    var load: Load?
    /// The shell may have other rules than those of now; so it has when it starts.
    var isStale = false
    /// The Store is known to be current, or nobody can say what is.
    var isFollowing = false

    struct Load: Sendable {
        /// The last Pod that the policies were told of.
        var last: Key?
    }
}

extension NodeCore {
    /// Begins anew with what the Store says now.
    mutating func restartPolicies() {
        policyState = PolicyState(isStale: true, isFollowing: true)
        let documents = objects(in: KeyRange(.networkPolicies))
        guard !documents.isEmpty else { return }
        policyState.policies = NetworkPolicies(bridge: configuration.bridge)
        policyState.load = PolicyState.Load()
        let node = ObjectKey(.nodes, name: configuration.name.text)
        let others = objects(in: KeyRange(.namespaces)) + [(node, object(node) ?? [:])]
        for (key, json) in documents + others { notePolicies(of: key, json) }
        loadPolicies()
    }

    /// Tells the policies of the next Pods of the Store; of a small one of all at once. Changes are
    /// told as they come, so each part is read from the newest state.
    mutating func loadPolicies() {
        guard let load = policyState.load else { return }
        let countMax = configuration.limits.policyLoadMax
        let part = localSnapshot.list(
            KeyRange(.pods), after: load.last, limit: countMax)
        for (key, document) in part {
            guard let key = objectKey(key), let json = document.parseObject() else { continue }
            notePolicies(of: key, json)
        }
        let isWhole = part.count < countMax
        policyState.load = isWhole ? nil : PolicyState.Load(last: part.last?.key)
    }

    /// Whether the policies want to know of a changed document.
    func isReadByPolicies(_ key: ObjectKey) -> Bool {
        switch key.resource {
        case .networkPolicies: true
        case .pods, .namespaces: policyState.policies != nil
        default: false
        }
    }

    mutating func updatePolicies(_ objects: [(ObjectKey, JSON?)]) {
        guard policyState.policies != nil else {
            // The first policy; the Store holds all that it is about.
            let isFirst = objects.contains { $0.0.resource == .networkPolicies && $0.1 != nil }
            if isFirst, policyState.isFollowing { restartPolicies() }
            return
        }
        for (key, json) in objects { notePolicies(of: key, json) }
        guard policyState.policies?.isEmpty == true else { return }
        policyState = PolicyState(isStale: true, isFollowing: true)
    }

    /// The kubelet has given a Pod its network. The rules for it are made before its containers
    /// start, and before the API knows the address.
    mutating func notePolicies(of sandbox: SandboxState) {
        guard policyState.policies != nil else { return }
        let key = ObjectKey(.pods, namespace: sandbox.podNamespace, name: sandbox.podName)
        // One that is gone meanwhile would stay known for ever: nobody tells of its end again.
        guard let json = object(key) else { return }
        notePolicies(of: key, json)
    }

    private mutating func notePolicies(of key: ObjectKey, _ json: JSON?) {
        let address = key.resource == .pods ? kubelet.ownPod(key)?.address : nil
        let machine = configuration.name.text
        let json: JSON? = sharedPart(key, json)
        let isNews = policyState.policies?.update(key, json, on: machine, address: address)
        if isNews == true { policyState.isStale = true }
    }

    /// Tells the shell of sources that are complete. It makes the rules, off the daemon loop.
    mutating func publishPolicies(into out: inout Outbox<DaemonEffect>) {
        guard policyState.isStale, policyState.load == nil else { return }
        policyState.isStale = false
        var sources: PolicySources = policyState.policies?.sources ?? PolicySources()
        sources.isProvisional = !observed.hasStarted
        out.append(.setPolicyRules(sources))
    }
}
