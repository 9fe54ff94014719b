import APIResources
import APISchema
import Base
import JSON
import Objects
import Store

/// One evaluation of one request or write: what it may look at, and the choices that its query
/// makes. Each verb is an extension in a file of its own.
struct Evaluation: Sendable {
    let registry: ResourceRegistry
    let configuration: APIConfiguration
    let snapshot: Snapshot
    let wall: WallTime
    var random: Random
    var user = UserInfo.anonymous
    /// Set for a controller, which built-in admission trusts and policies and webhooks must not.
    var apparentUser: UserInfo?
    var admissionUser: UserInfo { apparentUser ?? user }
    /// The Pod to which the request's token is bound. The user's extras could be impersonated.
    var tokenPod: (key: ObjectKey, uid: String)?
    var authorizer = Authorizer()
    var isRestrictedToNode: Bool { user.isMachine && !user.isMaster }
    var worker: WorkerRestriction?
    var options = WriteOptions(manager: "")
    var format = ResponseFormat.json
    var contacts = MachineContacts()
    var lostNodes: Set<String> = []
    var indexes: SelectorIndexes?
    /// The admission policies in force.
    var admissionPolicies: Admitters<AdmissionPolicy> = Admitters()
    /// The steps that policies may still take before the evaluation pauses.
    var policySteps: Int = PolicyProgress.stepsPerTurn
    var pace: Pace = .unhurried
    /// The last key that the earlier transactions of a collection's deletion have dealt with.
    var deletedThrough: Key?
    /// Nil while no webhook judges writes.
    var webhooks: Admitters<Webhook>?
    /// Whom it asks; nil while there is nobody who could be.
    var inquiry: WebhookInquiry?
    /// What decoding has found in the body. It may explain a refusal: a field with a typo in its
    /// name is unknown, and missing.
    var decodingWarnings: [String] = []
    /// What admission tells the client besides the answer.
    var admissionWarnings: [String] = []
    /// Whether the write to a workload came through its `scale` subresource.
    var isScaling = false
    /// What admission notes for the audit log.
    var auditAnnotations: [AuditAnnotation] = []

    init(
        registry: ResourceRegistry, configuration: APIConfiguration, snapshot: Snapshot,
        wall: WallTime, random: Random
    ) {
        self.registry = registry
        self.configuration = configuration
        self.snapshot = snapshot
        self.wall = wall
        self.random = random
    }

    var now: String { wall.rfc3339 }

    /// Five characters of the alphabet that Kubernetes draws names from: no vowels, so no words,
    /// and no digits that look like letters.
    mutating func nameSuffix() -> String { Self.nameSuffix(from: &random) }

    static func nameSuffix(from random: inout Random) -> String {
        let alphabet = Array("bcdfghjklmnpqrstvwxz2456789".utf8)
        var bytes: [UInt8] = []
        for _ in 0..<5 { bytes.append(alphabet[random.below(alphabet.count)]) }
        return String(decoding: bytes, as: UTF8.self)
    }

    mutating func uuid() -> String { random.uuid() }

    func stored(_ resource: Resource, namespace: String = "", name: String) -> Document? {
        snapshot[
            Key(
                group: resource.group, resource: resource.plural, namespace: namespace,
                name: name)]
    }

    /// The document of a target with a name, or 404.
    mutating func existing(_ target: ResourceTarget) throws(StatusError) -> Document {
        guard let document = try current(target) else {
            throw .notFound(target.resource, target.name ?? "")
        }
        return document
    }

    /// The document of a target with a name, in the version that the target names.
    mutating func current(_ target: ResourceTarget) throws(StatusError) -> Document? {
        let definition = target.definition
        guard definition.constants.isEmpty else {
            return definition.constantSnapshot(at: snapshot.revision)
                .first { $0.key.name == target.name }?.document
        }
        guard let document = snapshot[target.key] else { return nil }
        return try served(document, as: definition)
    }

    /// What a client should know of a good document, behind what decoding found.
    func warnings(
        _ found: [String], of document: JSON, replacing old: JSON?, _ target: ResourceTarget
    ) -> [String] {
        guard options.isOfClient, target.subresource == nil else { return found }
        var found: [String] = found
        if target.definition.resource == .cronJobs {
            found += CronJob(document).clockChangeWarnings(in: configuration.zones, at: wall)
        }
        guard let old else { return found + target.definition.warningsOfNew(document) }
        return found + target.definition.strategy.warnings(document, old)
    }

    func pending(
        _ document: JSON, _ definition: ResourceDefinition, code: Int = 200,
        warnings: [String] = [], text: [UInt8]? = nil
    ) -> PendingResponse {
        PendingResponse(
            code: code, body: .document(document, definition), format: format,
            warnings: warnings + admissionWarnings, written: nil, wall: wall,
            text: definition.conversion?.keepsText ?? true ? text : nil)
    }

    func pending(plain document: JSON, code: Int = 200) -> PendingResponse {
        PendingResponse(
            code: code, body: .plain(document), format: format, warnings: admissionWarnings,
            written: nil, wall: wall)
    }
}

/// A remark on a request for the audit log, such as which policy a Pod was judged by.
package struct AuditAnnotation: Sendable, Equatable {
    var name: String
    var value: String
}

