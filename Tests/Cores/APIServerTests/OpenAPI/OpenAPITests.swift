import APIResources
import APISchema
import APIServer
import JSON
import Objects
import Testing

@Suite struct OpenAPITests {
    private static let documents = OpenAPIDocuments(.builtIn)

    private static func v3(_ path: String) throws -> JSON {
        try JSON(parsing: try #require(documents.document(path)))
    }

    private func references(in value: JSON) -> [String] {
        switch value {
        case .object(let members):
            return members.flatMap { name, member in
                name == "$ref" ? [member.string].compactMap { $0 } : references(in: member)
            }
        case .array(let elements): return elements.flatMap(references)
        default: return []
        }
    }

    @Test func everyReferenceIsResolved() throws {
        let index = try JSON(parsing: Self.documents.index())
        for path in try #require(index["paths"]?.object).names {
            let document = try Self.v3(path)
            let schemas = try #require(document["components"]?["schemas"]?.object)
            let all = references(in: document)
            #expect(!all.isEmpty)
            for reference in Set(all) {
                let name = String(reference.dropFirst("#/components/schemas/".count))
                #expect(schemas[name] != nil, "\(reference)")
            }
        }
        let swagger = try JSON(parsing: Self.documents.swagger())
        let definitions = try #require(swagger["definitions"]?.object)
        for reference in Set(references(in: swagger)) {
            let name = String(reference.dropFirst("#/definitions/".count))
            #expect(definitions[name] != nil, "\(reference)")
        }
    }

