import Base
import HostSystem
import JSON
import Objects
import ReplicatedStorage

/// What opens a repository: the keys of its Secret, or the files that the Secret was made from.
struct ResticCredentials: Sendable {
    /// Other variables could make restic run a program, as root.
    private static let variables: [String] = [
        "RESTIC_PASSWORD", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN",
        "AWS_DEFAULT_REGION",
    ]
    private static let files: [String] = ["ssh-privatekey", "known_hosts", "ca.crt"]

    let data: [String: [UInt8]]

    /// - Parameter origin: where they are from, for errors.
    init(_ data: [String: [UInt8]], in origin: String, for repository: ResticRepository)
        throws(StorageError)
    {
        self.data = data
        let known: [String] = Self.variables + Self.files
        if let name = data.keys.sorted().first(where: { !known.contains($0) }) {
            throw StorageError(
                "\(origin) has the unknown key \(quotedText(name)); the keys are "
                    + known.joined(separator: ", "))
        }
        var needed: [String] = ["RESTIC_PASSWORD"]
        if case .sftp = repository { needed += ["ssh-privatekey", "known_hosts"] }
        if repository == .s3 { needed += ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"] }
        if let name = needed.first(where: { text(of: $0).isEmpty }) {
            throw StorageError("\(origin) lacks \(name)")
        }
    }

    static func data(ofSecret secret: JSON) -> [String: [UInt8]] {
        secret["data"].stringMap.compactMapValues(Base64.decode)
    }

    static func data(inDirectory path: String) throws -> [String: [UInt8]] {
        let files: [(String, [UInt8])] = try Folder.list(path).map {
            ($0, try SystemFile.bytes(of: "\(path)/\($0)"))
        }
        return Dictionary(files) { $1 }
    }

    /// Without what editors put around it.
    private func text(of name: String) -> String {
        var bytes: ArraySlice<UInt8> = (data[name] ?? []).withoutByteOrderMark.drop { $0 <= 0x20 }
        while bytes.last ?? .max <= 0x20 { bytes.removeLast() }
        return String(decoding: bytes, as: UTF8.self)
    }

    var environment: [String] {
        Self.variables.dropFirst().filter { data[$0] != nil }.map { "\($0)=\(text(of: $0))" }
    }

    /// The bytes as they are, which restic reads as it would the user's own file.
    func passwordFile() throws -> MemoryFile { try MemoryFile(data["RESTIC_PASSWORD"] ?? []) }

    /// What version 0.16 made of the password, if that may differ from restic's reading.
    var alteredPassword: String? {
        let isPlain: Bool = (data["RESTIC_PASSWORD"] ?? []).allSatisfy {
            (0x20..<0x7F).contains($0) || (0x09...0x0D).contains($0)
        }
        let text: String = text(of: "RESTIC_PASSWORD")
        return isPlain || text.containsNUL ? nil : text
    }

    /// ssh rejects a key with other line ends, or without the last.
    func file(_ name: String) throws -> MemoryFile? {
        guard data[name] != nil else { return nil }
        return try MemoryFile(text(of: name).utf8.filter { $0 != 0x0D } + [0x0A])
    }

    /// A server's error may repeat what it was sent.
    func redacting(_ message: String) -> String {
        Self.variables.dropLast().map(text).filter { !$0.isEmpty }
            .reduce(message) { $0.replacing($1, with: "[redacted]") }
    }
}
