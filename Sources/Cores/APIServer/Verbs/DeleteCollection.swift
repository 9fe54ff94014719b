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
        let filter = try ObjectFilter(target, query, limits: configuration.limits)
        let limit = try ReadOptions.list(query).limit
        let start: Key? = deletedThrough
        let converted = try converted(filter, after: start, limit: limit ?? .max)
        var part: DeletionPart = DeletionPart()
        var documents: [Document] = []
        var failure: StatusError?
        let snapshot: Snapshot = snapshot
        snapshot.forEach(in: filter.range, after: start) { key, stored in
            guard filter.matches(key, stored: stored, converted: converted[key]) else {
                return true
            }
            do throws(StatusError) {
                if !part.isFull { try add(key, to: &part, target, options) }
            } catch {
                failure = error
                return false
            }
            // Only the first part's response is sent.
            guard !part.isFull || limit == nil && start == nil else { return false }
            documents.append(converted[key] ?? stored)
            return documents.count < limit ?? .max
        }
        if let failure { throw failure }
        let writes: Writes = part.writes
        let list = DocumentList(
            definition: target.definition,
            metadata: ["resourceVersion": .string(snapshot.revision.description)],
            documents: documents)
        let response = PendingResponse(
            code: 200, body: .list(list), format: format, warnings: admissionWarnings,
            written: nil, wall: wall)
        guard !writes.operations.isEmpty, !options.isDryRun else {
            return .answer(response, snapshot.revision)
        }
        var commit = writes.commit(response)
        if part.isFull, limit == nil { commit.deletedThrough = part.last }
        return .commit(commit)
    }

    /// Adds the deletion of one object, or finds that the transaction is full.
    private mutating func add(
        _ key: Key, to part: inout DeletionPart, _ target: ResourceTarget, _ options: DeleteOptions
    ) throws(StatusError) {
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
            return
        }
        guard case .commit(let commit) = planned else { return }
        let bytes: Int = commit.operations.reduce(part.bytes) { size, operation in
            if case .put(_, let text) = operation { return size + text.count }
            return size
        }
        part.isFull = part.count > 0 && !fits(part.writes, commit, count: part.count, bytes: bytes)
        guard !part.isFull else { return }
        (part.count, part.bytes, part.last) = (part.count + 1, bytes, key)
        part.writes.preconditions += commit.preconditions
        part.writes.operations += commit.operations
    }

    private func fits(_ writes: Writes, _ more: Commit, count: Int, bytes: Int) -> Bool {
        let limits = configuration.limits
        return count < limits.deletedAtOnceMax && bytes <= limits.bytesAtOnceMax
            && writes.operations.count + more.operations.count <= limits.writesAtOnceMax
    }
}

/// One transaction of a collection's deletion.
private struct DeletionPart {
    var writes: Writes = Writes()
    var count: Int = 0
    var bytes: Int = 0
    var last: Key?
    /// Whether an object did not fit in.
    var isFull: Bool = false
}