    /// Kubernetes' tests write each document again and want what they have read.
    @Test func nothingEmptyIsInADocument() throws {
        func empty(in value: JSON) -> [String] {
            switch value {
            case .object(let members):
                return members.flatMap { name, member in
                    let isEmpty = member == [:] || member == []
                    return isEmpty && name != "default" ? [name] : empty(in: member)
                }
            case .array(let elements): return elements.flatMap(empty)
            default: return []
            }
        }
        let index = try JSON(parsing: Self.documents.index())
        for path in try #require(index["paths"]?.object).names {
            #expect(empty(in: try Self.v3(path)).isEmpty, "\(path)")
        }
    }

    @Test func everyFieldHasADescriptionThatIsASentence() throws {
        func check(_ type: ObjectSchema) {
            #expect(type.description.hasSuffix("."), "\(type.name)")
            for field in type.fields {
                #expect(field.description.hasSuffix("."), "\(type.name).\(field.name)")
                check(field.schema)
            }
        }
        func check(_ schema: Schema) {
            switch schema {
            case .object(let type): check(type)
            case .list(let element, _), .map(let element, _): check(element)
            default: break
            }
        }
        for definition in ResourceRegistry.builtIn.definitions { check(definition.schema) }
    }

    @Test func theIndexNamesEachGroupVersionWithTheHashOfItsDocument() throws {
        let index = try JSON(parsing: Self.documents.index())
        let hash = try #require(Self.documents.hash("apis/apps/v1"))
        #expect(
            index["paths"]?["apis/apps/v1"]?["serverRelativeURL"]
                == .string("/openapi/v3/apis/apps/v1?hash=\(hash)"))
        // Reviews and usage are served, too, though nothing of them is stored.
        let others = [
            "authentication.k8s.io/v1", "authorization.k8s.io/v1", "metrics.k8s.io/v1beta1",
        ]
        #expect(
            index["paths"]?.object?.count
                == ResourceRegistry.builtIn.groupVersions.count + others.count)
        for path in others { #expect(index["paths"]?["apis/\(path)"] != nil) }
        #expect(Self.documents.document("apis/none/v1") == nil)
    }

    @Test func clientsLearnThatTheServerValidatesFields() throws {
        let document = try Self.v3("apis/apps/v1")
        let path = "/apis/apps/v1/namespaces/{namespace}/deployments/{name}"
        let patch = try #require(document["paths"]?[path]?["patch"])
        let names = (patch["parameters"]?.array ?? []).compactMap { $0["name"]?.string }
        #expect(names.contains("fieldValidation"))
        #expect(names.contains("dryRun"))
        #expect(patch["x-kubernetes-action"] == "patch")
        #expect(
            patch["x-kubernetes-group-version-kind"]
                == ["group": "apps", "kind": "Deployment", "version": "v1"])
        #expect(
            patch["requestBody"]?["content"]?["application/strategic-merge-patch+json"] != nil)
    }

    private static let swagger = try? JSON(parsing: documents.swagger())
    private static let pods = "/api/v1/namespaces/{namespace}/pods"
    private static let pod = pods + "/{name}"

    /// Each row: path, method, and the operation's name, tag, action, codes and type of answer.
    @Test(arguments: [
        (pod, "get", "readCoreV1NamespacedPod core_v1 get 200,401 Pod"),
        (pod, "patch", "patchCoreV1NamespacedPod core_v1 patch 200,201,401 Pod"),
        (pod, "delete", "deleteCoreV1NamespacedPod core_v1 delete 200,202,401 Pod"),
        ("/api/v1/nodes/{name}", "delete", "deleteCoreV1Node core_v1 delete 200,202,401 Status"),
        (
            pods, "delete",
            "deleteCoreV1CollectionNamespacedPod core_v1 deletecollection 200,401 Status"
        ),
        ("/api/v1/pods", "get", "listCoreV1PodForAllNamespaces core_v1 list 200,401 PodList"),
        (pod + "/log", "get", "readCoreV1NamespacedPodLog core_v1 get 200,401 string"),
        (
            pod + "/exec", "post",
            "connectCoreV1PostNamespacedPodExec core_v1 connect 200,401 string"
        ),
        (
            "/api/v1/nodes/{name}/proxy/{path}", "put",
            "connectCoreV1PutNodeProxyWithPath core_v1 connect 200,401 string"
        ),
        (
            "/api/v1/namespaces/{namespace}/serviceaccounts/{name}/token", "post",
            "createCoreV1NamespacedServiceAccountToken core_v1 post 200,201,202,401 TokenRequest"
        ),
        (
            "/apis/rbac.authorization.k8s.io/v1/clusterroles/{name}", "put",
            "replaceRbacAuthorizationV1ClusterRole rbacAuthorization_v1 put 200,201,401 ClusterRole"
        ),
    ])
    func operationsAreThoseOfKubernetes(
        _ path: String, _ method: String, _ expected: String
    ) throws {
        let operation = try #require(Self.swagger?["paths"]?[path]?[method])
        let responses = try #require(operation["responses"]?.object)
        let schema = try #require(responses["200"]?["schema"])
        let type = try #require((schema["$ref"] ?? schema["type"])?.string)
        let words: [String?] = [
            operation["operationId"]?.string, operation["tags"]?[0]?.string,
            operation["x-kubernetes-action"]?.string, responses.names.joined(separator: ","),
            type.split(separator: ".").last.map { String($0) },
        ]
        #expect(words.compactMap { $0 }.joined(separator: " ") == expected)
    }

    @Test(arguments: [
        (pod, "get", "name namespace pretty"),
        (pod + "/exec", "get", "name namespace command container stderr stdin stdout tty"),
        (pod + "/attach", "post", "name namespace container stderr stdin stdout tty"),
        (pod + "/portforward", "get", "name namespace ports"),
        (
            pod + "/log", "get",
            "name namespace pretty container follow insecureSkipTLSVerifyBackend limitBytes "
                + "previous sinceSeconds tailLines timestamps"
        ),
        (
            "/api/v1/pods", "get",
            "pretty continue fieldSelector labelSelector limit resourceVersion "
                + "resourceVersionMatch sendInitialEvents timeoutSeconds allowWatchBookmarks watch"
        ),
        (
            pods, "delete",
            "namespace pretty continue fieldSelector labelSelector limit resourceVersion "
                + "resourceVersionMatch sendInitialEvents timeoutSeconds dryRun gracePeriodSeconds "
                + "ignoreStoreReadErrorWithClusterBreakingPotential orphanDependents "
                + "propagationPolicy body"
        ),
    ] as [(String, String, String)])
    func operationsNameTheirParameters(
        _ path: String, _ method: String, _ expected: String
    ) throws {
        let item = try #require(Self.swagger?["paths"]?[path])
        let all = [item["parameters"], item[method]?["parameters"]].flatMap { $0?.array ?? [] }
        #expect(all.compactMap { $0["name"]?.string }.joined(separator: " ") == expected)
    }

    @Test func noTwoOperationsHaveOneName() throws {
        var names: [String] = []
        for (_, item) in try #require(Self.swagger?["paths"]?.object) {
            for (_, operation) in try #require(item.object) {
                if let name = operation["operationId"]?.string { names.append(name) }
            }
        }
        #expect(!names.isEmpty && Set(names).count == names.count)
    }

    @Test func typesOfNoResourceAreFoundByTheirKinds() throws {
        let prefix = "io.k8s.apimachinery.pkg.apis.meta.v1."
        let key = "x-kubernetes-group-version-kind"
        for name in ["Status", "APIGroup", "APIGroupList", "APIResourceList", "APIVersions"] {
            #expect(
                Self.swagger?["definitions"]?[prefix + name]?[key]
                    == [["group": "", "kind": .string(name), "version": "v1"]])
        }
        let schemas = try #require(try Self.v3("apis/apps/v1")["components"]?["schemas"])
        for name in ["DeleteOptions", "WatchEvent"] {
            let kinds = try #require(schemas[prefix + name]?[key]?.array)
            #expect(kinds.compactMap { $0["group"]?.string } == ["", "apps"])
        }
    }

    @Test func reviewsAreDescribedWithTheirAnswers() throws {
        let document = try Self.v3("apis/authorization.k8s.io/v1")
        let paths = try #require(document["paths"]?.object)
        let path = "/apis/authorization.k8s.io/v1/"
        #expect(
            Set(paths.names) == [
                path + "namespaces/{namespace}/localsubjectaccessreviews",
                path + "selfsubjectaccessreviews", path + "selfsubjectrulesreviews",
                path + "subjectaccessreviews",
            ])
        #expect(
            paths[path + "subjectaccessreviews"]?["post"]?["x-kubernetes-group-version-kind"]
                == [
                    "group": "authorization.k8s.io", "kind": "SubjectAccessReview",
                    "version": "v1",
                ])
        let name = "io.k8s.api.authorization.v1.SubjectAccessReview"
        let type = document["components"]?["schemas"]?[name]
        #expect(type?["required"] == ["spec"] && type?["properties"]?["status"] != nil)
    }

    @Test func theDocumentHasTheWordsByWhichKubernetesTestsItsOwn() {
        let text = String(decoding: Self.documents.swagger(), as: UTF8.self)
        for words in [
            "list of returned", "List of services", "Watch for changes to the described resources",
        ] { #expect(text.contains(words)) }
    }

    @Test func definitionsSayHowListsMerge() throws {
        let schemas = try #require(try Self.v3("api/v1")["components"]?["schemas"])
        let containers = schemas["io.k8s.api.core.v1.PodSpec"]?["properties"]?["containers"]
        #expect(containers?["x-kubernetes-patch-merge-key"] == "name")
        #expect(containers?["x-kubernetes-patch-strategy"] == "merge")
        #expect(containers?["x-kubernetes-list-type"] == "map")
        #expect(containers?["x-kubernetes-list-map-keys"] == ["name"])
        let volumes = schemas["io.k8s.api.core.v1.PodSpec"]?["properties"]?["volumes"]
        #expect(volumes?["x-kubernetes-patch-strategy"] == "merge,retainKeys")
        let pod = schemas["io.k8s.api.core.v1.Pod"]
        #expect(
            pod?["x-kubernetes-group-version-kind"]
                == [["group": "", "kind": "Pod", "version": "v1"]])
    }
}

@Suite("The Swagger document as protobuf")
struct SwaggerProtobufTests {
    @Test("Definitions, their properties and extensions stand under gnostic's numbers")
    func bytes() throws {
        let swagger: JSON = [
            "swagger": "2.0",
            "definitions": ["A": ["type": "object", "x-a": true]],
        ]
        // Document: swagger, info, paths, definitions of one NamedSchema "A".
        #expect(
            SwaggerProtobuf.bytes(of: swagger) == [
                0x0A, 3, 0x32, 0x2E, 0x30, 0x12, 0, 0x42, 0, 0x4A, 34,
                0x0A, 32, 0x0A, 1, 0x41, 0x12, 27,
                // Schema: TypeItem "object", then the extension as NamedAny with YAML.
                0xB2, 1, 8, 0x0A, 6, 0x6F, 0x62, 0x6A, 0x65, 0x63, 0x74,
                0xFA, 1, 13, 0x0A, 3, 0x78, 0x2D, 0x61, 0x12, 6, 0x12, 4, 0x74, 0x72, 0x75, 0x65,
            ])
    }
}
