/// The types of `k8s.io/api/core/v1`.
package enum CoreV1 {}

/// The types of `k8s.io/api/admissionregistration/v1`.
package enum AdmissionregistrationV1 {}

/// The types of `k8s.io/kube-aggregator/pkg/apis/apiregistration/v1`.
package enum ApiregistrationV1 {}

/// The types of `k8s.io/api/apps/v1`.
package enum AppsV1 {}

/// The types of `k8s.io/api/discovery/v1`.
package enum DiscoveryV1 {}

/// The types of `k8s.io/api/coordination/v1`.
package enum CoordinationV1 {}

/// The types of `k8s.io/api/autoscaling/v1`.
package enum AutoscalingV1 {}

/// The types of `k8s.io/api/autoscaling/v2`.
package enum AutoscalingV2 {}

/// The types of `k8s.io/api/batch/v1`.
package enum BatchV1 {}

/// The types of `k8s.io/api/certificates/v1`.
package enum CertificatesV1 {}

/// The types of `k8s.io/api/events/v1`.
package enum EventsV1 {}

/// The types of `k8s.io/api/flowcontrol/v1`.
package enum FlowcontrolV1 {}

/// The types of `k8s.io/api/networking/v1`.
package enum NetworkingV1 {}

/// The types of `k8s.io/api/node/v1`.
package enum NodeV1 {}

/// The types of `k8s.io/api/policy/v1`.
package enum PolicyV1 {}

/// The types of `k8s.io/api/rbac/v1`.
package enum RBACV1 {}

/// The types of `k8s.io/api/resource/v1`.
package enum ResourceV1 {}

/// The types of `k8s.io/api/scheduling/v1`.
package enum SchedulingV1 {}

/// The types of `k8s.io/api/settings/v1alpha1`, which Kubernetes had until 1.20.
package enum SettingsV1Alpha1 {}

/// The types of `k8s.io/api/storage/v1`.
package enum StorageV1 {}

/// The types of `k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1`.
package enum ApiextensionsV1 {}

extension APIPackage {
    package static let apiextensions = APIPackage.custom(
        prefix: "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.")
    package static let authentication = APIPackage.custom(prefix: "io.k8s.api.authentication.v1.")
    package static let authorization = APIPackage.custom(prefix: "io.k8s.api.authorization.v1.")
    package static let resource: APIPackage = .custom(prefix: "io.k8s.api.resource.v1.")
}
