package import APISchema
import Base
package import JSON
import Objects

/// The rules for `metadata`, the same for every resource
/// (`k8s.io/apimachinery/pkg/api/validation`).
extension ResourceDefinition {
    func validateMetadata(_ metadata: JSON, _ validation: inout Validation) {
        validation.at("metadata") { v in
            validateNames(metadata, &v)
            validateLabels(metadata["labels"], "labels", &v)
            validateAnnotations(metadata["annotations"], &v)
            validateOwners(metadata, &v)
            validateFinalizers(metadata, &v)
        }
    }

    private func validateNames(_ metadata: JSON, _ v: inout Validation) {
        let name = metadata["name"]?.string ?? ""
        let prefix = metadata["generateName"]?.string ?? ""
        if !prefix.isEmpty {
            // The server appends to the prefix, so a dash at its end is fine.
            let probe = prefix.hasByteSuffix("-") ? prefix.dropLastBytes() + "a" : prefix[...]
            for fault in strategy.nameFormat.faults(of: String(probe)) {
                v.at("generateName") { $0.invalid(.string(prefix), fault) }
            }
        }
        if name.isEmpty {
            v.at("name") { $0.required("name or generateName is required") }
        } else {
            for fault in strategy.nameFormat.faults(of: name) {
                v.at("name") { $0.invalid(.string(name), fault) }
            }
        }
        let namespace = metadata["namespace"]?.string ?? ""
        if resource.isNamespaced {
            if namespace.isEmpty {
                v.at("namespace") { $0.required() }
            } else {
                v.at("namespace") { $0.check(namespace, is: .dnsLabel) }
            }
        } else if !namespace.isEmpty {
            v.at("namespace") { $0.forbidden("not allowed on this type") }
        }
        if let generation = metadata["generation"]?.integer, generation < 0 {
            v.at("generation") {
                $0.invalid(.integer(generation), "must be greater than or equal to 0")
            }
        }
    }

    private func validateOwners(_ metadata: JSON, _ v: inout Validation) {
        var controllers: [String] = []
        v.each("ownerReferences", of: metadata) { v, owner in
            let version = owner.text("apiVersion")
            if !Self.hasVersion(version) {
                v.at("apiVersion") { $0.invalid(.string(version), "version must not be empty") }
            }
            for name in ["kind", "name", "uid"] where owner.text(name).isEmpty {
                v.at(name) { $0.invalid("", "must not be empty") }
            }
            if owner["apiVersion"] == "v1", owner["kind"] == "Event" {
                v.invalid(owner, "/v1, Kind=Event is disallowed from being an owner")
            }
            if owner["controller"]?.bool == true {
                controllers.append("\(owner.text("kind"))/\(owner.text("name"))")
            }
        }
        if let first = controllers.first, controllers.count > 1 {
            v.at("ownerReferences") {
                $0.invalid(
                    metadata["ownerReferences"],
                    "Only one reference can have Controller set to true. Found \"true\" in "
                        + "references for \(first) and \(controllers[1])")
            }
        }
    }

    /// Whether a text reads as `version` or `group/version`.
    private static func hasVersion(_ text: String) -> Bool {
        let slash = UInt8(ascii: "/")
        return !text.isEmpty && text.utf8.last != slash
            && text.utf8.firstIndex(of: slash) == text.utf8.lastIndex(of: slash)
    }

    /// The finalizers that need no domain in front.
    static let standardFinalizers = ["kubernetes", "orphan", "foregroundDeletion"]

    /// Judges the names of the finalizers in an object's metadata, or in the spec of a namespace.
    static func validateFinalizerNames(
        of holder: JSON, needDomains: Bool = true, _ v: inout Validation
    ) {
        v.each("finalizers", of: holder) { v, finalizer in
            let name = finalizer.string ?? ""
            for fault in StringFormat.qualifiedName.faults(of: name) {
                v.invalid(finalizer, fault)
            }
            if needDomains, !name.containsBytes("/"), !standardFinalizers.contains(name) {
                v.invalid(
                    finalizer,
                    "name is neither a standard finalizer name nor is it fully qualified")
            }
        }
    }

    private func validateFinalizers(_ metadata: JSON, _ v: inout Validation) {
        Self.validateFinalizerNames(
            of: metadata, needDomains: strategy.finalizersNeedDomains, &v)
        let names = metadata["finalizers"].strings
        if names.contains("orphan"), names.contains("foregroundDeletion") {
            v.at("finalizers") {
                $0.invalid(
                    metadata["finalizers"],
                    "finalizer orphan and foregroundDeletion cannot be both set")
            }
        }
    }

    /// What is on its way out may be let go, but not be held by more.
    private func validateNoNewFinalizers(_ metadata: JSON, _ old: JSON, _ v: inout Validation) {
        guard old["deletionTimestamp"]?.string != nil else { return }
        let added = Set(metadata["finalizers"].strings).subtracting(old["finalizers"].strings)
        guard !added.isEmpty else { return }
        let names = added.sorted().map(quotedText).joined(separator: ", ")
        v.at("finalizers") {
            $0.forbidden(
                "no new finalizers can be added if the object is being deleted, found new "
                    + "finalizers []string{\(names)}")
        }
    }

    func validateMetadataUpdate(
        _ metadata: JSON, _ old: JSON, _ validation: inout Validation
    ) {
        validation.at("metadata") { v in
            validateNoNewFinalizers(metadata, old, &v)
            for name in Self.serverFields where metadata[name] != old[name] {
                v.at(name) { $0.invalid(metadata[name] ?? "", "field is immutable") }
            }
        }
    }
}

/// Labels of an object or of a Pod template.
package func validateLabels(_ labels: JSON?, _ name: String, _ v: inout Validation) {
    guard let members = labels?.object, !members.isEmpty else { return }
    v.at(name) { v in
        for (key, value) in members {
            v.check(key, is: .qualifiedName)
            v.check(value.string ?? "", is: .labelValue)
        }
    }
}

/// How many bytes the annotations of an object may have, names and values.
package let annotationBytesMax = 256 * 1_024

/// Annotations: their keys are qualified names of any case, their sum is bounded.
package func validateAnnotations(_ annotations: JSON?, _ v: inout Validation) {
    guard let members = annotations?.object, !members.isEmpty else { return }
    var size = 0
    v.at("annotations") { v in
        for (key, value) in members {
            for fault in StringFormat.qualifiedName.faults(of: key.lowercased()) {
                v.invalid(.string(key), fault)
            }
            size += key.utf8.count + (value.string ?? "").utf8.count
        }
        if size > annotationBytesMax { v.tooLong(limit: annotationBytesMax) }
    }
}
