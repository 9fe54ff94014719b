import APISchema
import APITypes
import Base
import JSON
import Objects

/// What a CustomResourceDefinition must look like beyond its declared fields
/// (`apiextensions-apiserver/pkg/apis/apiextensions/validation`).
enum DefinitionRules {
    private static let columnFormats = [
        "byte", "date", "date-time", "double", "float", "int32", "int64", "password",
    ]

    @Sendable static func validateNewMetadata(_ document: JSON, _ v: inout Validation) {
        let spec = document["spec"] ?? [:]
        let group = spec.text("group")
        let name = document["metadata"]?.text("name") ?? ""
        if !name.isEmpty, name != "\(spec["names"]?.text("plural") ?? "").\(group)" {
            v.at(["metadata", "name"]) {
                $0.invalid(.string(name), "must be spec.names.plural+\".\"+spec.group")
            }
        }
        let approval = CustomResource.approvalAnnotation
        guard CustomResource.isProtected(group: group),
            (document["metadata"]?["annotations"]?.text(approval) ?? "").isEmpty
        else { return }
        v.at(["metadata", "annotations"]) { v in
            v.at(key: approval) {
                $0.required(
                    "protected groups must have approval annotation \"\(approval)\", see "
                        + "https://github.com/kubernetes/enhancements/pull/1111")
            }
        }
    }

    @Sendable static func validate(_ document: JSON, _ v: inout Validation) {
        let spec = document["spec"] ?? [:]
        v.at("spec") { v in
            validateGroup(spec.text("group"), &v)
            let (scope, scopes) = (spec.text("scope"), ["Cluster", "Namespaced"])
            if !scope.isEmpty, !scopes.contains(scope) {
                v.at("scope") { $0.notSupported(.string(scope), scopes) }
            }
            if spec.flag("preserveUnknownFields") {
                v.at("preserveUnknownFields") {
                    $0.invalid(
                        true,
                        "cannot set to true, set x-kubernetes-preserve-unknown-fields to true in "
                            + "spec.versions[*].schema instead")
                }
            }
            validateVersions(spec, &v)
            v.at("names") { validateNames(spec["names"] ?? [:], &$0) }
            v.each("versions", of: spec) { validateVersion($1, &$0) }
            validateConversion(of: spec, &v)
        }
    }

    private static func validateGroup(_ group: String, _ v: inout Validation) {
        guard !group.isEmpty else { return }
        let faults = StringFormat.dnsSubdomain.faults(of: group)
        if !faults.isEmpty {
            v.at("group") { $0.invalid(.string(group), faults.joined(separator: ",")) }
        } else if !group.containsBytes(".") {
            v.at("group") {
                $0.invalid(.string(group), "should be a domain with at least one dot")
            }
        } else if group == CustomResource.reservedGroup {
            v.at("group") { $0.invalid(.string(group), "is reserved for podmesh's own records") }
        }
    }

    private static func validateVersions(_ spec: JSON, _ v: inout Validation) {
        let versions = spec.list("versions")
        guard !versions.isEmpty else { return }
        if Set(versions.map { $0.text("name") }).count < versions.count {
            v.at("versions") { $0.invalid(spec["versions"], "must contain unique version names") }
        }
        if versions.count(where: { $0.flag("storage") }) != 1 {
            v.at("versions") {
                $0.invalid(
                    spec["versions"], "must have exactly one version marked as storage version")
            }
        }
    }

    private static func validateNames(_ names: JSON, _ v: inout Validation) {
        for name in ["plural", "singular"] { validateLabel(names[name], name, &v) }
        for name in ["kind", "listKind"] { validateKind(name, of: names, &v) }
        for name in ["shortNames", "categories"] {
            v.each(name, of: names) { v, text in
                if let fault = labelFault(of: text.string ?? "") { v.invalid(text, fault) }
            }
        }
        if !names.text("kind").isEmpty, names["kind"] == names["listKind"] {
            v.at("listKind") {
                $0.invalid(names["listKind"], "kind and listKind may not be the same")
            }
        }
    }

    /// Judges a member that names a kind; one that is missing is another fault.
    static func validateKind(_ name: String, of owner: JSON, _ v: inout Validation) {
        let text = owner.text(name)
        guard !text.isEmpty, let fault = labelFault(of: text.lowercased()) else { return }
        v.at(name) {
            $0.invalid(.string(text), "may have mixed case, but should otherwise match: \(fault)")
        }
    }

    private static func validateLabel(_ value: JSON?, _ name: String, _ v: inout Validation) {
        guard let text = value?.string, !text.isEmpty, let fault = labelFault(of: text) else {
            return
        }
        v.at(name) { $0.invalid(value, fault) }
    }

