import APIResources
import APISchema
import APITypes
import Foundation
import Testing

/// The compiler accepts `spec["replicsa"]`, so these tests check string keys against the schema.
@Suite struct FieldNameTests {
    /// Keys that are not schema fields, separated by spaces. Without a file they pass anywhere.
    private static let allowList: [(file: String?, reason: String, keys: String)] = [
        (nil, "resource names", "cpu memory storage ephemeral-storage"),
        (nil, "patch directives", "$patch $deleteFromPrimitiveList/finalizers"),
        ("StatusReport", "patch directive", "$setElementOrder/conditions"),
        ("StatefulSetController", "patch directive", "$setElementOrder/ownerReferences"),
        ("QuotaUsage", "quota names", "services.nodeports services.loadbalancers requests.storage"),
        ("APIServiceController", "condition type", "Available"),
        ("DefinitionController", "condition type", "Established"),
        (
            "NodeLifecycleController", "condition types",
            "Ready MemoryPressure DiskPressure PIDPressure"
        ),
        ("PodStatus", "Pod phases", "Succeeded Failed"),
        ("BootstrapController", "labels", "provider endpointslice.kubernetes.io/skip-mirror"),
        ("DefaultTolerations", "FieldsV1 entry", "f:tolerations"),
        ("AccountTokenController", "JWT claims", "sub kubernetes.io serviceaccount uid"),
        (
            "ServiceAccountController", "ConfigMap data",
            """
            client-ca-file requestheader-allowed-names requestheader-client-ca-file \
            requestheader-extra-headers-prefix requestheader-group-headers \
            requestheader-uid-headers requestheader-username-headers
            """
        ),
        ("PullCredentials", "Docker config JSON", "auth password"),
        ("PodOrigin", "an annotation's JSON", "pod node digests reportedDigests"),
        ("FailoverForecast", "its own JSON", "workload workloads class outcome keepsQuorum"),
        ("PodResources", "cgroup files", "memory.oom.group memory.swap.max"),
        (
            "ContainerBuilder", "sysctls",
            "net.ipv4.ip_unprivileged_port_start net.ipv4.ping_group_range"
        ),
        ("PodEnvironment", "Service name", "kubernetes"),
        ("PodLifecycle+Resize", "the kubelet's own record", "pod"),
        ("AutoscalerMetric", "`status` is a MetricStatus", "type current container"),
        ("StatusError", "`status` is a Status", "kind apiVersion metadata status details code"),
        ("Node+Platforms", "architectures", "amd64 arm64"),
        ("Node+Worker", "the node's record", "wireGuardKey"),
        ("GoDuration", "units", "ns us µs μs ms s m h"),
        ("CronTimes", "macros", "@yearly @annually @monthly @weekly @daily @midnight @hourly"),
    ]

    /// The schemas of all fields, by field name.
    private static let fields: [String: [Schema]] = {
        var pending = ResourceRegistry.builtIn.definitions.map(\.schema)
        pending += [AnswerTypes.status]
        var seen: Set<ObjectIdentifier> = []
        var fields: [String: [Schema]] = [:]
        while let type = pending.popLast() {
            guard seen.insert(ObjectIdentifier(type)).inserted else { continue }
            for field in type.fields {
                fields[field.name, default: []].append(field.schema.element)
                if case .object(let inner) = field.schema.element { pending.append(inner) }
            }
        }
        return fields
    }()

    private static func isField(_ use: KeyUse) -> Bool {
        let parents = use.parent?.split(separator: "|") ?? []
        let schemas = parents.flatMap { fields[String($0)] ?? [] }
        if schemas.isEmpty { return fields[use.key] != nil }
        // `selector` is a map in a Service and an object elsewhere; the stricter one counts.
        let types = schemas.compactMap { if case .object(let type) = $0 { type } else { nil } }
        return types.isEmpty
            ? schemas.contains(where: \.hasFreeKeys) : types.contains { $0.field(use.key) != nil }
    }

