package import Alerts
import Base
import ClusterSetup
import Foundation
import HostSystem
import JSON
import Monitoring
package import NodeConfiguration
import Objects
import OutboundHTTP

/// `podmesh notify`.
package struct Receivers: Sendable {
    private let configuration: MachineConfiguration
    private let api: StorageAPI

    package init(_ configuration: MachineConfiguration) {
        (self.configuration, api) = (configuration, StorageAPI(configuration))
    }

    /// From this server's own state, which it also serves without a quorum.
    private func read(_ key: ObjectKey) async throws -> JSON? {
        let path: String =
            "/api/v1/namespaces/\(key.namespace)/\(key.resource.plural)"
            + "?resourceVersion=0&fieldSelector=metadata.name%3D\(key.name)"
        return try await JSON(
            parsing: AdministrationClient(configuration: configuration).get(path))["items"]?[0]
    }

    private func all() async throws -> [String: Receiver] {
        Receiver.all(in: try await read(Receiver.secret))
    }

    private func receiver(named name: String) async throws -> Receiver {
        if let receiver = try await all()[name] { return receiver }
        throw ShellError(
            .badRequest, "find the receiver \(quotedText(name))",
            underlying: "there is none; see \"podmesh notify list\"")
    }

    package func add(
        _ name: String, url: String, format: Receiver.Format, seconds: Int, tokenFile: String?
    ) async throws -> String {
        func rejection(_ reason: String) -> ShellError {
            ShellError(.badRequest, "add the receiver", underlying: reason)
        }
        guard Receiver.isName(name) else {
            throw rejection("its name comes first, and takes lower-case letters, digits and dashes")
        }
        guard url.utf8.count <= 2_048, url.utf8.allSatisfy({ $0 > 0x20 }),
            let action = HTTPAction(url: url)
        else { throw rejection("the URL must begin with https:// or http://, and have no spaces") }
        guard format != .ntfy || !action.path.prefix(beforeByte: "?").hasByteSuffix("/") else {
            throw rejection("the URL must end with the topic, as in https://ntfy.sh/TOPIC")
        }
        let token: String? = try tokenFile.map(Self.token)
        for node: Node in try await api.list() where !node.isWorker {
            guard let version = node.olderVersion else { continue }
            throw rejection(
                "server \(node.name) runs podmesh \(version.escapedForTerminal), and would send "
                    + "nothing while it leads; upgrade it first")
        }
        let known: [String: Receiver] = try await all()
        guard known[name] != nil || known.count < Receiver.countMax else {
            throw rejection("there can be at most \(Receiver.countMax); remove one")
        }
        let receiver: Receiver = Receiver(url: url, format: format, seconds: seconds, token: token)
        for write in Receiver.writes(setting: name, to: receiver) { try await api.perform(write) }
        return "\(known[name] == nil ? "Added" : "Replaced") \(name). Try it with "
            + "\"podmesh notify test \(name)\"."
    }

    private static func token(in path: String) throws -> String {
        let bytes: [UInt8] = try File(opening: path, O_RDONLY).read(countMax: 8_192)
        let token: String = String(decoding: bytes, as: UTF8.self)
            .trimmingCharacters(in: .whitespacesAndNewlines.union(["\u{FEFF}"]))
        guard (1...4_096).contains(token.utf8.count),
            token.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F })
        else {
            throw ShellError(
                .badRequest, "read \(path)", underlying: "it must hold the token alone, in ASCII")
        }
        return token
    }

    package func remove(_ name: String) async throws -> String {
        _ = try await receiver(named: name)
        for write in Receiver.writes(setting: name, to: nil) { try await api.perform(write) }
        return "Removed \(name)."
    }

    package func test(_ name: String) async throws -> String {
        let notice: Notice = Notice(
            id: "test-\(WallTime.now.seconds)", .firing, kind: "Test",
            object: "node/\(configuration.name)", message: "podmesh can reach you here.", at: .now)
        guard let failure = await (try receiver(named: name)).send(notice) else {
            return "\(name) has accepted the test."
        }
        throw ShellError(.unreachable, "notify \(name)", underlying: failure)
    }

    package func list(as form: OutputForm) async throws -> String {
        let ledger: AlertLedger = AlertLedger(try await read(AlertLedger.key))
        var entries: [JSON] = []
        var table: TextTable = TextTable(["NAME", "FORMAT", "HOST", "TIMING", "WAITING", "STATUS"])
        for (name, receiver) in try await all().sorted(by: { $0.key < $1.key }) {
            let mailbox: Mailbox? = ledger.mailboxes[name]
            let (waiting, isHeartbeat): (Int, Bool) = (
                mailbox?.queue.count ?? 0, receiver.format == .heartbeat
            )
            let seconds: JSON = .integer(Int64(receiver.seconds))
            entries.append([
                "name": .string(name), "format": .string(receiver.format.rawValue),
                "host": .string(receiver.origin ?? ""),
                "delaySeconds": isHeartbeat ? .null : seconds,
                "intervalSeconds": isHeartbeat ? seconds : .null,
                "waiting": .integer(Int64(waiting)),
                "error": mailbox?.failure.map(JSON.string) ?? .null,
            ])
            table.append([
                name, receiver.format.rawValue, receiver.origin ?? "",
                "\(isHeartbeat ? "every" : "after") \(receiver.seconds)s", "\(waiting)",
                mailbox?.failure.map { "failing: \($0)" } ?? "ok",
            ])
        }
        return form == .json ? ClusterAdministration.indented(.array(entries)) : table.text
    }
}
