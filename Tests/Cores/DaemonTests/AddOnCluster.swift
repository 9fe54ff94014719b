import APIServer
import AddOns
import Base
import Daemon
import JSON
import Objects
import Store
import Testing

/// The add-on cores of several nodes, with the real API and controllers of one.
struct AddOnCluster {
    var machine: OneMachine
    private var cores: [String: AddOnCore] = [:]
    /// `METHOD NAME` of each request since they were last taken.
    private var requests: [String] = []
    private(set) var warnings: [String] = []
    /// What each node's disk says that its file has set.
    var publishedKeys: [String: Set<String>] = [:]
    private var tickets: UInt64 = 1_000_000
    private var changes: Int64 = 1_700_000_000

    static let settings = "/api/v1/namespaces/kube-system/configmaps/podmesh-settings"

    init() throws {
        machine = try OneMachine()
        try run(seconds: 1)
    }

    /// Starts a node's daemon, or restarts it.
    mutating func start(
        _ node: String, _ fields: [ClusterSettings.Field: String] = [:],
        version: String = "0.14.0", apiPort: Int = 6_443
    ) {
        changes += 1
        let former = publishedKeys.updateValue(Set(fields.keys.map(\.rawValue)), forKey: node)
        cores[node] = AddOnCore(
            node: node,
            settings: SettingsPublisher(node: node, fields: fields, formerKeys: former ?? []),
            traefik: Traefik(
                version: version, apiPort: apiPort, startedAt: WallTime(seconds: changes)))
    }

    /// A file that is changed now, with one manifest a line.
    mutating func file(_ name: String, _ manifests: JSON...) throws -> AddOnFile {
        changes += 1
        return .read(
            try AddOn(
                name: name, origin: "/addons/\(name)", rank: [changes],
                manifests: manifests.enumerated().map { ($1, $0 + 1) }))
    }

    mutating func show(_ files: [String: AddOnFile], on node: String = "a") throws {
        if cores[node] == nil { start(node) }
        try give(.files(files), to: node)
    }

    /// All nodes look at the same snapshot, so that their writes race.
    mutating func run(seconds: Int = 8) throws {
        for _ in 0..<seconds {
            machine.wake(after: .seconds(1))
            let input = AddOnInput.cluster(
                machine.core.store.snapshot, try #require(machine.core.currentRegistry),
                WallTime(seconds: 1_700_000_000) + (machine.now - .zero))
            for node in cores.keys.sorted() { try give(input, to: node) }
        }
    }

    mutating func takeRequests() -> [String] {
        defer { requests = [] }
        return requests
    }

    private mutating func give(_ input: AddOnInput, to node: String) throws {
        var out = Outbox<AddOnEffect>()
        cores[node]?.step(input, at: machine.now, into: &out)
        for effect in out.effects {
            switch effect {
            case .warn(let message): warnings.append(message)
            case .request(let ticket, let request):
                let name = request.path.split(separator: "/").last ?? ""
                requests.append("\(request.method.rawValue) \(name)")
                let response = try send(
                    try #require(APIRequest.Method(rawValue: request.method.rawValue)),
                    request.path, request.query, request.contentType, request.body)
                try give(.response(ticket, code: response.code, body: response.body), to: node)
            }
        }
    }

    mutating func send(
        _ method: APIRequest.Method, _ path: String, _ query: String = "",
        _ contentType: String = "application/json", _ body: [UInt8] = [],
        as user: UserInfo = .system("admin")
    ) throws -> APIResponse {
        tickets += 1
        let request = APIRequest(
            method, path, query: query, contentType: contentType, body: body,
            credential: .user(user))
        machine.give(.request(Ticket(tickets), request))
        return try #require(machine.responses[Ticket(tickets)])
    }

    // MARK: As a user

    mutating func get(_ path: String) throws -> JSON? {
        let response = try send(.get, path)
        return response.code == 200 ? try JSON(parsing: response.body) : .none
    }

    mutating func create(_ path: String, _ object: JSON) throws {
        let response = try send(.post, path, "", "application/json", object.bytes)
        try #require(response.code == 201)
    }

    mutating func patch(_ path: String, _ patch: JSON) throws {
        let response = try send(.patch, path, "", "application/merge-patch+json", patch.bytes)
        try #require(response.code == 200)
    }

    mutating func delete(_ path: String) throws {
        let response = try send(.delete, path)
        try #require(response.code == 200)
    }

    /// The messages of the add-ons' Warning Events.
    mutating func events() throws -> [String] {
        (try get("/api/v1/namespaces/kube-system/events")?["items"]?.array ?? [])
            .filter { $0["reason"] == "AddOnFailed" && $0["type"] == "Warning" }
            .compactMap { $0["message"]?.string }.sorted()
    }
}
