package import JSON

/// A named type of the API: the one declaration of its fields. Instances are made once, as
/// `static let`, and shared by every use.
package final class ObjectSchema: Sendable {
    package let package: APIPackage
    /// The type's own name, such as `PodSpec`.
    package let name: String
    package let description: String
    package let fields: [Field]
    /// What a strategic merge patch does with the fields that it does not name.
    package let patchStrategy: PatchStrategy
    /// Whether server-side apply owns the object as one value (`x-kubernetes-map-type: atomic`).
    package let isAtomic: Bool
    /// The declared type, where this one stands for it in a field that owns it part by part.
    package let declared: ObjectSchema?
    /// Fields that a document must hold and that may not be empty.
    let requiredFields: [Field]
    /// Fields that have a default, or whose type may hold some.
    let defaultedFields: [Field]
    /// How the type goes over the wire in Protocol Buffers; nil when no client sends it.
    package let numbers: MessageNumbers?
    private let table: FieldTable

    package init(
        _ package: APIPackage, _ name: String, _ description: String,
        patchStrategy: PatchStrategy = .merge, isAtomic: Bool = false,
        declared: ObjectSchema? = nil, @FieldListBuilder _ fields: () -> [Field]
    ) {
        self.package = package
        self.name = name
        self.description = description
        let numbers = MessageNumbers.all[package.definitionPrefix + name]
        self.numbers = numbers
        self.fields = fields().map { Field($0, numbers) }
        self.patchStrategy = patchStrategy
        self.isAtomic = isAtomic
        self.declared = declared
        requiredFields = self.fields.filter { $0.isRequired && !$0.mayBeEmpty }
        defaultedFields = self.fields.filter { $0.default != nil || $0.holdsDefaults }
        table = FieldTable(self.fields.map(\.name))
    }

    /// The type for a field whose parts have owners by themselves, though it is atomic elsewhere.
    package var granular: ObjectSchema {
        ObjectSchema(package, name, description, patchStrategy: patchStrategy, declared: self) {
            fields
        }
    }

    package func field(_ name: String) -> Field? {
        table.position(of: name).map { fields[$0] }
    }

    /// The name of the definition in OpenAPI documents, such as `io.k8s.api.core.v1.PodSpec`.
    package var definitionName: String { package.definitionPrefix + name }

    /// The type as Go prints it in decoding errors, such as `v1.PodSpec`.
    var goName: String { "\(package.goName).\(name)" }
}

/// One field of a type. It is a class because walks over documents look fields up all the time, and
/// a reference is handed out at less cost than its parts.
package final class Field: Sendable {
    package let name: String
    package let schema: Schema
    package let description: String
    /// A required field must be present and, for strings, lists and numbers, not be empty.
    package let isRequired: Bool
    /// Whether documents without the required field are good all the same: Kubernetes tells clients
    /// that it is there, and does not ask for it.
    let mayBeEmpty: Bool
    /// What is said of a document without a required field, beside that it is required.
    let missing: String
    /// Whether server-side apply owns the map in the field as one value (`+mapType=atomic`).
    package let isAtomic: Bool
    /// What the server fills in when a document leaves the field out.
    package let `default`: JSON?
    /// Whether a value of the field may hold fields that have defaults.
    let holdsDefaults: Bool
    /// Whether validation has anything to look at in a value of the field.
    let isJudged: Bool
    /// Whether a zero, false, or empty value is the same as none (Go's `omitempty` where there is
    /// no pointer): Kubernetes never shows one, so the Store never holds one.
    let omitsZero: Bool
    /// Whether Go holds the value behind a pointer, so that an empty text is a value like another.
    let isPointer: Bool

    package init(
        _ name: String, _ schema: Schema, _ description: String, required: Bool = false,
        mayBeEmpty: Bool = false, missing: String = "", atomic: Bool = false,
        default: JSON? = nil
    ) {
        self.name = name
        self.schema = schema
        self.description = description
        self.isRequired = required
        self.mayBeEmpty = mayBeEmpty
        self.missing = missing
        isAtomic = atomic
        holdsDefaults = schema.holdsDefaults
        isJudged = schema.isJudged
        self.default = `default`.map { schema.completed($0) ?? $0 }
        omitsZero = false
        isPointer = false
    }

    /// The field as part of a type, which settles what it leaves out.
    fileprivate init(_ field: Field, _ numbers: MessageNumbers?) {
        name = field.name
        schema = field.schema
        description = field.description
        isRequired = field.isRequired
        mayBeEmpty = field.mayBeEmpty
        missing = field.missing
        isAtomic = field.isAtomic
        holdsDefaults = field.holdsDefaults
        isJudged = field.isJudged
        omitsZero = field.isOmitted(by: numbers)
        isPointer = numbers?.keepsZero(name) ?? false
        // Go writes such a field whatever it holds, and generated clients fail without it.
        self.default = field.default ?? (isRequired && !isPointer ? schema.zero : nil)
    }

    private func isOmitted(by numbers: MessageNumbers?) -> Bool {
        // Who empties this list says that nobody is to own anything.
        guard !isRequired, name != "managedFields" else { return false }
        return switch schema {
        case .list, .map: numbers?.omitsZero(name) ?? true
        case .string, .choice, .boolean, .integer, .number, .bytes:
            numbers?.omitsZero(name) ?? false
        case .object, .quantity, .intOrString, .time, .any, .userSchema: false
        }
    }

    package convenience init(
        _ name: String, _ type: ObjectSchema, _ description: String, required: Bool = false,
        default: JSON? = nil
    ) {
        self.init(name, .object(type), description, required: required, default: `default`)
    }
}

