import APIServer
import Base
import JSON
import Objects
import Store
import Testing

/// Blanks and quantities as people write them, in new objects and in those from before 0.17.
@Suite struct WrittenValuesTests {
    private static let exact: JSON = "1288490188800m"
    private static let rounded: JSON = "1288490189"
    private var harness: VerbsHarness

    init() throws { harness = try VerbsHarness() }

    private func path(_ resource: Resource) -> String {
        (resource.group.isEmpty ? "/api/" : "/apis/")
            + "\(resource.apiVersion)/namespaces/default/\(resource.plural)"
    }

    private func object(_ resource: Resource, _ content: JSON) -> JSON {
        var object = content
        object["apiVersion"] = .string(resource.apiVersion)
        object["kind"] = .string(resource.kind)
        object[path: ["metadata", "name"]] = "a"
        return object
    }

    @discardableResult private mutating func create(
        _ resource: Resource, _ content: JSON, code: Int = 201
    ) throws -> JSON {
        try harness.expect(.post, path(resource), object(resource, content), code: code)
    }

    @discardableResult private mutating func apply(
        _ resource: Resource, _ content: JSON, query: String = "fieldManager=a", code: Int = 200
    ) throws -> JSON {
        harness.wall = WallTime(seconds: harness.wall.seconds + 60)
        return try harness.expect(
            .patch, "\(path(resource))/a?\(query)", object(resource, content), code: code,
            contentType: "application/apply-patch+yaml")
    }

