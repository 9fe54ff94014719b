import APIResources
import APISchema
import JSON
import Objects
import Store

/// The rules of `resource.k8s.io` that need the namespace, the user or the clock.
extension AdmissionPlugin {
    /// Admin access reaches other tenants' devices, so a namespace must opt in (KEP-5018).
    static let deviceAdminAccess: AdmissionPlugin = AdmissionPlugin(
        resources: [.resourceClaims, .resourceClaimTemplates],
        onCreate: { write, evaluation throws(StatusError) in
            let isTemplate: Bool = write.target.resource == .resourceClaimTemplates
            let path: [String] = (isTemplate ? ["spec"] : []) + ["spec", "devices", "requests"]
            let requests: [JSON] = write.document[path: path]?.array ?? []
            guard
                let index: Int = requests.firstIndex(where: {
                    $0["exactly"]?["adminAccess"] == true
                })
            else { return }
            try evaluation.checkAdminAccess(
                write, at: "\(path.joined(separator: "."))[\(index)].exactly.adminAccess")
        },
        onUpdate: { write, evaluation throws(StatusError) in
            func adminResult(of claim: JSON?) -> Int? {
                claim?["status"]?["allocation"]?["devices"]?.list("results")
                    .firstIndex { $0.flag("adminAccess") }
            }
            guard let index: Int = adminResult(of: write.document),
                adminResult(of: write.old) == nil
            else { return }
            try evaluation.checkAdminAccess(
                write, at: "status.allocation.devices.results[\(index)].adminAccess")
        })

    /// Schedulers and drivers share `resourceclaims/status`, so each part needs its own permission.
    static let resourceClaimStatus: AdmissionPlugin = AdmissionPlugin(
        resources: [.resourceClaims],
        onUpdate: { write, evaluation throws(StatusError) in
            try evaluation.checkBinding(write)
            try evaluation.checkDrivers(write)
        })

    static let deviceTaintTimes: AdmissionPlugin = AdmissionPlugin(
        resources: [.resourceSlices], onCreate: dateTaints, beforeUpdate: dateTaints)

    @Sendable private static func dateTaints(
        _ write: inout AdmittedWrite, _ evaluation: inout Evaluation
    ) {
        let now: JSON = .string(evaluation.now)
        write.document.update("spec") { spec in
            spec.updateEach("devices") { device in
                device.updateEach("taints") { $0["timeAdded"] = $0["timeAdded"] ?? now }
            }
        }
    }
}

extension AdmittedWrite {
    fileprivate func forbidden(_ field: String, _ detail: String) -> StatusError {
        target.definition.invalid(document, [FieldError(.forbidden, field, detail)])
    }
}

extension Evaluation {
    fileprivate func checkAdminAccess(_ write: AdmittedWrite, at field: String) throws(StatusError)
    {
        let label: String = "resource.kubernetes.io/admin-access"
        let namespace: JSON? = stored(.namespaces, name: write.target.namespace)?.parse()
        guard namespace?["metadata"]?["labels"]?[label] != "true" else { return }
        throw write.forbidden(
            field, "admin access to devices requires the label `\(label): true` on the namespace")
    }

    fileprivate func checkBinding(_ write: AdmittedWrite) throws(StatusError) {
        let isChanged: Bool = ["allocation", "reservedFor"].contains {
            write.document["status"]?[$0] != write.old?["status"]?[$0]
        }
        guard isChanged, !mayWrite("binding") else { return }
        throw write.forbidden(
            "status.allocation",
            "changing status.allocation or status.reservedFor requires cluster-wide permission "
                + "to update or patch resourceclaims/binding")
    }

    fileprivate func checkDrivers(_ write: AdmittedWrite) throws(StatusError) {
        // Deallocation drops what all drivers have reported.
        guard let allocation: JSON = write.document["status"]?["allocation"] else { return }
        let reports: [[String: [JSON]]] = [write.document, write.old].map { claim in
            Dictionary(grouping: claim?["status"]?.list("devices") ?? []) { $0.text("driver") }
        }
        let prefixes: [String] =
            (isOnNode(of: allocation) ? ["associated-node:"] : []) + ["arbitrary-node:"]
        for driver in Set(reports.flatMap(\.keys)).sorted() {
            let (new, old): ([JSON], [JSON]) = (reports[0][driver] ?? [], reports[1][driver] ?? [])
            if new.count == old.count, old.allSatisfy(new.contains) { continue }
            let isAllowed: Bool = prefixes.contains {
                mayWrite("driver", verbPrefix: $0, namespace: write.target.namespace, name: driver)
            }
            guard !isAllowed else { continue }
            throw write.forbidden(
                "status.devices",
                "changing status.devices requires the verb \(prefixes[0])update or "
                    + "\(prefixes[0])patch on resourceclaims/driver \(quotedText(driver))")
        }
    }

    /// Either verb will do: admission does not know whether the request was a PUT or a PATCH.
    private func mayWrite(
        _ subresource: String, verbPrefix: String = "", namespace: String = "", name: String = ""
    ) -> Bool {
        let claims: Resource = .resourceClaims
        return ["update", "patch"].contains { verb in
            authorizer.allows(
                Action(
                    verb: verbPrefix + verb, group: claims.group, version: claims.version,
                    resource: claims.plural, subresource: subresource, namespace: namespace,
                    name: name),
                for: user)
        }
    }

    /// Whether the user is the ServiceAccount of a Pod on the one node that the allocation names.
    private func isOnNode(of allocation: JSON) -> Bool {
        let key: String = "authentication.kubernetes.io/node-name"
        guard user.isServiceAccount,
            let nodes: [String] = user.extra.first(where: { $0.name == key })?.values,
            nodes.count == 1
        else { return false }
        let field: JSON = ["key": "metadata.name", "operator": "In", "values": [.string(nodes[0])]]
        return allocation["nodeSelector"] == ["nodeSelectorTerms": [["matchFields": [field]]]]
    }
}
