package import APISchema
import APITypes
import Base
package import JSON
import Objects

/// Volumes that outlive Pods, and claims to them.
extension ResourceDefinition {
    static let persistentVolumes = ResourceDefinition(
        .persistentVolumes, shortNames: ["pv"], subresources: [.status("PersistentVolume")],
        schema: CoreV1.persistentVolume, columns: StorageTable.volumeColumns,
        strategy: ResourceStrategy(
            deletion: DeletionStrategy(returnsObject: true),
            prepareForCreate: { document in
                var status: JSON = ["phase": "Pending"]
                status["lastPhaseTransitionTime"] = document["metadata"]?["creationTimestamp"]
                document["status"] = status
            },
            validate: StorageRules.validateVolume,
            validateUpdate: StorageRules.validateVolumeUpdate,
            warnings: StorageWarnings.ofVolume, cells: StorageTable.volumeCells))

    static let persistentVolumeClaims = ResourceDefinition(
        .persistentVolumeClaims, shortNames: ["pvc"],
        subresources: [.status("PersistentVolumeClaim")], schema: CoreV1.persistentVolumeClaim,
        columns: StorageTable.claimColumns,
        strategy: ResourceStrategy(
            deletion: DeletionStrategy(returnsObject: true), blank: ["spec.resources"],
            prepareForCreate: { document in
                document["status"] = ["phase": "Pending"]
                document.update("spec") { StorageRules.completeSource(&$0) }
            },
            prepareForUpdate: { document, old, _ in
                document.update("spec") {
                    StorageRules.completeSource(&$0, replacing: old["spec"])
                }
            },
            validate: { document, v in
                v.at("spec") { StorageRules.validateClaim(document["spec"] ?? [:], &$0) }
            },
            validateUpdate: StorageRules.validateClaimUpdate,
            validateStatus: StatusRules.validateClaim, warnings: StorageWarnings.ofClaim,
            cells: StorageTable.claimCells))
}

