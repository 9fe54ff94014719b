/// The types of `k8s.io/api/core/v1`.
enum CoreV1 {}

/// The types of `k8s.io/api/admissionregistration/v1`.
enum AdmissionregistrationV1 {}

/// The types of `k8s.io/kube-aggregator/pkg/apis/apiregistration/v1`.
enum ApiregistrationV1 {}

/// The types of `k8s.io/api/apps/v1`.
enum AppsV1 {}

/// The types of `k8s.io/api/discovery/v1`.
enum DiscoveryV1 {}

/// The types of `k8s.io/api/coordination/v1`.
enum CoordinationV1 {}

/// The types of `k8s.io/api/autoscaling/v1`.
enum AutoscalingV1 {}

/// The types of `k8s.io/api/autoscaling/v2`.
enum AutoscalingV2 {}

/// The types of `k8s.io/api/batch/v1`.
enum BatchV1 {}

/// The types of `k8s.io/api/certificates/v1`.
enum CertificatesV1 {}

/// The types of `k8s.io/api/events/v1`.
enum EventsV1 {}

/// The types of `k8s.io/api/flowcontrol/v1`.
enum FlowcontrolV1 {}

/// The types of `k8s.io/api/networking/v1`.
enum NetworkingV1 {}

/// The types of `k8s.io/api/node/v1`.
enum NodeV1 {}

/// The types of `k8s.io/api/policy/v1`.
enum PolicyV1 {}

/// The types of `k8s.io/api/rbac/v1`.
enum RBACV1 {}

/// The types of `k8s.io/api/scheduling/v1`.
enum SchedulingV1 {}

/// The types of `k8s.io/api/settings/v1alpha1`, which Kubernetes had until 1.20.
enum SettingsV1Alpha1 {}

/// The types of `k8s.io/api/storage/v1`.
enum StorageV1 {}

/// The types of `k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1`.
enum ApiextensionsV1 {}

extension APIPackage {
    static let apiextensions = APIPackage.custom(
        prefix: "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.")
    static let authentication = APIPackage.custom(prefix: "io.k8s.api.authentication.v1.")
    static let authorization = APIPackage.custom(prefix: "io.k8s.api.authorization.v1.")
}
