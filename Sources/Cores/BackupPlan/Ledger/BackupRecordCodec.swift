import Base
import JSON
import Objects

/// A record's text in the ledger, which nodes of version 0.17 read and write too. It is one flat
/// object without empty fields. `snapshot`, `size` and `defect` describe the source in the record
/// of a restore, and the last backup in any other.
extension BackupRecord {
    init?(_ text: String, of subject: BackupSubject) {
        guard let json = try? JSON(parsing: Array(text.utf8)), let time = json["createdAt"].time
        else { return nil }
        func field(_ name: String) -> String? {
            json[name]?.string.flatMap { $0.isEmpty ? nil : $0 }
        }
        func number(_ name: String) -> UInt64 { field(name).flatMap { UInt64($0) } ?? 0 }
        func flag(_ name: String) -> Bool { json["flags"].strings.contains(name) }
        self.init(field("title") ?? "", at: time)
        (lastAttempt, lastSuccess) = (json["lastAttempt"].time, json["lastSuccess"].time)
        runner = field("runner").map { Runner(node: $0, run: field("run")) }
        (isRequested, readsData) = (flag("requested"), flag("readsData"))
        failure = field("error").map { message in
            [RunFailure.noData, .overdue].first { $0.description == message } ?? .other(message)
        }
        let size: Int64? = json["size"]?.integer
        if subject.isRestore {
            restore.source = field("snapshot").map {
                Restore.Source(shortID: $0, fullID: field("id"), size: size)
            }
            restore.defect = field("defect")
        } else {
            (history.lastID, history.defect) = (field("snapshot"), field("defect"))
            history.size = size
        }
        (history.stamp, history.displaced) = (field("stamp"), field("displaced"))
        (history.order, history.acceptedOrder) = (number("order"), number("accepted"))
        history.formerSize = json["formerSize"]?.integer
        (restore.home, restore.writtenBytes) = (field("home") ?? "", json["progress"]?.integer ?? 0)
        (restore.keepsData, restore.retains) = (flag("keepsData"), flag("retains"))
        restore.isPartial = flag("partial")
        restore.survivors = (field("survivors") ?? "").splitBytes(separator: " ").map(String.init)
    }

    var json: JSON {
        let fields: [(String, String?)] = [
            ("title", title), ("createdAt", createdAt.rfc3339),
            ("lastAttempt", lastAttempt?.rfc3339), ("lastSuccess", lastSuccess?.rfc3339),
            ("snapshot", restore.source?.shortID ?? history.lastID),
            ("error", failure?.description), ("runner", runner?.node), ("run", runner?.run),
            ("home", restore.home), ("defect", restore.defect ?? history.defect),
            ("survivors", restore.survivors.joined(separator: " ")),
            ("stamp", history.stamp), ("displaced", history.displaced),
            ("id", restore.source?.fullID),
            ("order", history.order > 0 ? "\(history.order)" : nil),
            ("accepted", history.acceptedOrder > 0 ? "\(history.acceptedOrder)" : nil),
        ]
        var json: JSON = [:]
        for case (let name, let text?) in fields where !text.isEmpty { json[name] = .string(text) }
        json["size"] = (restore.source?.size ?? history.size).map(JSON.integer)
        json["formerSize"] = history.formerSize.map(JSON.integer)
        if restore.writtenBytes > 0 { json["progress"] = .integer(restore.writtenBytes) }
        let flags: [(name: String, isSet: Bool)] = [
            ("keepsData", restore.keepsData), ("partial", restore.isPartial),
            ("readsData", readsData), ("requested", isRequested), ("retains", restore.retains),
        ]
        let names: [JSON] = flags.filter(\.isSet).map { .string($0.name) }
        if !names.isEmpty { json["flags"] = .array(names) }
        return json
    }
}
