import APISchema
import APITypes
import Base
import JSON
import Objects

extension ResourceDefinition {
    static let jobs = ResourceDefinition(
        .jobs, categories: ["all"], subresources: [.status("Job")], schema: BatchV1.job,
        columns: JobTable.jobColumns,
        selectableFields: [
            SelectableField("status.successful") {
                String($0["status"]?.count("succeeded") ?? 0)
            }
        ],
        strategy: ResourceStrategy(
            deletion: DeletionStrategy(
                orphansDependents: true,
                orphanWarning: "child pods are preserved by default when jobs are deleted; set "
                    + "propagationPolicy=Background to remove them or set "
                    + "propagationPolicy=Orphan to suppress this warning"),
            blank: ResourceStrategy.blank(template: "spec.template"),
            hasGeneration: true,
            defaults: { document in
                takeLabels(&document)
                document.update("spec", JobRules.applyDefaults)
            },
            prepareForCreate: { document in
                document["status"] = [:]
                JobRules.generateSelector(&document)
                takeLabels(&document)
            },
            validate: { document, v in
                JobRules.validateHostnames(of: document, &v)
                v.at("spec") { JobRules.validate(document["spec"] ?? [:], &$0) }
            },
            validateNew: JobRules.validateNew, validateUpdate: JobRules.validateUpdate,
            validateStatus: JobStatusRules.validate,
            warnings: JobRules.warnings, cells: JobTable.jobCells))

    /// A Job without labels has its Pods'.
    private static func takeLabels(_ document: inout JSON) {
        guard document["metadata"]?["labels"] == nil,
            let labels = document["spec"]?["template"]?["metadata"]?["labels"]
        else { return }
        document[path: ["metadata", "labels"]] = labels
    }

    static let cronJobs = ResourceDefinition(
        .cronJobs, shortNames: ["cj"], categories: ["all"],
        subresources: [.status("CronJob")], schema: BatchV1.cronJob,
        columns: JobTable.cronJobColumns,
        strategy: ResourceStrategy(
            blank: ResourceStrategy.blank(template: "spec.jobTemplate.spec.template")
                + ["spec.jobTemplate.metadata"],
            hasGeneration: true,
            defaults: { document in
                document.update("spec") { spec in
                    spec.update("jobTemplate") { template in
                        // The rest is completed in the Jobs that are made of it.
                        template.update("spec", WorkloadRules.applyTemplateDefaults)
                    }
                }
            },
            prepareForCreate: { $0["status"] = [:] },
            validate: JobRules.validateCronJob,
            validateNew: { document, v in JobRules.validateZone(of: document, &v) },
            validateUpdate: { document, old, _, v in
                JobRules.validateZone(of: document, replacing: old, &v)
            },
            warnings: JobRules.cronJobWarnings, cells: JobTable.cronJobCells))
}

/// What Jobs and CronJobs must look like beyond their schemas (`pkg/apis/batch/validation`).
enum JobRules {
    static func applyDefaults(_ spec: inout JSON) {
        if spec["completions"] == nil, spec["parallelism"] == nil { spec["completions"] = 1 }
        if spec["parallelism"] == nil { spec["parallelism"] = 1 }
        if spec["backoffLimit"] == nil {
            let isPerIndex = spec["backoffLimitPerIndex"] != nil
            spec["backoffLimit"] = isPerIndex ? .integer(Int64(Int32.max)) : 6
        }
        for (name, value) in constantDefaults where spec[name] == nil { spec[name] = value }
        if spec["podReplacementPolicy"] == nil {
            spec["podReplacementPolicy"] =
                spec["podFailurePolicy"] == nil ? "TerminatingOrFailed" : "Failed"
        }
        WorkloadRules.applyTemplateDefaults(&spec)
    }

    private static let constantDefaults: [(name: String, value: JSON)] = [
        ("completionMode", "NonIndexed"), ("manualSelector", false), ("suspend", false),
    ]

    /// Gives the Pods of a Job labels that no other Job's have, and selects by them, unless the
    /// user selects by hand.
    static func generateSelector(_ document: inout JSON) {
        guard !(document["spec"]?.flag("manualSelector") ?? false) else { return }
        for (key, value) in identity(of: document) {
            let path = ["spec", "template", "metadata", "labels", key]
            if document[path: path] == nil { document[path: path] = .string(value) }
        }
        let path = ["spec", "selector", "matchLabels", "batch.kubernetes.io/controller-uid"]
        if document[path: path] == nil {
            document[path: path] = document["metadata"]?["uid"]
        }
    }

