package import JSON
package import Objects

/// A view of which Pods a `networking.k8s.io/v1.NetworkPolicy` isolates.
package struct PolicyScope: KubernetesObject {
    package static var resource: Resource { .networkPolicies }
    package var json: JSON

    package init(_ json: JSON) { self.json = json }

    private var spec: JSON { json["spec"] ?? [:] }

    private func selects(_ pod: Pod) -> Bool {
        LabelSelector(spec["podSelector"] ?? [:]).matches(pod.metadata.labels)
    }

    /// Whether it may allow what `others` deny. Policies add up, so for Pods that no other one
    /// isolates it only closes what is open, and leaving it out would expose them.
    func widens(_ others: [PolicyScope], among pods: [Pod]) -> Bool {
        let selected: [Pod] = pods.filter(selects)
        return [("Ingress", "ingress"), ("Egress", "egress")].contains { type, rules in
            spec[rules]?.array?.isEmpty == false
                && others.contains { other in
                    other.spec["policyTypes"].strings.contains(type)
                        && (selected.isEmpty || selected.contains(where: other.selects))
                }
        }
    }
}
