import Base
import Objects

/// The types of objects, by what references to owners say of them.
enum OwnerTypes {
    private struct Name: Hashable {
        let group: Substring
        let kind: String
    }

    /// Those that every cluster has.
    static let builtIn: [Resource] = [
        .apiServices, .certificateSigningRequests, .clusterRoleBindings, .clusterRoles,
        .configMaps, .controllerRevisions, .cronJobs, .csiDrivers, .csiNodes,
        .csiStorageCapacities,
        .customResourceDefinitions, .daemonSets, .deployments, .endpointSlices, .endpoints,
        .events, .flowSchemas, .horizontalPodAutoscalers, .ingressClasses, .ingresses,
        .ipAddresses, .jobs, .leases, .limitRanges, .mutatingAdmissionPolicies,
        .mutatingAdmissionPolicyBindings, .mutatingWebhookConfigurations, .namespaces,
        .networkPolicies, .nodes, .persistentVolumeClaims, .persistentVolumes,
        .podDisruptionBudgets, .podPresets, .podTemplates, .pods, .priorityClasses,
        .priorityLevelConfigurations, .replicaSets, .replicationControllers, .resourceQuotas,
        .roleBindings, .roles, .runtimeClasses, .secrets, .serviceAccounts, .serviceCIDRs,
        .services, .statefulSets, .storageClasses, .validatingAdmissionPolicies,
        .validatingAdmissionPolicyBindings, .validatingWebhookConfigurations, .volumeAttachments,
        .volumeAttributesClasses, .deviceClasses, .resourceClaims, .resourceClaimTemplates,
        .resourceSlices,
    ]

    private static let resources = Dictionary(
        builtIn.map { (Name(group: $0.group[...], kind: $0.kind), $0) }) { first, _ in first }

    fileprivate static func builtIn(group: Substring, kind: String) -> Resource? {
        resources[Name(group: group, kind: kind)]
    }
}

extension ClusterState {
    func resource(of owner: OwnerReference) -> Resource? {
        resource(apiVersion: owner.apiVersion, kind: owner.kind)
    }

    /// Nil for a type that nobody serves.
    func resource(apiVersion: String, kind: String) -> Resource? {
        let parts = apiVersion.splitBytes(separator: "/")
        let group = parts.count > 1 ? parts[0] : ""
        return OwnerTypes.builtIn(group: group, kind: kind)
            ?? definitions(inGroup: String(group)).lazy.compactMap(\.resource).first {
                $0.kind == kind && $0.servedVersions.contains { $0 == parts.last ?? "" }
            }?.stored
    }
}
