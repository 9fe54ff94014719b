import APISchema
import JSON

/// The rules of Jobs whose Pods are numbered, and of who looks after a Job.
extension JobRules {
    private static let indexesMax: Int64 = 100_000
    /// With more completions than ``indexesMax``.
    private static let indexesOfLargeJobsMax: Int64 = 10_000
    private static let managerBytesMax = 63

    static func validateIndexes(_ spec: JSON, _ v: inout Validation) {
        if spec["maxFailedIndexes"] != nil, spec["backoffLimitPerIndex"] == nil {
            v.at("backoffLimitPerIndex") { $0.required("when maxFailedIndexes is specified") }
        }
        if let manager = spec["managedBy"]?.string {
            v.at("managedBy") { validate(manager: manager, &$0) }
        }
        guard spec.text("completionMode") == "Indexed" else {
            for name in ["backoffLimitPerIndex", "maxFailedIndexes"] where spec[name] != nil {
                v.at(name) { $0.invalid(spec[name], "requires indexed completion mode") }
            }
            return
        }
        if spec["completions"] == nil {
            v.at("completions") { $0.required("when completion mode is Indexed") }
        }
        limit("parallelism", of: spec, to: indexesMax, " when completion mode is Indexed", &v)
        let completions = spec["completions"]?.integer ?? .max
        if spec.count("maxFailedIndexes") > completions {
            v.at("maxFailedIndexes") {
                $0.invalid(spec["maxFailedIndexes"], "must be less than or equal to completions")
            }
        }
        limit("maxFailedIndexes", of: spec, to: indexesMax, "", &v)
        guard spec.count("completions") > indexesMax, spec["backoffLimitPerIndex"] != nil else {
            return
        }
        if spec["maxFailedIndexes"] == nil {
            v.at("maxFailedIndexes") {
                $0.required("must be specified when completions is above \(indexesMax)")
            }
        }
        for name in ["parallelism", "maxFailedIndexes"] {
            limit(
                name, of: spec, to: indexesOfLargeJobsMax,
                " when completions are above \(indexesMax) and used with backoff limit per index",
                &v)
        }
    }

    /// What the author of a Job's spec should know of its size (`WarningsForJobSpec`).
    static func sizeWarnings(of spec: JSON, at place: String) -> [String] {
        guard spec.text("completionMode") == "Indexed", spec.count("completions") > indexesMax,
            spec.count("parallelism") > indexesOfLargeJobsMax
        else { return [] }
        return [
            "\(place): In Indexed Jobs with a number of completions higher than 10^5 and a "
                + "parallelism higher than 10^4, Kubernetes might not be able to track "
                + "completedIndexes when a big number of indexes fail"
        ]
    }

    private static func limit(
        _ name: String, of spec: JSON, to most: Int64, _ condition: String, _ v: inout Validation
    ) {
        guard spec.count(name) > most else { return }
        v.at(name) { $0.invalid(spec[name], "must be less than or equal to \(most)\(condition)") }
    }

    private static func validate(manager: String, _ v: inout Validation) {
        DomainRules.validate(path: manager, &v)
        if manager.utf8.count > managerBytesMax { v.tooLong(limit: managerBytesMax) }
    }

    /// The Pods of an indexed Job are hosts with the Job's name and their number.
    static func validateHostnames(of document: JSON, _ v: inout Validation) {
        let spec = document["spec"] ?? [:]
        let count = spec.count("completions")
        guard spec.text("completionMode") == "Indexed", count > 0 else { return }
        let name = document["metadata"]?.text("name") ?? ""
        let last = "\(name)-\(count - 1)"
        guard !StringFormat.dnsLabel.faults(of: last).isEmpty else { return }
        v.at(["metadata", "name"]) {
            $0.invalid(
                .string(name), "will not able to create pod with invalid DNS label: \(last)")
        }
    }
}
