import BackupPlan
import Base
import JSON
import Objects
import Testing

/// Nodes of version 0.17.0 read and write the ledger beside newer ones.
struct LedgerFormatTests {
    private static let created = #""createdAt":"2026-03-01T12:00:00Z""#
    private static let attempted = created + #","lastAttempt":"2026-03-02T12:00:00Z""#
    private static let succeeded = attempted + #","lastSuccess":"2026-03-02T11:00:00Z""#
    private static let noData = "it has no backup to restore, and its node has none of its data"
    private static let overdue =
        "it is overdue; check that its node is up and runs podmesh 0.16 or later"

    /// Each is a key, and the fields of its record in the order of version 0.17.0.
    static let records: [(String, [String])] = [
        ("repository", [created]),
        ("repository", [#""title":"/backups""#, succeeded]),
        ("repository", [attempted, #""error":"restic list: denied","runner":"a""#]),
        ("check", [#""title":"check""#, succeeded, #""flags":["readsData","requested"]"#]),
        ("check", [#""title":"check""#, attempted, #""runner":"a","flags":["requested"]"#]),
        ("prune", [#""title":"prune""#, succeeded, #""error":"\#(overdue)""#]),
        ("cluster", [#""title":"cluster""#, created, #""order":"7""#]),
        ("cluster", [succeeded, #""snapshot":"0a1b2c3d","order":"9","size":4096"#]),
        // Version 0.16 has made this backup.
        ("pvc.u", [#""title":"default/db""#, succeeded, #""snapshot":"0a1b2c3d""#]),
        ("pvc.u", [attempted, #""error":"it was cancelled","runner":"b","run":"s-12""#]),
        ("pvc.u", [created, #""error":"the repository does not have its last backup","size":0"#]),
        (
            "pvc.u",
            [
                succeeded, #""snapshot":"0a1b2c3d","defect":"it holds no single instant: why""#,
                #""stamp":"s-12","displaced":"4e5f6a7b","order":"12","accepted":"5""#,
                #""size":0,"formerSize":1048576,"flags":["requested"]"#,
            ]
        ),
        ("restore.u", [#""title":"default/db""#, created, #""snapshot":"0a1b2c3d","home":"a""#]),
        ("restore.u", [attempted, #""snapshot":"0a1b2c3d","runner":"a","size":9,"progress":4"#]),
        ("restore.u", [attempted, #""error":"\#(noData)","home":"a","flags":["keepsData"]"#]),
        (
            "restore.u",
            [
                created, #""snapshot":"0a1b2c3d","survivors":"s-12 t-0","size":0"#,
                #""flags":["keepsData","requested","retains"]"#,
            ]
        ),
        (
            "restore.u",
            [
                succeeded, #""snapshot":"0a1b2c3d","defect":"its backup is live""#,
                #""size":9,"progress":9,"flags":["partial"]"#,
            ]
        ),
    ]

    private func ledger(_ key: String, _ text: String) -> BackupLedger {
        var data: JSON = [:]
        data[key] = .string(text)
        return BackupLedger(configMap: ["data": data])
    }

    @Test(arguments: records)
    func `a record of 0.17.0 is written as it was read`(key: String, fields: [String]) {
        let text = "{\(fields.joined(separator: ","))}"
        let ledger = ledger(key, text)
        guard case .patch(_, let patch, _) = ledger.write(ledger.sorted.map { ($0, $1) }) else {
            Issue.record("the write is no patch")
            return
        }
        #expect(patch["data"]?[key]?.string == text)
    }

    @Test(arguments: [
        (noData, RunFailure.noData), (overdue, .overdue), ("overdue", .other("overdue")),
    ])
    func `a cause is recognized by the text of 0.17.0`(text: String, cause: RunFailure) {
        let ledger = ledger("restore.u", #"{\#(Self.attempted),"error":"\#(text)"}"#)
        #expect(ledger[.restore("u")]?.state == .failed(cause))
    }
}
