import APIResources
import JSON
import Objects
import Store

/// What a write must pass, and what it gets, besides the rules of its own type.
struct AdmissionPlugin: Sendable {
    typealias Step = @Sendable (inout AdmittedWrite, inout Evaluation) throws(StatusError) -> Void

    /// Whose writes it hears of; nil for those of all.
    var resources: [Resource]?
    /// Prepares a new document for the defaults of its type.
    var beforeCreate: Step?
    /// Completes a new document, and claims what belongs to it alone.
    var onCreate: Step?
    /// Gives a replacement what its writer need not know, before anybody compares it with the old.
    var beforeUpdate: Step?
    var onUpdate: Step?
    /// Judges a document that is complete and valid, and changes nothing of it.
    var validate: Step?
    /// Gives back what an object had claimed, in the transaction that removes it.
    var onRemove: (@Sendable (JSON, inout Writes, Evaluation) -> Void)?

    /// All plugins, in the order in which they are asked. Quotas come last, so that nothing is
    /// charged for what another one refuses.
    private static let chain: [AdmissionPlugin] = [
        .claimExpansion, .limitDefaults, .limitRanger, .serviceAccount, .podPreset,
        .taintNodesByCondition, .defaultTolerationSeconds, .podPriority, .globalDefaultPriority,
        .runtimeClass, .podTopologyLabels, .qualityOfService, .podSecurity, .securityLabels,
        .podResize, .defaultStorageClass, .claimProtection, .volumeProtection, .volumePhase,
        .defaultIngressClass, .serviceAddresses, .certificateRequests, .escalation,
        .deviceAdminAccess, .resourceClaimStatus, .deviceTaintTimes,
        .denyExternalIPs, .policyTypes, .parameterRights, .quotaUsage, .resourceQuota,
    ]

    private static let chainForAll: [AdmissionPlugin] = chain.filter { $0.resources == nil }
    private static let chains: [Resource: [AdmissionPlugin]] = Dictionary(
        uniqueKeysWithValues: Set(chain.flatMap { $0.resources ?? [] }).map { resource in
            (resource, chain.filter { $0.resources?.contains(resource) ?? true })
        })

    static func chain(for resource: Resource) -> [AdmissionPlugin] {
        chains[resource] ?? chainForAll
    }
}

extension ResourceDefinition {
    /// The plugins that hear of its writes, in their order.
    var admission: [AdmissionPlugin] { AdmissionPlugin.chain(for: resource) }
}

/// A write on its way through the plugins.
struct AdmittedWrite {
    var document: JSON
    /// Nil for a new object.
    let old: JSON?
    let target: ResourceTarget
    var writes: Writes

    var subresource: String? { target.subresource?.name }

    /// Whether the write goes to the object itself and changes that member.
    func changes(_ member: String) -> Bool {
        subresource == nil && document[member] != old?[member]
    }
}

extension Evaluation {
    /// Takes one step of each plugin that hears of the target.
    mutating func admit(
        _ step: (AdmissionPlugin) -> AdmissionPlugin.Step?, _ document: inout JSON,
        replacing old: JSON?, _ target: ResourceTarget, _ writes: inout Writes
    ) throws(StatusError) {
        var write = AdmittedWrite(document: document, old: old, target: target, writes: writes)
        // Held once, they are changed in place.
        (document, writes) = (.null, Writes())
        defer { (document, writes) = (write.document, write.writes) }
        for plugin in target.definition.admission { try step(plugin)?(&write, &self) }
    }

    /// What is only reported of an object, such as its status, is not judged.
    mutating func checkAdmission(
        _ document: inout JSON, replacing old: JSON?, _ target: ResourceTarget,
        _ writes: inout Writes
    ) throws(StatusError) {
        guard [nil, "resize", "ephemeralcontainers"].contains(target.subresource?.name) else {
            return
        }
        try admit(\.validate, &document, replacing: old, target, &writes)
    }
}

extension Resource {
    /// The key of a document of this resource.
    func key(namespace: String = "", name: String) -> Key {
        Key(group: group, resource: plural, namespace: namespace, name: name)
    }
}
