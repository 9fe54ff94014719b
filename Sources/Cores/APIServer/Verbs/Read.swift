import APIResources
import Base
import JSON
import Objects
import Store

/// Get and list.
extension Evaluation {
    mutating func read(
        _ target: ResourceTarget, _ query: QueryParameters
    ) throws(StatusError) -> APIResponse {
        guard target.allows(target.name == nil ? "list" : "get") else {
            throw StatusError.methodNotAllowed
        }
        try format.checkShape(isList: target.name == nil, of: target.resource)
        if target.name == nil { return try list(target, query) }
        if target.subresource == nil {
            try ReadOptions.get(query).check(snapshot)
        }
        return try get(target)
    }

    private mutating func get(_ target: ResourceTarget) throws(StatusError) -> APIResponse {
        var document = try existing(target)
        if target.definition.strategy.isRenewedOnRead, let name = target.name {
            document = contacts.renewed(
                document, key: target.definition.key(namespace: target.namespace, name: name))
        }
        if target.subresource?.name == "scale" {
            let scale = try shownScale(of: document.parse(), target)
            return PendingResponse(
                code: 200, body: .derived(scale), format: format, warnings: [], written: nil,
                wall: wall
            ).finish(at: document.modRevision)
        }
        if format.shape == .document {
            var bytes: [UInt8] = []
            bytes.reserveCapacity(document.bytes.count + 48)
            target.definition.renderer.append(document, to: &bytes)
            bytes.append(UInt8(ascii: "\n"))
            return APIResponse(code: 200, contentType: format.contentType, body: bytes)
        }
        return pending(document.parse(), target.definition).finish(at: document.modRevision)
    }

    private mutating func list(
        _ target: ResourceTarget, _ query: QueryParameters
    ) throws(StatusError) -> APIResponse {
        let filter = try filter(target, query)
        let options = try ReadOptions.list(query)
        try options.checkAge(at: wall, configuration.limits)
        try options.check(snapshot)
        let isRenewed = target.definition.strategy.isRenewedOnRead
        var page = Page(filter, options, contacts: isRenewed ? contacts : nil)
        page.converted = try converted(filter, after: page.start, limit: options.limit ?? .max)
        page.fill(from: snapshot, costMax: pace == .hurried ? ListPieces.bytesMin : .max)
        if page.isTooCostly { try beginCostlyWork() }
        let metadata = page.metadata(snapshot.revision, begun: options.token?.begun ?? wall)
        let list = DocumentList(
            definition: filter.definition, metadata: metadata, documents: page.documents)
        return list.response(in: format, now: wall)
    }
}

/// One answer of a list: at most `limit` documents and where the next one begins.
private struct Page {
    let filter: ObjectFilter
    let options: ReadOptions
    /// What Leases are renewed with.
    let contacts: MachineContacts?
    /// What a webhook made of the documents that are kept in other versions.
    var converted: [Key: Document] = [:]
    private(set) var documents: [Document] = []
    /// Whether the selector has parsed more than it may, so that the page is incomplete.
    private(set) var isTooCostly: Bool = false
    private var next: Key?
    private var remaining: Int?

    init(_ filter: ObjectFilter, _ options: ReadOptions, contacts: MachineContacts?) {
        self.filter = filter
        self.contacts = contacts
        self.options = options
    }

    /// The last key of the page before; nil for the first one.
    var start: Key? {
        options.token.map { filter.definition.key(namespace: $0.namespace, name: $0.name) }
    }

    mutating func fill(from snapshot: Snapshot, costMax: Int) {
        let definition = filter.definition
        guard definition.constants.isEmpty else {
            for (key, document) in definition.constantSnapshot(at: snapshot.revision)
            where filter.matches(key, document) { documents.append(document) }
            return
        }
        if let key = filter.onlyKey {
            guard let stored = snapshot[key] else { return }
            if filter.matches(key, stored: stored, converted: converted[key]) {
                documents.append(renewed(stored, key))
            }
            return
        }
        let limit = options.limit ?? .max
        var last: Key?
        var hasMore = false
        var cost: Int = 0
        filter.forEachCandidate(in: snapshot, after: start) { key, document in
            cost += filter.cost(of: document)
            isTooCostly = cost > costMax
            guard !isTooCostly else { return false }
            guard filter.matches(key, stored: document, converted: converted[key]) else {
                return true
            }
            guard documents.count < limit else {
                hasMore = true
                return false
            }
            documents.append(renewed(document, key))
            last = key
            return true
        }
        guard hasMore, let last else { return }
        next = last
        // With a selector nobody knows without a look at each, so Kubernetes leaves it out.
        if filter.isEmpty { remaining = snapshot.count(filter.range, after: last) }
    }

    private func renewed(_ document: Document, _ key: Key) -> Document {
        converted[key] ?? contacts?.renewed(document, key: key) ?? document
    }

    func metadata(_ revision: Revision, begun: WallTime) -> JSON {
        var metadata: JSON = ["resourceVersion": .string(revision.description)]
        if let next {
            let token = ContinueToken(
                revision: revision, begun: begun, namespace: next.namespace, name: next.name)
            metadata["continue"] = .string(token.text)
        }
        if let remaining { metadata["remainingItemCount"] = .integer(Int64(remaining)) }
        return metadata
    }
}