    private func manifest(_ resource: Resource, size: JSON, image: JSON = "a:1") -> JSON {
        let resources: JSON = ["limits": ["memory": size], "requests": ["memory": "1Mi"]]
        var pod: JSON = ["containers": [["name": "a", "image": image, "resources": resources]]]
        let claim: JSON = [
            "accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": size]],
        ]
        if resource == .pods { return ["spec": pod] }
        if resource == .persistentVolumeClaims { return ["spec": claim] }
        if resource == .jobs { pod["restartPolicy"] = "Never" }
        var spec: JSON = ["template": ["metadata": ["labels": ["app": "a"]], "spec": pod]]
        if resource != .jobs { spec["selector"] = ["matchLabels": ["app": "a"]] }
        if resource == .statefulSets {
            spec["volumeClaimTemplates"] = [["metadata": ["name": "data"], "spec": claim]]
        }
        return ["spec": spec]
    }

    private func limit(_ pod: JSON?) -> JSON? {
        pod?["spec"]?["containers"]?[0]?[path: ["resources", "limits", "memory"]]
    }

    /// Stores the manifest past the API, with the size as 0.16 has stored it.
    private mutating func storeOld(_ resource: Resource, size: JSON) throws -> JSON {
        var made = try apply(resource, manifest(resource, size: "7Gi"), code: 201)
        made[path: ["metadata", "resourceVersion"]] = nil
        try harness.put(
            JSON(parsing: made.text.replacing(#""7Gi""#, with: size.text)),
            at: Key(
                group: resource.group, resource: resource.plural, namespace: "default", name: "a"))
        return try harness.expect(.get, path(resource) + "/a", code: 200)
    }

    @Test mutating func `a blank is the zero of its type`() throws {
        #expect(try create(.secrets, ["data": ["a": .null]])["data"] == ["a": ""])
        #expect(try apply(.secrets, ["data": ["a": .null, "b": .null]])["data"]?["b"] == "")
        let map = try apply(.configMaps, ["binaryData": ["a": .null]], code: 201)
        #expect(map["binaryData"] == ["a": ""])
        let quota = try create(.resourceQuotas, ["spec": ["hard": ["services": .null]]])
        #expect(quota["spec"]?["hard"] == ["services": "0"])
        var pod = Sample.pod("a")
        let groups = ["spec", "securityContext", "supplementalGroups"]
        pod[path: groups] = [.null]
        #expect(try create(.pods, pod)[path: groups] == [0])
    }

    @Test(arguments: [Resource.persistentVolumeClaims, .pods])
    mutating func `a size that is blank or malformed is rejected`(resource: Resource) throws {
        for size: JSON in [.null, "Gi"] {
            try create(resource, manifest(resource, size: size), code: 422)
        }
        for size: JSON in ["", " ", "1 Gi", "1gi", "1Gi\n", "\u{212A}i"] {
            try create(resource, manifest(resource, size: size), code: 400)
        }
        try create(resource, manifest(resource, size: "1Gi "))
    }

    @Test mutating func `only resources are rounded to thousandths`() throws {
        var pod = manifest(.pods, size: "1.0001Mi")
        pod["spec"]?["volumes"] = [["name": "a", "emptyDir": ["sizeLimit": "1.0001Mi"]]]
        let made = try create(.pods, pod)
        #expect(limit(made) == "1048680858m")
        #expect(made["spec"]?["volumes"]?[0]?["emptyDir"] == ["sizeLimit": "1048680857600u"])
    }

    @Test(
        arguments: [Resource.deployments, .statefulSets, .jobs, .pods, .persistentVolumeClaims],
        [false, true])
    mutating func `the manifest of an older object changes nothing`(
        resource: Resource, isBlank: Bool
    ) throws {
        let old = try storeOld(resource, size: isBlank ? .null : Self.rounded)
        let same = manifest(resource, size: isBlank ? .null : "1.2Gi")
        #expect(try apply(resource, same) == old)
        #expect(try harness.expect(.put, path(resource) + "/a", old, code: 200) == old)
        let patched = try harness.expect(
            .patch, path(resource) + "/a", isBlank ? ["metadata": ["labels": ["b": "c"]]] : same,
            code: 200, contentType: "application/strategic-merge-patch+json")
        #expect(patched["spec"] == old["spec"])
    }

    @Test mutating func `a blank that an older apply has removed stays absent`() throws {
        var stored = try storeOld(.deployments, size: .null)
        stored[path: ["metadata", "resourceVersion"]] = nil
        try harness.put(
            JSON(parsing: stored.text.replacing(#""limits":{"memory":null},"#, with: "")),
            at: Key(group: "apps", resource: "deployments", namespace: "default", name: "a"))
        let same = try apply(.deployments, manifest(.deployments, size: .null))
        #expect(same["metadata"]?["generation"] == 1)
        #expect(limit(same["spec"]?["template"]) == JSON?.none)
        let new = try apply(.deployments, manifest(.deployments, size: "1.2Gi"))
        #expect(limit(new["spec"]?["template"]) == Self.exact)
        try apply(.deployments, manifest(.deployments, size: .null), code: 422)
    }

    @Test(arguments: [JSON.null, ""])
    mutating func `a blank pull Secret is applied once`(name: JSON) throws {
        var content = manifest(.deployments, size: "1Gi")
        content[path: ["spec", "template", "spec", "imagePullSecrets"]] = [["name": name]]
        let first = try apply(.deployments, content, code: 201)
        #expect(try apply(.deployments, content) == first)
    }

    @Test(arguments: [JSON.null, ""])
    mutating func `a port with a blank protocol is the TCP port`(blank: JSON) throws {
        let old = try apply(.services, ["spec": ["ports": [["port": 80]]]], code: 201)
        for _ in 0..<2 {
            let new = try apply(.services, ["spec": ["ports": [["port": 80, "protocol": blank]]]])
            #expect(new["spec"] == old["spec"])
        }
    }

    @Test mutating func `a block that becomes blank is removed`() throws {
        var content = manifest(.deployments, size: "1Gi")
        let volumes = ["spec", "template", "spec", "volumes"]
        content[path: volumes] = [["name": "a", "persistentVolumeClaim": ["claimName": "a"]]]
        try apply(.deployments, content, code: 201)
        content[path: volumes] = [["name": "a", "persistentVolumeClaim": .null, "emptyDir": [:]]]
        #expect(
            try apply(.deployments, content)[path: volumes] == [["name": "a", "emptyDir": [:]]])
    }

    @Test mutating func `a rounded size is no conflict between managers`() throws {
        let old = try storeOld(.deployments, size: Self.rounded)
        let query = "fieldManager=b"
        let shared = try apply(.deployments, manifest(.deployments, size: "1.2Gi"), query: query)
        #expect(shared["spec"] == old["spec"])
        try apply(.deployments, manifest(.deployments, size: "1.3Gi"), query: query, code: 409)
    }

    @Test mutating func `a template gets the exact size with its next rollout`() throws {
        let old = try storeOld(.statefulSets, size: Self.rounded)
        let new = try apply(.statefulSets, manifest(.statefulSets, size: "1.2Gi", image: "a:2"))
        #expect(limit(new["spec"]?["template"]) == Self.exact)
        #expect(new["spec"]?["volumeClaimTemplates"] == old["spec"]?["volumeClaimTemplates"])
        try apply(.statefulSets, manifest(.statefulSets, size: "1.3Gi"), code: 422)
    }

    @Test(arguments: [Resource.replicaSets, .pods])
    mutating func `controllers copy an older template as it is`(resource: Resource) throws {
        var copy = object(resource, manifest(resource, size: .null))
        copy["metadata"]?["namespace"] = "default"
        let made = try harness.write(.create(resource, copy)).get()
        #expect(limit(made["spec"]?["template"] ?? made)?.isNull == true)
    }

    @Test mutating func `Go clients can read an older blank`() throws {
        _ = try storeOld(.persistentVolumeClaims, size: .null)
        let request = harness.request(
            .get, path(.persistentVolumeClaims) + "/a",
            accept: "application/vnd.kubernetes.protobuf")
        let entry: [UInt8] = Array("storage\u{12}\u{3}\n\u{1}0".utf8)
        #expect(try harness.run(request).inProtobuf.sentBody.firstRange(of: entry) != nil)
    }

    @Test mutating func `a rounded minimum admits the size that it was written as`() throws {
        let range: JSON = ["type": "PersistentVolumeClaim", "min": ["storage": Self.rounded]]
        try create(.limitRanges, ["spec": ["limits": [range]]])
        let claims = Resource.persistentVolumeClaims
        try create(claims, manifest(claims, size: "1288490188"), code: 403)
        try create(claims, manifest(claims, size: "1.2Gi"))
    }

    @Test(arguments: ["", "my_data", "Data", "data "])
    mutating func `a PVC template needs a name that a volume can have`(name: String) throws {
        let text = manifest(.statefulSets, size: "1Gi").text
        let set = try JSON(parsing: text.replacing(#""data""#, with: "\"\(name)\""))
        let causes = try create(.statefulSets, set, code: 422)["details"]?["causes"]?.array ?? []
        #expect(causes.contains { $0["field"] == "spec.volumeClaimTemplates[0].metadata.name" })
    }

    @Test(arguments: [false, true])
    mutating func `only a Job without labels gets the generated ones`(hasLabels: Bool) throws {
        var job = manifest(.jobs, size: "1Gi")
        if hasLabels { job["metadata"] = ["labels": ["app": "a"]] }
        let labels = try create(.jobs, job)["metadata"]?["labels"]
        #expect(labels?["app"] == "a")
        #expect(labels?["job-name"]?.string == (hasLabels ? nil : "a"))
    }

    @Test mutating func `a dry run has a new time only with a change`() throws {
        let query = "fieldManager=a&dryRun=All"
        let old = try apply(.secrets, ["stringData": ["a": "b"]], code: 201)
        #expect(try apply(.secrets, ["stringData": ["a": "b"]], query: query) == old)
        let new = try apply(.secrets, ["stringData": ["a": "c"]], query: query)
        #expect(new["metadata"]?["managedFields"] != old["metadata"]?["managedFields"])
    }
}
