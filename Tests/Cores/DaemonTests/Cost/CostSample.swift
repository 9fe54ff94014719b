import Base
import Control
import JSON

/// An object that the cost test writes, among many like it and like every other sample.
struct CostSample {
    enum Bystanders {
        case everywhere
        /// Each one affects its whole namespace.
        case inOtherNamespaces
        case none(because: String)
    }

    /// The group, version and plural, such as `apps/v1/deployments`.
    let resource: String
    let title: String
    /// The members of the object. `<id>` is the same for objects that belong together, `<name>` is
    /// the object's own name, and `<n>` and `<ip>` are unique to the ID.
    let members: String
    var metadata: String
    var name: String
    var bystanders: Bystanders
    /// A merge patch, in addition to the change of a label that every sample gets.
    var update: String?
    /// Why a write of it concerns the bystanders.
    var concernsAll: String?

    init(
        _ resource: String, _ variant: String? = nil, _ members: String = "",
        metadata: String = "", name: String? = nil, bystanders: Bystanders = .everywhere,
        update: String? = nil, concernsAll: String? = nil
    ) {
        self.resource = resource
        title = variant ?? String(resource.split(separator: "/").last ?? "")
        self.members = members
        self.metadata = metadata
        self.name = name ?? "\(title.prefix(20))-<id>"
        self.bystanders = bystanders
        self.update = update
        self.concernsAll = concernsAll
    }

    static func id(_ number: Int) -> String { "object-number-\(10_000 + number)" }

    func name(_ number: Int) -> String { Self.fill(name, number) }

    func body(_ number: Int, kind: String) -> String {
        let version: String = resource.split(separator: "/").dropLast().joined(separator: "/")
        let meta: String = #""name":"<name>""# + (metadata.isEmpty ? "" : ",\(metadata)")
        let text: String =
            #"{"apiVersion":"\#(version)","kind":"\#(kind)","metadata":{\#(meta)}"#
            + (members.isEmpty ? "}" : ",\(members)}")
        return Self.fill(text.replacing("<name>", with: name), number)
    }

    private static func fill(_ text: String, _ number: Int) -> String {
        text.replacing("<id>", with: id(number)).replacing("<n>", with: String(number))
            .replacing("<ip>", with: "\(number / 250).\(number % 250 + 1)")
    }
}

extension ControllerName {
    /// The title of a sample that makes the controller work. A new controller must name one.
    var costSample: String {
        switch self {
        case .bootstrap, .nodeAddresses, .nodeLifecycle, .nodeLeases, .encryption,
            .connectionResets:
            "nodes"
        case .leaseRelease: "leases"
        case .podGarbage, .scheduler, .relocation, .drain: "pods"
        case .deployment, .warmImages: "deployments"
        case .replicaSet: "replicasets"
        case .replication: "replicationcontrollers"
        case .statefulSet, .mobility, .volumeUse: "statefulsets"
        case .daemonSet: "daemonsets"
        case .job, .garbage, .stuckDeletions: "jobs"
        case .cronJob: "cronjobs"
        case .ephemeralClaims: "ephemeral-pods"
        case .claims, .storageProtection: "persistentvolumeclaims"
        case .volumes: "persistentvolumes"
        case .attach, .detach: "volumeattachments"
        case .endpoints, .serviceAddresses: "services"
        case .endpointMirrors: "endpoints"
        case .disruption: "poddisruptionbudgets"
        case .autoscaler: "horizontalpodautoscalers"
        case .serviceAccount, .namespace, .migrations: "namespaces"
        case .accountTokens: "token-secrets"
        case .certificates: "certificatesigningrequests"
        case .loadBalancers: "load-balancers"
        case .roleAggregation: "aggregated-roles"
        case .flowSchemas: "flowschemas"
        case .quota: "resourcequotas"
        case .definitions: "customresourcedefinitions"
        case .apiServices: "apiservices"
        case .eventExpiry: "events"
        }
    }
}
