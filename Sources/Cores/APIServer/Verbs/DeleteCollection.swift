import APIResources
import Base
import JSON
import Objects
import Store

extension Evaluation {
    /// Deletes all objects that the selectors choose. One transaction takes a bounded number;
    /// when there are more, the commit says that the request must be evaluated again. A client who
    /// sets a limit loses no more than that, so nothing is repeated for him. The answer holds all
    /// that is to go, also in later transactions.
    mutating func deleteCollection(
        _ target: ResourceTarget, _ query: QueryParameters, _ options: DeleteOptions
    ) throws(StatusError) -> Planned {
        // Evaluated on the daemon's loop, which must not wait for an index that is being made.
        let filter = try ObjectFilter(target, query, limits: configuration.limits)
        let limit = try ReadOptions.list(query).limit
        var writes = Writes()
        var count = 0
        var bytes = 0
        var firstLeft: Int?
        var matches: [(key: Key, document: Document)] = []
        let converted = try converted(filter, limit: limit ?? .max)
        snapshot.forEach(in: filter.range) { key, document in
            let document = converted[key] ?? target.definition.served(document)
            if filter.matches(key, document) { matches.append((key, document)) }
            return limit.map { matches.count < $0 } ?? true
        }
        for (index, key) in matches.lazy.map(\.key).enumerated() {
            var single = target
            single.namespace = key.namespace
            single.name = key.name
            single.isOfCollection = true
            let planned: Planned
            do throws(StatusError) {
                planned = try delete(single, options)
            } catch {
                // Others are asked about together with this one.
                guard let inquiry, inquiry.isOpen, !inquiry.isFull, !inquiry.isPaused else {
                    throw error
                }
                continue
            }
            guard case .commit(let commit) = planned else { continue }
            let size = commit.operations.reduce(0) { size, operation in
                if case .put(_, let text) = operation { return size + text.count }
                return size
            }
            if count > 0, !fits(writes, commit, count: count, bytes: bytes + size) {
                firstLeft = index
                break
            }
            count += 1
            bytes += size
            writes.preconditions += commit.preconditions
            writes.operations += commit.operations
        }
        if limit != nil, let firstLeft { matches.removeSubrange(firstLeft...) }
        let list = DocumentList(
            definition: target.definition,
            metadata: ["resourceVersion": .string(snapshot.revision.description)],
            documents: matches.map(\.document))
        let response = PendingResponse(
            code: 200, body: .list(list), format: format, warnings: admissionWarnings,
            written: nil, wall: wall)
        guard !writes.operations.isEmpty, !options.isDryRun else {
            return .answer(response, snapshot.revision)
        }
        var commit = writes.commit(response)
        commit.mustRepeat = firstLeft != nil && limit == nil
        return .commit(commit)
    }

    private func fits(_ writes: Writes, _ more: Commit, count: Int, bytes: Int) -> Bool {
        let limits = configuration.limits
        return count < limits.deletedAtOnceMax && bytes <= limits.bytesAtOnceMax
            && writes.operations.count + more.operations.count <= limits.writesAtOnceMax
    }
}
