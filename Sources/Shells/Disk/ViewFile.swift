package import Base
import Dispatch
import Glibc
package import Gossip
package import HostSystem

/// A worker's saved view, encrypted with a key of its identity file.
package struct ViewFile: Sendable {
    private let path: String
    private let node: MachineName
    private let key: GossipIdentity
    private let queue: DispatchQueue = DispatchQueue(label: "podmesh.view")

    package init(dataDirectory: String, of node: MachineName, key: GossipIdentity) {
        path = "\(dataDirectory)/view"
        self.node = node
        self.key = key
    }

    /// Nil if there is none.
    package func read() throws(ShellError) -> [UInt8]? {
        guard access(path, F_OK) == 0 || errno != ENOENT else { return nil }
        let opener: KeyEnvelope.Opener = KeyEnvelope.Opener(vaultKeys: [node: key])
        let reader: SealedFileReader = try SealedFileReader(opening: path, opener)
        return try reader.read(countMax: reader.size)
    }

    /// Encodes and writes on a thread of its own, and reports the size there.
    package func save(
        _ encode: @escaping @Sendable () -> [UInt8],
        completion: @escaping @Sendable (Result<Int, ShellError>) -> Void
    ) {
        queue.async {
            let bytes: [UInt8] = encode()
            do throws(ShellError) {
                let recipients: KeyEnvelope.Recipients = KeyEnvelope.Recipients(
                    machines: [(node, key.publicKey)], passphrase: nil)
                let writer: SealedFileWriter = try SealedFileWriter(
                    creating: "\(path).tmp", .recipients(recipients))
                try writer.write(bytes)
                try writer.finish()
                try Folder.commit("\(path).tmp", to: path)
                completion(.success(bytes.count))
            } catch {
                completion(.failure(error))
            }
        }
    }

    /// Works on a full disk too.
    package func remove() throws(ShellError) {
        for file in ["\(path).tmp", path] { try Folder.remove(file) }
        try File(opening: String(path.dropLastBytes("/view".utf8.count)), O_RDONLY).sync()
    }
}