/// What a verb comes to before it is worded for HTTP or for a controller.
enum Planned: Sendable {
    /// Nothing is to be written; the document's revision is given.
    case answer(PendingResponse, Revision)
    case commit(Commit)
}

/// The query of a write.
struct WriteOptions: Sendable, Equatable {
    /// Who will own the fields that change.
    var manager: String
    var isDryRun = false
    var force = false
    /// Whether a client writes, who wants advice and keeps to stricter rules than podmesh's own
    /// parts.
    var isOfClient = false
    /// Whether the object comes from a backup, and so may be older than a rule.
    var isRestore: Bool = false
    var validation = FieldValidation.ignore
    /// What admission sees in `request.options`, apart from the kind and `dryRun`.
    var stated: JSON = [:]

    init(manager: String) { self.manager = manager }

    /// Reads the query of a create, update or patch.
    init(_ query: QueryParameters, userAgent: String, kind: String) throws(StatusError) {
        isOfClient = true
        let name = query.first("fieldManager") ?? ""
        var faults = Self.faults(ofManager: name)
        manager = name.isEmpty ? Self.manager(of: userAgent) : name
        faults += Self.faults(ofDryRun: query.all("dryRun"))
        isDryRun = query.first("dryRun") != nil
        switch query.first("fieldValidation") ?? "" {
        case "": validation = .warn
        case let text:
            if let known = FieldValidation(rawValue: text) {
                validation = known
            } else {
                faults.append(
                    FieldError(
                        .notSupported, "fieldValidation", value: .string(text),
                        "supported values: \"\", \"Ignore\", \"Strict\", \"Warn\""))
            }
        }
        force = query.bool("force")
        for name in ["fieldManager", "fieldValidation"] {
            if let text = query.first(name), !text.isEmpty { stated[name] = .string(text) }
        }
        if !faults.isEmpty { throw ReadOptions.invalid(faults, kind: kind) }
    }

    private static func faults(ofManager name: String) -> [FieldError] {
        // Each fault below shows the whole name, so a long one is not looked through.
        guard name.utf8.count <= 128 else {
            return [FieldError(.tooLong, "fieldManager", "may not be more than 128 bytes")]
        }
        var faults: [FieldError] = []
        // What nearly all managers are called.
        if name.utf8.allSatisfy({ (0x20..<0x7F).contains($0) }) { return faults }
        let scalars = name.unicodeScalars
        for index in scalars.indices where !scalars[index].isPrintable {
            let digits = String(scalars[index].value, radix: 16, uppercase: true)
            let code = "U+" + String(repeating: "0", count: max(0, 4 - digits.count)) + digits
            let position = name.utf8.distance(from: name.startIndex, to: index)
            faults.append(
                FieldError(
                    .invalid, "fieldManager", value: .string(name),
                    "invalid character \(code) (at position \(position))"))
        }
        return faults
    }

    static func faults(ofDryRun values: [String]) -> [FieldError] {
        guard values.contains(where: { $0 != "All" }) else { return [] }
        return [
            FieldError(
                .notSupported, "dryRun", value: .array(values.map(JSON.string)),
                "supported values: \"All\"")
        ]
    }

    /// `kubectl/v1.32.0 (linux/amd64)` is the manager `kubectl`.
    private static func manager(of userAgent: String) -> String {
        let end = userAgent.utf8.firstIndex(of: UInt8(ascii: "/")) ?? userAgent.endIndex
        let name = userAgent[..<end]
        let isPlain = name.utf8.allSatisfy { (0x20..<0x7F).contains($0) }
        if isPlain, (1...128).contains(name.utf8.count) {
            return String(name)
        }
        let printable = name.unicodeScalars.filter { $0.value >= 0x20 && $0.value != 0x7F }
        let bounded = String(String.UnicodeScalarView(printable.prefix(128)))
        return bounded.isEmpty ? "unknown" : bounded
    }
}

extension Unicode.Scalar {
    /// As Go sees it: of all kinds of spaces only the plain one can be printed.
    fileprivate var isPrintable: Bool {
        switch properties.generalCategory {
        case .control, .format, .surrogate, .privateUse, .unassigned, .lineSeparator,
            .paragraphSeparator:
            false
        case .spaceSeparator: self == " "
        default: true
        }
    }
}

extension ResourceTarget {
    var key: Key { definition.key(namespace: namespace, name: name ?? "") }

    /// How messages name what is written: `pods/binding`, or `deployments.apps`.
    var resourceName: String {
        guard let subresource else { return resource.description }
        return resource.group.isEmpty
            ? "\(resource.plural)/\(subresource.name)"
            : "\(resource.plural).\(resource.group)/\(subresource.name)"
    }
}

extension StatusError {
    /// `pods "web" is forbidden: why`
    static func forbidden(
        _ resource: Resource, _ name: String, _ why: String, causes: [Cause] = []
    ) -> StatusError {
        let subject = name.isEmpty ? "\(resource)" : "\(resource) \"\(name)\""
        return StatusError(
            .forbidden, "\(subject) is forbidden: \(why)", name: name, group: resource.group,
            kind: resource.plural, causes: causes)
    }

    static let methodNotAllowed = StatusError(
        .methodNotAllowed, "the server does not allow this method on the requested resource")

    static let unknownPath = StatusError(
        .notFound, "the server could not find the requested resource")
}
