extension ResourceRegistry {
    /// The resources that are part of podmesh itself.
    package static let builtIn = ResourceRegistry(
        core + workloads + policies + networking + storage + devices
            + [.customResourceDefinitions, .apiServices])

    private static let core: [ResourceDefinition] = [
        .bindings, .componentStatuses, .configMaps, .endpoints, .events, .limitRanges,
        .namespaces, .nodes,
        .persistentVolumeClaims, .persistentVolumes, .pods, .podTemplates,
        .replicationControllers, .resourceQuotas, .secrets, .serviceAccounts, .services,
    ]

    private static let workloads: [ResourceDefinition] = [
        .controllerRevisions, .daemonSets, .deployments, .replicaSets, .statefulSets,
        .horizontalPodAutoscalers, .horizontalPodAutoscalersV1, .cronJobs, .jobs, .podPresets,
    ]

    private static let policies: [ResourceDefinition] = [
        .certificateSigningRequests, .leases, .eventsV1, .flowSchemas,
        .priorityLevelConfigurations, .podDisruptionBudgets, .clusterRoleBindings,
        .clusterRoles, .roleBindings, .roles, .priorityClasses, .runtimeClasses,
        .mutatingAdmissionPolicies, .mutatingAdmissionPolicyBindings,
        .mutatingWebhookConfigurations, .validatingAdmissionPolicies,
        .validatingAdmissionPolicyBindings, .validatingWebhookConfigurations,
    ]

    private static let networking: [ResourceDefinition] = [
        .endpointSlices, .ingressClasses, .ingresses, .ipAddresses, .networkPolicies,
        .serviceCIDRs,
    ]

    private static let storage: [ResourceDefinition] = [
        .csiDrivers, .csiNodes, .csiStorageCapacities, .storageClasses, .volumeAttachments,
        .volumeAttributesClasses,
    ]

    private static let devices: [ResourceDefinition] = [
        .deviceClasses, .resourceClaims, .resourceClaimTemplates, .resourceSlices,
    ]
}