    /// The labels that only a Job's own Pods have.
    private static func identity(of document: JSON) -> [(name: String, value: String)] {
        let metadata = document["metadata"] ?? [:]
        return [
            ("controller-uid", metadata.text("uid")), ("job-name", metadata.text("name")),
            ("batch.kubernetes.io/controller-uid", metadata.text("uid")),
            ("batch.kubernetes.io/job-name", metadata.text("name")),
        ]
    }

    /// A new Job that is the copy of another brings that one's labels along
    /// (`validateGeneratedSelector`).
    @Sendable static func validateNew(_ document: JSON, _ v: inout Validation) {
        let spec = document["spec"] ?? [:]
        guard !spec.flag("manualSelector"), let selector = spec["selector"] else { return }
        let labels = spec["template"]?["metadata"]?["labels"] ?? [:]
        let identity = identity(of: document)
        v.at("spec") { v in
            v.at(["template", "metadata", "labels"]) { v in
                for (name, value) in identity where labels.text(name) != value {
                    v.at(key: name) { $0.invalid(labels, "must be '\(value)'") }
                }
            }
            let own = Dictionary(uniqueKeysWithValues: identity.map { ($0.name, $0.value) })
            if !LabelSelector(selector).matches(own) {
                v.at("selector") { $0.invalid(selector, "`selector` not auto-generated") }
            }
        }
    }

    static func validate(_ spec: JSON, _ v: inout Validation) {
        if let selector = spec["selector"] {
            v.at("selector") { validateLabelSelector(selector, &$0) }
        } else {
            v.at("selector") { $0.required() }
        }
        validateIndexes(spec, &v)
        validatePolicies(spec, &v)
        let template = spec["template"] ?? [:]
        let labels = template["metadata"]?["labels"].stringMap ?? [:]
        WorkloadRules.validateTemplate(
            template,
            isSelected: spec["selector"].map { LabelSelector($0).matches(labels) } ?? true, &v)
        validateRestartPolicy(spec, template, &v)
    }

    private static func validateRestartPolicy(
        _ spec: JSON, _ template: JSON, _ v: inout Validation
    ) {
        let policy = template["spec"]?.text("restartPolicy") ?? ""
        v.at("template") { v in
            v.at("spec") { v in
                v.at("restartPolicy") { v in
                    switch policy {
                    case "", "Always":
                        v.required("valid values: \"OnFailure\", \"Never\"")
                    case "OnFailure":
                        if spec["podFailurePolicy"] != nil {
                            v.invalid(
                                .string(policy),
                                "only \"Never\" is supported when podFailurePolicy is specified")
                        }
                    case "Never":
                        break
                    default:
                        v.notSupported(.string(policy), ["OnFailure", "Never"])
                    }
                }
            }
        }
    }

    @Sendable static func validateUpdate(
        _ document: JSON, _ old: JSON, _ subresource: String?, _ v: inout Validation
    ) {
        guard subresource == nil else { return }
        let spec = document["spec"] ?? [:]
        let oldSpec = old["spec"] ?? [:]
        let isIndexed = spec.text("completionMode") == "Indexed"
        v.at("spec") { v in
            for name in immutable where spec[name] != oldSpec[name] {
                if name == "completions", isIndexed {
                    validateSize(of: spec, &v)
                    continue
                }
                if name == "template", isOpen(old) {
                    validateOpenTemplate(spec["template"] ?? [:], oldSpec["template"] ?? [:], &v)
                    continue
                }
                v.at(name) { $0.invalid(spec[name], "field is immutable") }
            }
        }
    }

    /// An indexed Job may grow and shrink with its parallelism.
    private static func validateSize(of spec: JSON, _ v: inout Validation) {
        guard let size = spec["completions"], size != spec["parallelism"] else { return }
        v.at("completions") {
            $0.invalid(size, "can only be modified in tandem with spec.parallelism")
        }
    }

    /// Whether a Job is suspended and has no Pods, so that its next ones may be others.
    private static func isOpen(_ job: JSON) -> Bool {
        let status = job["status"] ?? [:]
        let isSuspended = status.list("conditions").contains {
            $0.text("type") == "Suspended" && $0.text("status") == "True"
        }
        return job["spec"]?.flag("suspend") ?? false
            && (status["startTime"] == nil || isSuspended) && status.count("active") == 0
    }