    /// RFC 1035 label: as one of RFC 1123, but it begins with a letter.
    static func labelFault(of text: String) -> String? {
        let isLetterFirst = text.utf8.first.map { (97...122).contains($0) } ?? false
        guard !isLetterFirst || !StringFormat.dnsLabel.faults(of: text).isEmpty else { return nil }
        return text.utf8.count > 63
            ? "must be no more than 63 bytes"
            : "a DNS-1035 label must consist of lower case alphanumeric characters or '-', start "
                + "with an alphabetic character, and end with an alphanumeric character (e.g. "
                + "'my-name',  or 'abc-123', regex used for validation is "
                + "'[a-z]([-a-z0-9]*[a-z0-9])?')"
    }

    private static func validateVersion(_ version: JSON, _ v: inout Validation) {
        validateLabel(version["name"], "name", &v)
        v.at("schema") { v in
            v.at("openAPIV3Schema") { v in
                guard let schema = version["schema"]?["openAPIV3Schema"], !schema.isNull else {
                    return v.required("schemas are required")
                }
                StructuralRules.validate(schema, .root, &v)
            }
        }
        v.each("additionalPrinterColumns", of: version) { validateColumn($1, &$0) }
        v.at("subresources") { v in
            guard let scale = version["subresources"]?["scale"], !scale.isNull else { return }
            v.at("scale") { validateScale(scale, &$0) }
        }
        if version["deprecationWarning"] != nil, !version.flag("deprecated") {
            v.at("deprecationWarning") {
                $0.invalid(
                    version["deprecationWarning"], "can only be set for deprecated versions")
            }
        }
    }

    private static func validateColumn(_ column: JSON, _ v: inout Validation) {
        for (name, known) in [("type", ApiextensionsV1.columnTypes), ("format", columnFormats)] {
            let text = column.text(name)
            guard !text.isEmpty, !known.contains(text) else { continue }
            v.at(name) {
                $0.invalid(.string(text), "must be one of \(known.joined(separator: ","))")
            }
        }
        validatePath("jsonPath", of: column, &v)
    }

    /// A path that is missing is another fault.
    private static func validatePath(_ name: String, of owner: JSON, _ v: inout Validation) {
        let path = owner.text(name)
        guard !path.isEmpty, let fault = CustomResourceView.fault(inPath: path) else { return }
        v.at(name) { $0.invalid(.string(path), fault) }
    }

    private static func validateScale(_ scale: JSON, _ v: inout Validation) {
        for (name, root) in [
            ("specReplicasPath", ".spec"), ("statusReplicasPath", ".status"),
            ("labelSelectorPath", ""),
        ] {
            let path = scale.text(name)
            validatePath(name, of: scale, &v)
            guard path.hasBytePrefix(".") else { continue }
            if !root.isEmpty, !path.hasBytePrefix(root + ".") {
                v.at(name) { $0.invalid(.string(path), "should be a json path under \(root)") }
            } else if root.isEmpty, !path.hasBytePrefix(".spec."), !path.hasBytePrefix(".status.") {
                v.at(name) {
                    $0.invalid(
                        .string(path), "should be a json path under either .spec or .status")
                }
            }
        }
    }

    @Sendable static func validateUpdate(
        _ document: JSON, _ old: JSON, _ subresource: String?, _ v: inout Validation
    ) {
        guard subresource == nil else { return }
        validateStoredVersions(of: document, &v)
        var fixed = [["spec", "group"], ["spec", "names", "plural"]]
        if CustomResource(definition: old) != nil {
            fixed += [["spec", "scope"], ["spec", "names", "kind"]]
        }
        for path in fixed where document[path: path] != old[path: path] {
            v.at(path) { $0.invalid(document[path: path], "field is immutable") }
        }
        if document["spec"] != old["spec"] { validateSpec(of: document, replacing: old, &v) }
    }

    @Sendable static func validateStatus(_ document: JSON, _ old: JSON, _ v: inout Validation) {
        let names = document["status"]?["acceptedNames"] ?? [:]
        v.at(["status", "acceptedNames"]) { validateNames(names, &$0) }
    }

    /// A version goes only when nothing is kept in it any more.
    private static func validateStoredVersions(of document: JSON, _ v: inout Validation) {
        let versions = document["spec"]?.list("versions") ?? []
        let stored = document["status"]?.list("storedVersions") ?? []
        v.at(["status", "storedVersions"]) { v in
            guard !stored.isEmpty else {
                return v.invalid([], "must have at least one stored version")
            }
            for version in versions where version.flag("storage") {
                guard let name = version["name"], !stored.contains(name) else { continue }
                v.invalid(.array(stored), "must have the storage version \(name.string ?? "")")
            }
            v.each(stored) { v, name in
                guard !versions.contains(where: { $0["name"] == name }) else { return }
                v.invalid(name, "must appear in spec.versions")
            }
        }
    }
}
