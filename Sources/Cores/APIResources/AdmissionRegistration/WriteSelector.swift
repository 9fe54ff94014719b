import APISchema
import Base
package import JSON
package import Objects

/// Chooses writes for a webhook or a policy, by what they write and by labels (`MatchResources`).
package struct WriteSelector: Sendable {
    package let rules: [Rule]
    package let exceptions: [Rule]
    /// Whether no rules mean all writes.
    package let isOpen: Bool
    package let isEquivalent: Bool
    package let namespaceSelector: LabelSelector
    package let objectSelector: LabelSelector

    package init(ofWebhook json: JSON) { self.init(json, rules: json.list("rules"), isOpen: false) }

    init(ofPolicy json: JSON) {
        self.init(json, rules: json.list("resourceRules"), isOpen: true)
    }

    private init(_ json: JSON, rules: [JSON], isOpen: Bool) {
        self.rules = rules.map(Rule.init)
        self.isOpen = isOpen
        exceptions = json.list("excludeResourceRules").map(Rule.init)
        isEquivalent = json.text("matchPolicy") != "Exact"
        namespaceSelector = LabelSelector(json["namespaceSelector"] ?? [:])
        objectSelector = LabelSelector(json["objectSelector"] ?? [:])
    }

    /// Whether the namespace's labels need be known.
    package var selectsNamespaces: Bool { !namespaceSelector.isEmpty }
}

extension WriteSelector {
    /// Chooses writes by what they write (`NamedRuleWithOperations`).
    package struct Rule: Sendable {
        package let operations: [String]
        package let groups: [String]
        package let versions: [String]
        package let resources: [(plural: String, subresource: String)]
        package let scope: String
        /// Empty for all.
        package let names: [String]

        init(_ json: JSON) {
            operations = json["operations"].strings
            groups = json["apiGroups"].strings
            versions = json["apiVersions"].strings
            resources = json["resources"].strings.map { text in
                let parts = text.splitBytes(separator: "/", maxSplits: 1).map(String.init)
                return (parts.first ?? "", parts.count > 1 ? parts[1] : "")
            }
            scope = json.text("scope")
            names = json["resourceNames"].strings
        }

    }
}
