import APIResources
import APIServer
import Base
import JSON
import Testing

@Suite struct CustomResourceViewTests {
    private static let document: JSON = [
        "metadata": [
            "name": "tab", "creationTimestamp": "2026-11-21T06:00:00Z",
            "annotations": ["example.com/owner": "ann"],
        ],
        "spec": [
            "replicas": 3, "share": .number(0.5), "isPaused": false, "nothing": nil,
            "hosts": ["a", "b", "c"], "ports": ["http": 80],
            "rules": [["path": "/", "port": 1], ["path": "/x", "port": 2]],
        ],
        "status": [
            "conditions": [
                ["type": "Synced", "status": "False"],
                ["type": "Ready", "status": "True", "count": 7],
            ]
        ],
    ]

    private func cell(_ path: String, _ type: String = "string") throws -> JSON {
        let version: JSON = [
            "additionalPrinterColumns": [
                ["name": "Cell", "type": .string(type), "jsonPath": .string(path)]
            ]
        ]
        #expect(CustomResourceView.columns(version: version).count == 2, "\(path)")
        let now = try #require(WallTime(rfc3339: "2026-11-21T06:10:00Z"))
        let cells = CustomResourceView.cells(version: version)(Self.document, now)
        #expect(cells.first == "tab")
        return try #require(cells.last)
    }

    @Test(arguments: [
        (".spec.replicas", "3"), (".spec.share", "0.5"), (".spec.isPaused", "false"),
        (".spec.nothing", "<no value>"), (".spec.hosts", #"["a","b","c"]"#),
        (".spec.ports", #"{"http":80}"#), (".spec.hosts[1]", "b"), (".spec.hosts[-1]", "c"),
        (".spec.hosts[*]", "a"), (".spec.hosts[1:]", "b"), (".spec.hosts[-2:-1]", "b"),
        (".spec.hosts[2,0]", "c"), (".spec['replicas']", "3"), (".spec.ports.*", "80"),
        (#".metadata.annotations.example\.com/owner"#, "ann"),
        (#".metadata.annotations['example\.com/owner']"#, "ann"),
        (#".status.conditions[?(@.type=="Ready")].status"#, "True"),
        (".status.conditions[?(@.type == 'Ready')].status", "True"),
        (#".status.conditions[?(@.type!="Ready")].status"#, "False"),
        (".status.conditions[?(@.count)].type", "Ready"),
        (".status.conditions[?(@.count>=7)].type", "Ready"), ("..path", "/"),
        (".spec..port", "1"), (".spec.rules[*].path", "/"),
    ])
    func pathsAreFollowed(_ path: String, _ text: String) throws {
        #expect(try cell(path) == .string(text), "\(path)")
    }

    @Test(arguments: [
        ".spec.none", ".none.none", ".spec.hosts[3]", ".spec.hosts[2:1]", ".spec.ports[0]",
        ".spec.replicas.x", ".status.conditions[?(@.type==7)].status", ".", ".spec range",
        #".status.conditions[?(@.type=="None")].status"#,
    ])
    func whatIsNotThereIsNothing(_ path: String) throws {
        #expect(try cell(path) == .null, "\(path)")
    }

    @Test func cellsHaveTheTypeOfTheirColumn() throws {
        #expect(try cell(".spec.replicas", "integer") == 3)
        #expect(try cell(".spec.share", "integer") == 0)
        #expect(try cell(".spec.share", "number") == .number(0.5))
        #expect(try cell(".spec.isPaused", "boolean") == false)
        #expect(try cell(".spec.replicas", "boolean") == .null)
        #expect(try cell(".metadata.name", "integer") == .null)
        #expect(try cell(".metadata.creationTimestamp", "date") == "10m")
        #expect(try cell(".metadata.name", "date") == "<invalid>")
    }

    @Test func anAgeIsShownWhereNothingElseIsAskedFor() throws {
        let columns = CustomResourceView.columns(version: [:])
        #expect(columns.map(\.name) == ["Name", "Age"])
        #expect(columns.map(\.type) == ["string", "date"])
        let now = try #require(WallTime(rfc3339: "2026-11-21T08:00:00Z"))
        #expect(CustomResourceView.cells(version: [:])(Self.document, now) == ["tab", "120m"])
    }

    @Test func aColumnSaysWhatItIs() throws {
        let column: JSON = [
            "name": "Spec", "type": "string", "format": "byte", "priority": 1,
            "jsonPath": ".spec.cronSpec",
        ]
        let columns = CustomResourceView.columns(version: ["additionalPrinterColumns": [column]])
        #expect(
            columns.last?.json == [
                "name": "Spec", "type": "string", "format": "byte",
                "description":
                    "Custom resource definition column (in JSONPath format): .spec.cronSpec",
                "priority": 1,
            ])
    }

    @Test(arguments: [
        ".spec.hosts[x]", ".spec.hosts[0", "{.spec}", ".a[?(@.b]", ".a[?(@.b=='c)]", ".a....b",
        ".a[1:2:3:4]",
    ])
    func columnsEndAtAPathThatCannotBeRead(_ path: String) {
        let version: JSON = [
            "additionalPrinterColumns": [
                ["name": "A", "type": "string", "jsonPath": ".a"],
                ["name": "B", "type": "string", "jsonPath": .string(path)],
                ["name": "C", "type": "string", "jsonPath": ".c"],
            ]
        ]
        #expect(CustomResourceView.columns(version: version).map(\.name) == ["Name", "A"])
    }

    @Test func aDefinitionMayHaveAnyPathThatBeginsWithADot() {
        #expect(CustomResourceView.fault(inPath: ".spec.hosts[x]") == nil)
        #expect(
            CustomResourceView.fault(inPath: "spec.a")
                == "must be a simple json path starting with .")
    }

    @Test func aScaleIsReadAndWrittenWhereTheDefinitionSays() throws {
        let number: JSON = ["type": "integer"]
        let schema = specSchema(["workers": ["type": "object", "properties": ["count": number]]])
        var harness = try CustomResourceHarness(schema) { definition in
            definition[path: ["spec", "versions"]] = .array(
                (definition["spec"]?["versions"]?.array ?? []).map { version in
                    var version = version
                    version[path: ["subresources", "scale"]] = [
                        "specReplicasPath": ".spec.workers.count",
                        "statusReplicasPath": ".status.replicas",
                        "labelSelectorPath": ".status.selector",
                    ]
                    return version
                })
        }
        let tab = CustomResourceHarness.tabs + "/tab"
        try harness.verbs.expect(
            .post, CustomResourceHarness.tabs, CustomResourceHarness.tab([:]), code: 201)
        let fault = try harness.verbs.expect(.get, tab + "/scale", code: 500)
        #expect(
            fault["message"]
                == .string(
                    "Internal error occurred: the spec replicas field \".spec.workers.count\" does "
                        + "not exist"))
        let scaled = try harness.verbs.expect(
            .patch, tab + "/scale", ["spec": ["replicas": 4]], code: 200,
            contentType: "application/merge-patch+json")
        #expect(scaled["kind"] == "Scale")
        #expect(scaled["spec"] == ["replicas": 4])
        let read = try harness.verbs.expect(.get, tab, code: 200)
        #expect(read["spec"] == ["workers": ["count": 4]])
        var scale = try harness.verbs.expect(.get, tab + "/scale", code: 200)
        #expect(scale["status"] == ["replicas": 0])
        scale[path: ["spec", "replicas"]] = 2
        try harness.verbs.expect(.put, tab + "/scale", scale, code: 200)
        #expect(
            try harness.verbs.expect(.get, tab, code: 200)["spec"] == ["workers": ["count": 2]])
    }
}