    @Test func `every key in controllers, the kubelet and typed views is a schema field`() throws {
        let sources = URL(filePath: #filePath).resolvingSymlinksInPath()
            .appending(path: "../../../../Sources/Cores").standardized.path(percentEncoded: false)
        let paths = try ["Control", "Kubelet", "Objects"].flatMap { target in
            try FileManager.default.subpathsOfDirectory(atPath: "\(sources)/\(target)")
                .filter { $0.hasSuffix(".swift") }.sorted().map { "\(target)/\($0)" }
        }
        let allowed = Self.allowList.flatMap { entry in
            entry.keys.split(separator: " ").map { [entry.file ?? "*", String($0)] }
        }
        var unused = Set(allowed)
        var all: [KeyUse] = []
        for path in paths {
            let url = URL(filePath: "\(sources)/\(path)")
            let file = url.deletingPathExtension().lastPathComponent
            let uses = KeyUse.all(in: try String(contentsOf: url, encoding: .utf8))
            all += uses
            for use in uses where !Self.isField(use) {
                if let entry = [[file, use.key], ["*", use.key]].first(where: allowed.contains) {
                    unused.remove(entry)
                } else {
                    let fault = "\"\(use.key)\" is not a field of \(use.parent ?? "any schema")"
                    Issue.record("Sources/Cores/\(path):\(use.line): \(fault)")
                }
            }
        }
        #expect(unused.isEmpty, "remove unused entries from the allow-list")
        // Lower these only when typed views have replaced keys.
        #expect(all.count >= 2_300, "the scanner misses keys")
        #expect(all.count { $0.parent != nil } >= 850, "the scanner misses paths")
    }

    @Test(arguments: [
        (#"json["replicsa"]"#, "replicsa"),
        (#"json["nmae", default: ""]"#, "nmae"),
        (#"a.text("nmae") + a.list("prots") + a.flag("redy")"#, "nmae prots redy"),
        (#"a.update("staus") { $0.updateEach("prots") { _ in } }"#, "staus prots"),
        (#"store("redy", count(old, "replicsa"))"#, "redy replicsa"),
        (#"json[path: ["staus", "phase"]]"#, "staus"),
        (#"let a: JSON = ["nmae": "web", "uid": ["knid": 1]]"#, "nmae knid"),
        (#"for name in ["labels", "anotations"] { a[name] = nil }"#, "anotations"),
        (#"log("a \(f(json["nmae"] ?? "")) b", json["knid"])"#, "nmae knid"),
        // Fields that exist, but not below that parent.
        (#"json["metadata"]?["phase"]"#, "phase"),
        (#"json["metadata"]?.text("phase")"#, "phase"),
        (#"json[path: ["spec", "template", "phase"]]?["name"]"#, "phase name"),
        (#"set.spec["phase"] ?? set.status["image"]"#, "phase image"),
        (#"json["ports"]?.array?.first?["image"]"#, "image"),
        (#"json["selector"]?["matchLables"]"#, "matchLables"),
        (#"f(["spec": ["ports": .array([["port": 1, "image": 2]]), "phase": 3]])"#, "image phase"),
        (#"var metadata: JSON = ["phase": 1]; metadata["image"] = 2"#, "phase image"),
        (#"json["metadata"] = ["phase": 1]"#, "phase"),
        // Not typos.
        (#"json["metadata"]?["labels"]?["app"] ?? json[path: ["labels", name, "uid"]]"#, ""),
        (#"f(["web"], a ? "yes" : "no", "json[\"nmae\"]")  // json["nmae"]"#, ""),
        (#"switch a { case "one", "two": store("ready", 1); store("active", 2) }"#, ""),
    ])
    func `typos are reported in each form, with their line`(snippet: String, typos: String) {
        let source = "let text = \"\"\"\n  \"\n  \"\"\"  // a\n\(snippet)\n"
        let reported = KeyUse.all(in: source).filter { !Self.isField($0) }
        #expect(reported.map(\.key).joined(separator: " ") == typos)
        #expect(reported.allSatisfy { $0.line == 4 })
    }
}

extension Schema {
    /// The schema itself or, for a list, that of its elements.
    fileprivate var element: Schema {
        if case .list(let element, _) = self { element.element } else { self }
    }

    fileprivate var hasFreeKeys: Bool {
        switch self {
        case .map, .any, .userSchema: true
        default: false
        }
    }
}
