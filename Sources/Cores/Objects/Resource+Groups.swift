/// Roles and who has them.
extension Resource {
    package static let roles = rbac("roles", "Role")
    package static let roleBindings = rbac("rolebindings", "RoleBinding")
    package static let clusterRoles = rbac("clusterroles", "ClusterRole", isNamespaced: false)
    package static let clusterRoleBindings = rbac(
        "clusterrolebindings", "ClusterRoleBinding", isNamespaced: false)

    private static func rbac(
        _ plural: String, _ kind: String, isNamespaced: Bool = true
    ) -> Resource {
        grouped("rbac.authorization.k8s.io", plural, kind, isNamespaced: isNamespaced)
    }
}

/// Which webhooks and policies judge writes.
extension Resource {
    package static let mutatingWebhookConfigurations = admission(
        "mutatingwebhookconfigurations", "MutatingWebhookConfiguration")
    package static let validatingWebhookConfigurations = admission(
        "validatingwebhookconfigurations", "ValidatingWebhookConfiguration")
    package static let mutatingAdmissionPolicies = admission(
        "mutatingadmissionpolicies", "MutatingAdmissionPolicy")
    package static let mutatingAdmissionPolicyBindings = admission(
        "mutatingadmissionpolicybindings", "MutatingAdmissionPolicyBinding")
    package static let validatingAdmissionPolicies = admission(
        "validatingadmissionpolicies", "ValidatingAdmissionPolicy")
    package static let validatingAdmissionPolicyBindings = admission(
        "validatingadmissionpolicybindings", "ValidatingAdmissionPolicyBinding")

    private static func admission(_ plural: String, _ kind: String) -> Resource {
        grouped("admissionregistration.k8s.io", plural, kind, isNamespaced: false)
    }
}

/// What brings traffic to Pods, or keeps it away.
extension Resource {
    package static let ingresses = networking("ingresses", "Ingress")
    package static let ingressClasses = networking(
        "ingressclasses", "IngressClass", isNamespaced: false)
    package static let networkPolicies = networking("networkpolicies", "NetworkPolicy")
    package static let serviceCIDRs = networking(
        "servicecidrs", "ServiceCIDR", isNamespaced: false)
    package static let ipAddresses = networking("ipaddresses", "IPAddress", isNamespaced: false)

    private static func networking(
        _ plural: String, _ kind: String, isNamespaced: Bool = true
    ) -> Resource {
        grouped("networking.k8s.io", plural, kind, isNamespaced: isNamespaced)
    }
}

/// Kinds of storage and the drivers behind them.
extension Resource {
    package static let storageClasses = storage("storageclasses", "StorageClass")
    package static let volumeAttachments = storage("volumeattachments", "VolumeAttachment")
    package static let volumeAttributesClasses = storage(
        "volumeattributesclasses", "VolumeAttributesClass")
    package static let csiDrivers = storage("csidrivers", "CSIDriver")
    package static let csiNodes = storage("csinodes", "CSINode")
    package static let csiStorageCapacities = storage(
        "csistoragecapacities", "CSIStorageCapacity", isNamespaced: true)

    private static func storage(
        _ plural: String, _ kind: String, isNamespaced: Bool = false
    ) -> Resource {
        grouped("storage.k8s.io", plural, kind, isNamespaced: isNamespaced)
    }
}

/// Devices and requests for them (dynamic resource allocation).
extension Resource {
    package static let deviceClasses: Resource = grouped(
        "resource.k8s.io", "deviceclasses", "DeviceClass", isNamespaced: false)
    package static let resourceClaims: Resource = grouped(
        "resource.k8s.io", "resourceclaims", "ResourceClaim")
    package static let resourceClaimTemplates: Resource = grouped(
        "resource.k8s.io", "resourceclaimtemplates", "ResourceClaimTemplate")
    package static let resourceSlices: Resource = grouped(
        "resource.k8s.io", "resourceslices", "ResourceSlice", isNamespaced: false)
}
