import APIServer
import Base
import JSON

/// A resource with two versions between which a webhook converts.
enum Widgets {
    static let old = "/apis/acme.io/v1/widgets"
    static let new = "/apis/acme.io/v2/widgets"

    static var definition: (path: String, body: JSON) {
        let versions = ["v1", "v2"].map { name -> JSON in
            [
                "name": .string(name), "served": true, "storage": .bool(name == "v1"),
                "schema": [
                    "openAPIV3Schema": [
                        "type": "object", "properties": ["form": ["type": "string"]],
                    ]
                ],
            ]
        }
        return (
            "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
            [
                "metadata": ["name": "widgets.acme.io"],
                "spec": [
                    "group": "acme.io", "scope": "Cluster",
                    "names": ["plural": "widgets", "kind": "Widget"],
                    "versions": .array(versions),
                    "conversion": [
                        "strategy": "Webhook",
                        "webhook": [
                            "clientConfig": ["url": "https://hooks.acme.io"],
                            "conversionReviewVersions": ["v1"],
                        ],
                    ],
                ],
            ]
        )
    }
}

/// Lists the Widgets in the version in which they are not kept, and watches them from there on.
struct ConversionWatcher: Client {
    private(set) var violation: String?
    private(set) var seen: Set<String> = []
    private var revision: UInt64?
    private var isListing = false
    private var partial: [UInt8] = []

    mutating func on(_ signal: ClientSignal, _ context: inout ClientContext) -> ClientAction {
        let pause = ClientAction.pause(.milliseconds(Int64(10 + context.random.below(100))))
        switch signal {
        case .resumed:
            partial = []
            isListing = revision == nil
            guard let revision else { return .send(Requests.get(Widgets.new)) }
            return .send(
                Requests.get(Widgets.new, query: "watch=1&resourceVersion=\(revision)"))
        case .streamBegan: return .wait
        case .streamBytes(let bytes):
            take(bytes)
            return .wait
        case .lost: return pause
        case .response(let response):
            if isListing, response.code == 200 { listed(response) }
            return pause
        }
    }

    private mutating func listed(_ response: APIResponse) {
        guard let list = try? JSON(parsing: response.body) else { return }
        revision = (list["metadata"]?["resourceVersion"]?.string).flatMap { UInt64($0) }
        seen = []
        for item in list["items"]?.array ?? [] { note(item) }
    }

    private mutating func take(_ bytes: [UInt8]) {
        partial += bytes
        while let end = partial.firstIndex(of: UInt8(ascii: "\n")) {
            let event = try? JSON(parsing: partial[..<end])
            partial.removeSubrange(...end)
            guard let event, event["type"] != "ERROR", let object = event["object"] else {
                revision = nil
                continue
            }
            let version = object["metadata"]?["resourceVersion"]?.string ?? ""
            let newest = UInt64(version) ?? 0
            if newest < revision ?? 0 { violation = "a watch went back to \(version)" }
            revision = newest
            note(object)
        }
    }

    private mutating func note(_ object: JSON) {
        if object["form"] != "acme.io/v2" { violation = "nobody converted \(object.text)" }
        seen.insert(object["metadata"]?["name"]?.string ?? "")
    }
}

extension SimulatedCluster {
    /// Makes so many objects in one version, which others watch in another.
    package func startConversions(of count: Int) {
        let widgets = (0..<count).map { number -> (path: String, body: JSON) in
            (Widgets.old, ["metadata": ["name": .string("widget-\(number)")]])
        }
        create([Widgets.definition] + widgets)
        for _ in 0..<3 { world.add(ConversionWatcher()) }
    }

    /// Whether every watch has shown that many objects.
    package func areConversionsSeen(_ count: Int) -> Bool {
        isCreated
            && world.workload.clients.allSatisfy {
                ($0 as? ConversionWatcher).map { $0.seen.count == count } ?? true
            }
    }
}