@resultBuilder
package enum FieldListBuilder {
    package static func buildBlock(_ fields: [Field]...) -> [Field] { fields.flatMap { $0 } }
    package static func buildExpression(_ field: Field) -> [Field] { [field] }
    package static func buildExpression(_ fields: [Field]) -> [Field] { fields }
}

/// Where Kubernetes declares a type; it makes the name of its OpenAPI definition.
package enum APIPackage: Sendable {
    case core, apps, batch, discovery, coordination, autoscaling, autoscalingV2, policy
    case networking, rbac, scheduling, node, storage, certificates, meta, util, quantity
    case settings, events, flowcontrol, admissionregistration, apiregistration
    case custom(prefix: String)

    package static let runtime = APIPackage.custom(prefix: "io.k8s.apimachinery.pkg.runtime.")

    package var definitionPrefix: String {
        switch self {
        case .core: "io.k8s.api.core.v1."
        case .admissionregistration: "io.k8s.api.admissionregistration.v1."
        case .apiregistration: "io.k8s.kube-aggregator.pkg.apis.apiregistration.v1."
        case .apps: "io.k8s.api.apps.v1."
        case .discovery: "io.k8s.api.discovery.v1."
        case .coordination: "io.k8s.api.coordination.v1."
        case .autoscaling: "io.k8s.api.autoscaling.v1."
        case .autoscalingV2: "io.k8s.api.autoscaling.v2."
        case .batch: "io.k8s.api.batch.v1."
        case .certificates: "io.k8s.api.certificates.v1."
        case .networking: "io.k8s.api.networking.v1."
        case .node: "io.k8s.api.node.v1."
        case .policy: "io.k8s.api.policy.v1."
        case .rbac: "io.k8s.api.rbac.v1."
        case .scheduling: "io.k8s.api.scheduling.v1."
        case .events: "io.k8s.api.events.v1."
        case .flowcontrol: "io.k8s.api.flowcontrol.v1."
        case .settings: "io.k8s.api.settings.v1alpha1."
        case .storage: "io.k8s.api.storage.v1."
        case .meta: "io.k8s.apimachinery.pkg.apis.meta.v1."
        case .util: "io.k8s.apimachinery.pkg.util.intstr."
        case .quantity: "io.k8s.apimachinery.pkg.api.resource."
        case .custom(let prefix): prefix
        }
    }

    /// The name of the Go package.
    var goName: String {
        switch self {
        case .util: "intstr"
        case .quantity: "resource"
        case .autoscalingV2: "v2"
        case .settings: "v1alpha1"
        default: "v1"
        }
    }
}

extension Schema {
    /// What Go holds in a scalar to which nothing was assigned.
    fileprivate var zero: JSON? {
        switch self {
        case .string, .choice: ""
        case .integer: 0
        case .boolean: false
        default: nil
        }
    }

    /// Whether a value of this shape may hold fields that have defaults.
    var holdsDefaults: Bool {
        switch self {
        case .object(let type): !type.defaultedFields.isEmpty
        case .list(let element, _): element.holdsDefaults
        case .map(let element, _): element.holdsDefaults
        default: false
        }
    }
}
