/// Member names that are met in nearly every document of Kubernetes and are too long to lie in a
/// `String` itself. The parser hands these texts out, so reading them allocates nothing.
enum JSONNames {
    /// The known name of these bytes.
    static func name(_ bytes: UnsafeBufferPointer<UInt8>, _ mark: UInt32) -> String? {
        let slot = table[Int(mark & slotMask)]
        guard slot.mark == mark else { return nil }
        // One mark is no proof.
        let isSame = slot.name.utf8.withContiguousStorageIfAvailable { PlainText.isSame($0, bytes) }
        return isSame == true ? slot.name : nil
    }

    private static let slotMask: UInt32 = 1_023

    /// A name whose place is taken by another one is read like any unknown one.
    private static let table: [(mark: UInt32, name: String)] = {
        var table = [(mark: UInt32, name: String)](
            repeating: (0, ""), count: Int(slotMask) + 1)
        for name in known {
            let mark = JSONMarks.mark(of: name)
            table[Int(mark & slotMask)] = (mark, name)
        }
        return table
    }()

    private static let known: [String] = [
        "creationTimestamp", "f:creationTimestamp", "deletionTimestamp", "f:deletionTimestamp",
        "deletionGracePeriodSeconds", "f:deletionGracePeriodSeconds", "blockOwnerDeletion",
        "f:blockOwnerDeletion", "terminationGracePeriodSeconds", "f:terminationGracePeriodSeconds",
        "automountServiceAccountToken", "f:automountServiceAccountToken", "serviceAccountName",
        "f:serviceAccountName", "deprecatedServiceAccount", "f:deprecatedServiceAccount",
        "imagePullSecrets", "f:imagePullSecrets", "terminationMessagePath",
        "f:terminationMessagePath", "terminationMessagePolicy", "f:terminationMessagePolicy",
        "ephemeralContainers", "f:ephemeralContainers", "enableServiceLinks",
        "f:enableServiceLinks", "preemptionPolicy", "f:preemptionPolicy", "tolerationSeconds",
        "f:tolerationSeconds", "activeDeadlineSeconds", "f:activeDeadlineSeconds",
        "initialDelaySeconds", "f:initialDelaySeconds", "successThreshold", "f:successThreshold",
        "failureThreshold", "f:failureThreshold", "lastTransitionTime", "f:lastTransitionTime",
        "containerStatuses", "f:containerStatuses", "initContainerStatuses",
        "f:initContainerStatuses", "ephemeralContainerStatuses", "f:ephemeralContainerStatuses",
        "persistentVolumeClaim", "f:persistentVolumeClaim", "volumeClaimTemplates",
        "f:volumeClaimTemplates", "progressDeadlineSeconds", "f:progressDeadlineSeconds",
        "revisionHistoryLimit", "f:revisionHistoryLimit", "observedGeneration",
        "f:observedGeneration", "availableReplicas", "f:availableReplicas", "unavailableReplicas",
        "f:unavailableReplicas", "fullyLabeledReplicas", "f:fullyLabeledReplicas",
        "allocatedResources", "f:allocatedResources", "topologySpreadConstraints",
        "f:topologySpreadConstraints", "whenUnsatisfiable", "f:whenUnsatisfiable",
        "matchExpressions", "f:matchExpressions", "nodeSelectorTerms", "f:nodeSelectorTerms",
        "requiredDuringSchedulingIgnoredDuringExecution",
        "f:requiredDuringSchedulingIgnoredDuringExecution",
        "preferredDuringSchedulingIgnoredDuringExecution",
        "f:preferredDuringSchedulingIgnoredDuringExecution", "allowPrivilegeEscalation",
        "f:allowPrivilegeEscalation", "readOnlyRootFilesystem", "f:readOnlyRootFilesystem",
        "shareProcessNamespace", "f:shareProcessNamespace", "externalTrafficPolicy",
        "f:externalTrafficPolicy", "internalTrafficPolicy", "f:internalTrafficPolicy",
        "f:sessionAffinity", "publishNotReadyAddresses", "f:publishNotReadyAddresses",
        "f:holderIdentity", "leaseDurationSeconds", "f:leaseDurationSeconds", "reportingComponent",
        "f:reportingComponent", "reportingInstance", "f:reportingInstance", "reportingController",
        "f:reportingController", "f:ownerReferences", "f:resourceVersion", "f:imagePullPolicy",
        "f:securityContext", "f:readinessProbe", "f:initContainers", "f:updateStrategy",
        "f:firstTimestamp", "f:involvedObject", "podManagementPolicy", "f:podManagementPolicy",
        "serviceAccountToken", "f:serviceAccountToken", "expirationSeconds", "f:expirationSeconds",
        "kubernetes.io/metadata.name", "app.kubernetes.io/name", "app.kubernetes.io/instance",
        "kubectl.kubernetes.io/last-applied-configuration",
    ]
}