    /// Where the next Pods run and how much they get may change, and their labels and annotations.
    private static func validateOpenTemplate(
        _ template: JSON, _ old: JSON, _ v: inout Validation
    ) {
        let spec = template["spec"] ?? [:]
        guard fixedPart(of: spec) != fixedPart(of: old["spec"] ?? [:]) else { return }
        v.at(["template", "spec"]) { $0.invalid(spec, "field is immutable") }
    }

    /// A Pod's spec without what may change in it.
    private static func fixedPart(of spec: JSON) -> JSON {
        var spec = spec
        for name in ["nodeSelector", "schedulingGates", "tolerations"] { spec[name] = nil }
        spec[path: ["affinity", "nodeAffinity"]] = nil
        if spec["affinity"] == [:] { spec["affinity"] = nil }
        for list in ["containers", "initContainers"] {
            spec.updateEach(list) { $0["resources"] = nil }
        }
        return spec
    }

    private static let immutable = [
        "completions", "selector", "template", "completionMode", "podFailurePolicy",
        "backoffLimitPerIndex", "managedBy", "successPolicy",
    ]

    @Sendable static func warnings(_ document: JSON, _ old: JSON?) -> [String] {
        let spec = document["spec"] ?? [:]
        let sizeWarnings = spec == old?["spec"] ? [] : sizeWarnings(of: spec, at: "spec")
        return WorkloadRules.nameWarnings(document, old) + sizeWarnings
            + WorkloadRules.templateWarnings(document, old)
    }

    @Sendable static func cronJobWarnings(_ document: JSON, _ old: JSON?) -> [String] {
        guard document["spec"] != old?["spec"] else { return [] }
        let job = document["spec"]?["jobTemplate"]?["spec"] ?? [:]
        let place = "spec.jobTemplate.spec"
        return WorkloadRules.nameWarnings(document, old) + sizeWarnings(of: job, at: place)
            + PodWarnings.texts(of: job["template"], at: "\(place).template.")
    }

    @Sendable static func validateCronJob(_ document: JSON, _ v: inout Validation) {
        // A Job's name is made of the CronJob's and eleven more characters.
        let name = document["metadata"]?.text("name") ?? ""
        if name.utf8.count > 52 {
            v.at("metadata") { v in
                v.at("name") {
                    $0.invalid(.string(name), "must be no more than 52 characters")
                }
            }
        }
        let spec = document["spec"] ?? [:]
        v.at("spec") { v in
            let schedule = spec.text("schedule")
            if schedule.contains("TZ") {
                v.at("schedule") {
                    $0.invalid(
                        .string(schedule),
                        "cannot use TZ or CRON_TZ in schedule, use timeZone field instead")
                }
            } else if !schedule.isEmpty, let fault = CronSchedule.fault(of: schedule) {
                v.at("schedule") { $0.invalid(.string(schedule), fault) }
            }
            v.at("jobTemplate") { v in
                v.at("spec") { v in
                    let job = spec["jobTemplate"]?["spec"] ?? [:]
                    let template = job["template"] ?? [:]
                    validateIndexes(job, &v)
                    validatePolicies(job, &v)
                    if let selector = job["selector"] {
                        v.at("selector") {
                            $0.invalid(selector, "`selector` will be auto-generated")
                        }
                    }
                    if job.flag("manualSelector") {
                        v.at("manualSelector") {
                            $0.notSupported(true, ["nil", "false"])
                        }
                    }
                    WorkloadRules.validateTemplate(template, isSelected: true, &v)
                    validateRestartPolicy(job, template, &v)
                }
            }
        }
    }

    /// Judges a time zone that is new to a CronJob. The one that it has may be known to other
    /// machines only.
    static func validateZone(
        of document: JSON, replacing old: JSON? = nil, _ v: inout Validation
    ) {
        guard let zone = document["spec"]?["timeZone"]?.string,
            zone != old?["spec"]?["timeZone"]?.string,
            let fault = fault(ofZone: zone, in: v.zones)
        else { return }
        v.at(["spec", "timeZone"]) { $0.invalid(.string(zone), fault) }
    }

    private static func fault(ofZone name: String, in zones: TimeZones) -> String? {
        guard !name.isEmpty else { return "timeZone must be nil or non-empty string" }
        guard name.lowercased() != "local" else {
            return "timeZone must be an explicit time zone as defined in "
                + "https://www.iana.org/time-zones"
        }
        return zones[name] == nil ? "unknown time zone \(name)" : nil
    }
}
