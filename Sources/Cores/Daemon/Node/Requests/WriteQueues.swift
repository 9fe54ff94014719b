import Base
import Store

/// Lets one server's clients take turns at an object for which they have raced. Otherwise each
/// round of the log would commit one of their writes, and record all the others in vain.
struct WriteQueues: Sendable {
    /// Only the first of each queue may propose.
    private var queues: [Key: [Ticket]] = [:]
    private var places: [Ticket: Key] = [:]
    /// The object at which a write has last lost.
    private var conflicts: [Ticket: Key] = [:]

    var isEmpty: Bool { places.isEmpty && conflicts.isEmpty }

    mutating func noteConflict(of number: Ticket, at key: Key) { conflicts[number] = key }

    /// Returns the write's position in its queue, or nil if nobody contends for what it changes.
    mutating func join(_ number: Ticket, changing operations: [Operation]) -> Int? {
        if let key = places[number] { return queues[key]?.firstIndex(of: number) }
        let contested: Operation? = operations.first {
            queues[$0.key] != nil || conflicts[number] == $0.key
        }
        guard let key = contested?.key else { return nil }
        places[number] = key
        defer { queues[key, default: []].append(number) }
        return queues[key]?.count ?? 0
    }

    /// Returns the write whose turn it is now.
    mutating func leave(_ number: Ticket) -> Ticket? {
        conflicts[number] = nil
        guard let key = places.removeValue(forKey: number), let queue = queues[key] else {
            return nil
        }
        let rest: [Ticket] = queue.filter { $0 != number }
        queues[key] = rest.isEmpty ? nil : rest
        return queue.first == number ? rest.first : nil
    }
}
