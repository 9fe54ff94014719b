import APIResources
import APISchema
import APIServer
import Base
import JSON
import Objects

/// A few writes that clients ask for, one on each line: `PATCH /api/v1/nodes/machine-1 {…}`.
/// Lines that are no such request are passed over.
struct RequestSeries {
    struct Request {
        var method: APIRequest.Method
        /// With its query.
        var target: String
        var body: JSON

        init(_ method: APIRequest.Method, _ target: String, _ body: JSON) {
            self.method = method
            self.target = target
            self.body = body
        }

        init?(_ line: Substring) {
            let words = line.splitBytes(separator: " ", maxSplits: 2)
            guard words.count == 3, let method = APIRequest.Method(rawValue: String(words[0])),
                let body = try? JSON(parsing: String(words[2]))
            else { return nil }
            self.init(method, String(words[1]), body)
        }
    }

    private static let requestsMax = 10
    /// Each of the Pods that controllers make of a request may be as long.
    private static let bytesMax = 16 * 1_024
    private(set) var requests: [Request]

    init(_ bytes: [UInt8]) {
        let lines = String(decoding: bytes, as: UTF8.self).splitBytes(separator: "\n")
        requests = Array(lines.lazy.compactMap(Request.init).prefix(Self.requestsMax))
    }

    var bytes: [UInt8] {
        let lines = requests.map { "\($0.method.rawValue) \($0.target) \($0.body.text)" }
        return Array(lines.joined(separator: "\n").utf8)
    }

    /// A series of the corpus with a few changes.
    static func changed(_ corpus: [[UInt8]], _ random: inout Random) -> [UInt8] {
        let original = corpus[random.below(corpus.count)]
        var series = RequestSeries(original)
        var values = ExtremeValues(random: Random(seed: random.next()))
        for _ in 0...random.below(4) {
            let other = RequestSeries(corpus[random.below(corpus.count)])
            series.change(other, &values)
        }
        let bytes = series.bytes
        return bytes.count <= bytesMax ? bytes : original
    }

    private mutating func change(_ other: RequestSeries, _ values: inout ExtremeValues) {
        guard !requests.isEmpty else { return requests = other.requests }
        let place = values.random.below(requests.count)
        switch values.random.below(14) {
        case 0: requests.remove(at: place)
        case 1: requests.insert(requests[place], at: place)
        case 2: requests.swapAt(place, values.random.below(requests.count))
        case 3: requests.append(contentsOf: other.requests)
        case 4: requests.insert(Request(making: &values), at: place)
        case 5, 6, 7:
            if let next = requests[place].next(&values) { requests.append(next) }
        default: requests[place].change(&values)
        }
        requests = Array(requests.prefix(Self.requestsMax))
    }
}

extension RequestSeries.Request {
    /// Makes an object of any kind, with little more than it must have.
    fileprivate init(making values: inout ExtremeValues) {
        let definition = values.pick(ResourceRegistry.builtIn.definitions)
        let resource = definition.resource
        let root = resource.group.isEmpty ? "/api" : "/apis"
        let place = resource.isNamespaced ? "/namespaces/default" : ""
        self.init(
            .post, "\(root)/\(resource.apiVersion)\(place)/\(resource.plural)",
            values.make(.object(definition.schema)))
        body["apiVersion"] = nil
        body["kind"] = nil
        body["metadata"] = ["name": "web"]
        for _ in 0..<values.random.below(6) { change(&values) }
    }

    /// What the path names, of the forms `/api/v1/…` and `/apis/GROUP/VERSION/…`.
    private var definition: ResourceDefinition? {
        let path = target.prefix(beforeByte: "?")
        var parts = path.splitBytes(separator: "/").map(String.init)
        if parts.first == "api" { parts.insert("", at: 1) }
        guard parts.count > 3 else { return nil }
        let isNamespaced = parts[3] == "namespaces" && parts.count > 5
        return ResourceRegistry.builtIn.definition(
            group: parts[1], version: parts[2], plural: parts[isNamespaced ? 5 : 3])
    }

    /// Puts an extreme value somewhere into the body.
    mutating func change(_ values: inout ExtremeValues) {
        guard let schema = definition?.schema else { return }
        if target.hasByteSuffix("/status"), let status = schema.field("status") {
            body["status"] = values.change(body["status"], status.schema)
        } else {
            body = values.change(body, .object(schema))
        }
    }

    /// Another write on the object that this one makes.
    fileprivate func next(_ values: inout ExtremeValues) -> Self? {
        guard method == .post, let name = body["metadata"]?["name"]?.string else { return nil }
        let path = "\(target)/\(name)"
        let options = [
            "", "?gracePeriodSeconds=0", "?propagationPolicy=Foreground",
            "?propagationPolicy=Orphan", "?gracePeriodSeconds=9223372036854775807",
        ]
        var next: Self
        switch values.random.below(6) {
        case 0: return Self(.delete, path + values.pick(options), [:])
        case 1:
            let replicas: [JSON] = [0, 1, 2_147_483_647]
            return Self(.patch, path + "/scale", ["spec": ["replicas": values.pick(replicas)]])
        case 2: next = Self(.put, path, body)
        case 3: next = Self(.patch, path, [:])
        default: next = Self(.patch, path + "/status", [:])
        }
        for _ in 0...values.random.below(4) { next.change(&values) }
        return next
    }
}