/// What volumes and claims must look like beyond their schemas (`pkg/apis/core/validation`).
package enum StorageRules {
    /// What named the class before there was a field for it.
    package static let classAnnotation = "volume.beta.kubernetes.io/storage-class"

    /// The class of a volume or claim; the annotation comes before the field.
    package static func className(of document: JSON) -> String {
        let annotation = document["metadata"]?["annotations"]?[classAnnotation]
        return (annotation ?? document["spec"]?["storageClassName"])?.string ?? ""
    }

    private static let sources = CoreV1.persistentVolumeSources.map(\.name)

    /// Where a volume comes from: the first of the kinds of storage that its spec holds.
    static func source(of spec: JSON) -> (name: String, content: JSON)? {
        spec.present(of: sources).first.map { ($0, spec[$0] ?? [:]) }
    }

    static func difference(
        from old: (name: String, content: JSON)?, to new: (name: String, content: JSON)?
    ) -> String {
        func whole(_ source: (name: String, content: JSON)?) -> JSON {
            source.map { [$0.name: $0.content] } ?? [:]
        }
        return Difference.text(from: whole(old), to: whole(new), CoreV1.persistentVolumeSource)
    }

    /// A claim that stands in a StatefulSet has what one of its own would get.
    static func completeClaimTemplate(_ claim: inout JSON) {
        claim["apiVersion"] = "v1"
        claim["kind"] = "PersistentVolumeClaim"
    }

    @Sendable static func validateVolume(_ document: JSON, _ v: inout Validation) {
        let spec = document["spec"] ?? [:]
        v.at("spec") { v in
            if spec.list("accessModes").isEmpty { v.at("accessModes") { $0.required() } }
            validateCommon(spec, &v)
            v.at("capacity") { validateCapacity(spec["capacity"] ?? [:], &$0) }
            let found = spec.present(of: sources)
            if found.isEmpty { v.required("must specify a volume type") }
            for extra in found.dropFirst() {
                v.at(extra) { $0.forbidden("may not specify more than 1 volume type") }
            }
            if let (name, source) = source(of: spec) {
                v.at(name) { validate(remoteSource: name, source, &$0) }
            }
            validatePath(spec, &v)
            validateDriver(of: spec, &v)
            validateAffinity(spec, &v)
        }
    }

    /// What volumes and claims have in common.
    private static func validateCommon(_ spec: JSON, _ v: inout Validation) {
        let modes = spec.list("accessModes")
        if modes.contains("ReadWriteOncePod"), modes.count > 1 {
            v.at("accessModes") {
                $0.forbidden("may not use ReadWriteOncePod with other access modes")
            }
        }
        for field in ["storageClassName", "volumeAttributesClassName"] {
            let name = spec.text(field)
            for fault in name.isEmpty ? [] : StringFormat.dnsSubdomain.faults(of: name) {
                v.at(field) { $0.invalid(.string(name), fault) }
            }
        }
    }

    private static func validateCapacity(_ capacity: JSON, _ v: inout Validation) {
        guard capacity != [:] else { return v.required() }
        if capacity["storage"] == nil || capacity.members.count > 1 {
            v.notSupported(capacity, ["storage"])
        }
        for (name, size) in capacity.members { v.at(key: name) { validate(size: size, &$0) } }
    }

    private static func validate(size: JSON, _ v: inout Validation) {
        guard let amount = size.quantity, amount <= .zero else { return }
        v.invalid(size, "must be greater than zero")
    }

    private static func validateAffinity(_ spec: JSON, _ v: inout Validation) {
        v.at("nodeAffinity") { v in
            guard let affinity = spec["nodeAffinity"] else {
                if spec["local"] != nil { v.required("Local volume requires node affinity") }
                return
            }
            v.at("required") { v in
                guard let selector = affinity["required"] else {
                    return v.required("must specify required node constraints")
                }
                v.each("nodeSelectorTerms", of: selector) { v, term in
                    PodRules.validate(term: term, isRequired: false, &v)
                }
            }
        }
    }

    /// Neither what a volume is nor the Nodes that reach it change; but a driver may be told later
    /// with which Secret it grows.
    @Sendable static func validateVolumeUpdate(
        _ document: JSON, _ old: JSON, _ subresource: String?, _ v: inout Validation
    ) {
        guard subresource == nil else { return }
        let (spec, oldSpec) = (document["spec"] ?? [:], old["spec"] ?? [:])
        let before = Self.source(of: oldSpec)
        var source = Self.source(of: spec)
        if before?.name == "csi", before?.content["controllerExpandSecretRef"] == nil {
            source?.content["controllerExpandSecretRef"] = nil
        }
        if source?.name != before?.name || source?.content != before?.content {
            v.at(["spec", "persistentvolumesource"]) {
                $0.forbidden(
                    "spec.persistentvolumesource is immutable after creation\n"
                        + difference(from: before, to: source))
            }
        }
        let settings = "volumeAttributesClassName"
        if spec[settings] == nil, oldSpec[settings] != nil {
            v.at(["spec", settings]) {
                $0.forbidden("update from non-nil value to nil is forbidden")
            }
        }
        // Kubernetes leaves the spec out of these paths.
        if spec["volumeMode"] != oldSpec["volumeMode"] {
            v.at("volumeMode") { $0.invalid(spec["volumeMode"], "field is immutable") }
        }
        guard let affinity = oldSpec["nodeAffinity"], spec["nodeAffinity"] != affinity,
            !affinity.quoted.containsBytes("beta.kubernetes.io/")
        else { return }
        v.at("nodeAffinity") {
            $0.invalid(
                spec["nodeAffinity"],
                "field is immutable, except for updating from beta label to GA")
        }
    }

    /// Says when a volume's phase changed where the writer of its status does not.
    package static func datePhase(of status: inout JSON, replacing old: JSON, at now: String) {
        let name = "lastPhaseTransitionTime"
        if status["phase"] == old["phase"] {
            if status[name] == nil { status[name] = old[name] }
        } else if status[name] == nil || status[name] == old[name] {
            status[name] = .string(now)
        }
    }

    private static func validatePath(_ spec: JSON, _ v: inout Validation) {
        for name in ["hostPath", "local"] {
            guard let path = spec[name]?["path"]?.string else { continue }
            v.at([name, "path"]) { PodRules.validateNoBackstep(path, &$0) }
        }
        let isRoot = spec["hostPath"]?.text("path") == "/"
        if isRoot, spec.text("persistentVolumeReclaimPolicy") == "Recycle" {
            v.at("persistentVolumeReclaimPolicy") {
                $0.forbidden("may not be 'recycle' for a hostPath mount of '/'")
            }
        }
    }

    static func validateClaim(_ spec: JSON, _ v: inout Validation) {
        if spec.list("accessModes").isEmpty {
            v.at("accessModes") { $0.required("at least 1 access mode is required") }
        }
        validateCommon(spec, &v)
        if let selector = spec["selector"] {
            v.at("selector") { validateLabelSelector(selector, &$0) }
        }
        v.at("resources") { v in
            v.at(key: "storage") { v in
                guard let size = spec["resources"]?["requests"]?["storage"] else {
                    return v.required()
                }
                validate(size: size, &v)
            }
        }
        for field in ["dataSource", "dataSourceRef"] {
            guard let source = spec[field] else { continue }
            let group = source.text("apiGroup")
            guard group.isEmpty else {
                v.at([field, "apiGroup"]) { $0.check(group, is: .dnsSubdomain) }
                continue
            }
            guard !["", "PersistentVolumeClaim"].contains(source.text("kind")) else { continue }
            v.at(field) {
                $0.invalid(
                    source["kind"],
                    "must be 'PersistentVolumeClaim' when referencing the default apiGroup")
            }
        }
        if let source = spec["dataSource"], let reference = spec["dataSourceRef"] {
            let isSame = ["apiGroup", "kind", "name"].allSatisfy { source[$0] == reference[$0] }
            if !isSame { v.invalid([:], "must match dataSourceRef") }
        }
    }

    /// What a new volume begins with stands in two fields. The older one knows nothing but claims
    /// and snapshots (`EnforceDataSourceBackwardsCompatibility`, `NormalizeDataSources`).
    static func completeSource(_ spec: inout JSON, replacing old: JSON? = nil) {
        // Nobody says who may use what is in another namespace.
        if !(spec["dataSourceRef"]?.text("namespace") ?? "").isEmpty { spec["dataSourceRef"] = nil }
        if let reference = spec["dataSourceRef"] {
            if spec["dataSource"] == nil { spec["dataSource"] = reference }
        } else if let source = spec["dataSource"] {
            let kind = source.text("apiGroup") + "/" + source.text("kind")
            let isKept = old?["dataSource"] != nil || knownSources.contains(kind)
            spec["dataSource"] = isKept ? source : JSON?.none
            spec["dataSourceRef"] = isKept ? source : JSON?.none
        }
    }

    private static let knownSources = [
        "/PersistentVolumeClaim", "snapshot.storage.k8s.io/VolumeSnapshot",
    ]

    /// Nothing but the size and the class of settings of a bound claim may change; any claim may
    /// get a volume and a storage class once.
    @Sendable static func validateClaimUpdate(
        _ document: JSON, _ old: JSON, _ subresource: String?, _ v: inout Validation
    ) {
        guard subresource == nil else { return }
        var oldSpec = old["spec"] ?? [:]
        completeSource(&oldSpec, replacing: oldSpec)
        var spec = document["spec"] ?? [:]
        validateShrinking(request(of: spec), from: request(of: oldSpec), old, &v)
        validateSettings(spec, old, &v)
        if old["status"]?.text("phase") == "Bound" {
            spec["volumeAttributesClassName"] = oldSpec["volumeAttributesClassName"]
            spec[path: ["resources", "requests"]] = oldSpec["resources"]?["requests"]
        }
        if oldSpec["volumeName"] == nil { spec["volumeName"] = nil }
        if validateClassUpdate(document, old, &v) { spec["storageClassName"] = nil }
        guard spec != oldSpec else { return }
        v.at("spec") {
            $0.forbidden(
                "spec is immutable after creation except resources.requests and "
                    + "volumeAttributesClassName for bound claims\n"
                    + Difference.text(
                        from: oldSpec, to: spec, CoreV1.persistentVolumeClaimSpec))
        }
    }

    /// The class decides about quota and binding, so its annotation is immutable, too. It may only
    /// give way to a field with the same value. Returns whether the field may be set now.
    private static func validateClassUpdate(
        _ document: JSON, _ old: JSON, _ v: inout Validation
    ) -> Bool {
        let path: [String] = ["metadata", "annotations", classAnnotation]
        let (annotation, before): (JSON?, JSON?) = (document[path: path], old[path: path])
        let hasNoField: Bool = old["spec"]?["storageClassName"] == nil
        let isMoved: Bool =
            hasNoField && before != nil && document["spec"]?["storageClassName"] == before
        if annotation ?? "" != before ?? "", !(isMoved && annotation == nil) {
            v.at(path) { $0.invalid(annotation ?? "", "field is immutable") }
        }
        return isMoved || (hasNoField && before == nil)
    }

    /// A volume that has got settings cannot be without any again.
    private static func validateSettings(_ spec: JSON, _ old: JSON, _ v: inout Validation) {
        let name = "volumeAttributesClassName"
        guard old["status"]?["currentVolumeAttributesClassName"] != nil,
            spec.text(name).isEmpty, spec[name] != old["spec"]?[name]
        else { return }
        v.at(["spec", name]) {
            $0.forbidden(
                "update to \(spec[name] == nil ? "nil" : "empty string") is forbidden when "
                    + "status.currentVolumeAttributesClassName is not nil")
        }
    }

    package static func request(of spec: JSON) -> Quantity {
        spec[path: ["resources", "requests", "storage"]]?.quantity ?? .zero
    }

    /// A growth that failed may be taken back as far as the volume has not grown.
    private static func validateShrinking(
        _ size: Quantity, from oldSize: Quantity, _ old: JSON, _ v: inout Validation
    ) {
        let held = old[path: ["status", "capacity", "storage"]]?.quantity ?? .zero
        guard size < oldSize, size <= held else { return }
        v.at(["spec", "resources", "requests", "storage"]) {
            $0.forbidden("field can not be less than status.capacity")
        }
    }
}
