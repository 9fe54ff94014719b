import APIResources
import APISchema
import JSON
import Objects

/// `metav1.DeleteOptions`, from the body and the query of a request.
struct DeleteOptions: Sendable, Equatable {
    var gracePeriodSeconds: Int64?
    var propagation: PropagationPolicy?
    var uid: String?
    var resourceVersion: String?
    var isDryRun = false
    /// The code for an object that is not gone yet: 202 for a client that says in the older way
    /// that dependents go (`orphanDependents: false`).
    private(set) var pendingCode = 200
    /// Whether a client asks, who gets the resource's own policy where he names none.
    private var isOfClient = false
    private var orphanDependents: Bool?

    /// As admission sees them, apart from the kind and `dryRun`.
    var json: JSON {
        var json: JSON = [:]
        json["gracePeriodSeconds"] = gracePeriod.map(JSON.integer)
        if let uid { json[path: ["preconditions", "uid"]] = .string(uid) }
        if let resourceVersion {
            json[path: ["preconditions", "resourceVersion"]] = .string(resourceVersion)
        }
        if let orphanDependents {
            json["orphanDependents"] = .bool(orphanDependents)
        } else if let propagation {
            json["propagationPolicy"] = .string(propagation.rawValue)
        }
        return json
    }

    /// The grace that is asked for; less than none counts as a second.
    var gracePeriod: Int64? { gracePeriodSeconds.map { $0 < 0 ? 1 : $0 } }

    /// Whether dependents stay when nothing is said about them.
    func leavesDependents(_ definition: ResourceDefinition) -> Bool {
        isOfClient && definition.strategy.deletion.orphansDependents
    }

    init(
        uid: String? = nil, gracePeriodSeconds: Int64? = nil,
        propagation: PropagationPolicy? = nil
    ) {
        self.uid = uid
        self.gracePeriodSeconds = gracePeriodSeconds
        self.propagation = propagation
    }

    /// A body, when there is one, wins over the query.
    init(_ query: QueryParameters, body: JSON?) throws(StatusError) {
        isOfClient = true
        var faults: [FieldError] = []
        var policy = query.first("propagationPolicy")
        var orphans = query.first("orphanDependents").map { $0 == "true" || $0 == "1" }
        var dryRun = query.all("dryRun")
        gracePeriodSeconds = try query.integer("gracePeriodSeconds")
        if let body {
            try Self.check(body)
            if let seconds = body["gracePeriodSeconds"]?.integer { gracePeriodSeconds = seconds }
            if let text = body["propagationPolicy"]?.string { policy = text }
            if let value = body["orphanDependents"]?.bool { orphans = value }
            dryRun += body["dryRun"].strings
            uid = body["preconditions"]?["uid"]?.string
            resourceVersion = body["preconditions"]?["resourceVersion"]?.string
        } else {
            // Beside a body, a version in the query is that of the list of a deletecollection.
            uid = query.first("uid").flatMap { $0.isEmpty ? nil : $0 }
            resourceVersion = query.first("resourceVersion").flatMap { $0.isEmpty ? nil : $0 }
        }
        if let policy {
            propagation = PropagationPolicy(rawValue: policy)
            if propagation == nil {
                faults.append(
                    FieldError(
                        .notSupported, "propagationPolicy", value: .string(policy),
                        "supported values: \"Foreground\", \"Background\", \"Orphan\", \"nil\""))
            }
            if orphans != nil {
                faults.append(
                    FieldError(
                        .invalid, "propagationPolicy", value: .string(policy),
                        "orphanDependents and deletionPropagation cannot be both set"))
            }
        } else if let orphans {
            orphanDependents = orphans
            propagation = orphans ? .orphan : .background
            if !orphans { pendingCode = 202 }
        }
        faults += WriteOptions.faults(ofDryRun: dryRun)
        isDryRun = !dryRun.isEmpty
        if !faults.isEmpty { throw ReadOptions.invalid(faults, kind: "DeleteOptions") }
    }

    /// Clients of Kubernetes send the kind `DeleteOptions` with any of several API versions.
    private static func check(_ body: JSON) throws(StatusError) {
        guard body.object != nil else {
            throw StatusError(.badRequest, "the body of a delete request must be DeleteOptions")
        }
        if let kind = body["kind"]?.string, !kind.isEmpty, kind != "DeleteOptions" {
            throw StatusError(
                .badRequest,
                "decoded object cannot be converted to DeleteOptions: it is of the kind "
                    + quotedText(kind))
        }
        for (name, isRight) in [
            ("apiVersion", body["apiVersion"].map { $0.string != nil }),
            // Who is not understood here would lose what he only wants to try.
            ("dryRun", body["dryRun"].map { $0.array != nil }),
            ("gracePeriodSeconds", body["gracePeriodSeconds"].map { $0.integer != nil }),
            ("propagationPolicy", body["propagationPolicy"].map { $0.string != nil }),
            ("orphanDependents", body["orphanDependents"].map { $0.bool != nil }),
            ("preconditions", body["preconditions"].map { $0.object != nil }),
        ] where isRight == false && body[name] != .null {
            throw StatusError(
                .badRequest,
                "DeleteOptions in version \"v1\" cannot be handled as a DeleteOptions: the field "
                    + "\(name) has a wrong type")
        }
    }
}
