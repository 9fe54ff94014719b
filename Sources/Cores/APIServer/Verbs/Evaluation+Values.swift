import APIResources
import APISchema
import Base
import JSON
import Objects

/// Values are stored as in Kubernetes, without disturbing objects from before 0.17.
extension Evaluation {
    /// Controllers are exempt, because they copy stored templates. A ReplicaSet must equal its
    /// Deployment's, and a blank limit that became 0 would be below the Pod's request.
    func completeValues(_ document: inout JSON, replacing old: JSON?, _ target: ResourceTarget) {
        guard options.isOfClient, !options.isRestore, target.definition.custom == nil else {
            return
        }
        target.definition.schema.completeValues(&document, replacing: old)
    }

    /// The errors that a custom resource had when it was backed up. A stored one may keep them, so
    /// they must not keep it from coming back.
    func restoredErrors(of document: JSON, _ target: ResourceTarget) -> [FieldError] {
        guard options.isRestore, target.definition.custom != nil else { return [] }
        return target.definition.validateCreate(document, zones: configuration.zones)
            .filter { !$0.field.hasBytePrefix("metadata") }
    }

    /// Keeps the sizes that an older version has rounded, except in a Pod template that changes
    /// anyway.
    func keepWholeBytes(_ document: inout JSON, of old: JSON, _ target: ResourceTarget) {
        guard target.definition.custom == nil, target.subresource?.name != "status" else { return }
        let sent: JSON = document
        target.definition.schema.keepWholeBytes(&document, of: old)
        guard let path = Self.mutableTemplates[target.resource],
            document[path: path] != old[path: path]
        else { return }
        document[path: path] = sent[path: path]
    }

    private static let mutableTemplates: [Resource: [String]] = [
        .deployments: ["spec", "template"], .statefulSets: ["spec", "template"],
        .daemonSets: ["spec", "template"], .cronJobs: ["spec", "jobTemplate"],
    ]

    /// In Kubernetes, a new Job without labels shares the map of its template, and so gets the
    /// labels that are generated there. Without the copy, its strategy takes them all.
    func dropDefaultedLabels(_ document: inout JSON, _ target: ResourceTarget) {
        let labels: [String] = ["metadata", "labels"]
        guard target.resource == .jobs,
            document[path: labels] == document[path: ["spec", "template"] + labels]
        else { return }
        document[path: labels] = nil
    }
}
