import Base

/// Ceph's encoding of a key: its type in two bytes, its time in eight, its length in two, and the
/// secret.
package enum CephKey {
    private static let headerBytes: Int = 12
    /// Of the type `aes`, which every Ceph and every kernel can use. Since 19.2.6, Ceph's own tools
    /// make keys of the type `aes256k`, which needs Linux 7.0.
    private static let portable: [UInt8] =
        [1, 0] + Array(repeating: 0, count: 8) + [16, 0] + Array(repeating: 0, count: 16)

    /// - Parameter old: the key to replace. The monitors may accept only its type.
    package static func make(like old: String = "", using random: inout some RandomNumberGenerator)
        -> String
    {
        let model: [UInt8] =
            Base64.decode(old).flatMap { $0.count >= portable.count ? $0 : nil } ?? portable
        let secret: [UInt8] = model.dropFirst(headerBytes).map { _ in random.next() }
        return Base64.encode(Array(model.prefix(headerBytes)) + secret)
    }

    /// The options of `monmaptool --create` for a new cluster: those that Ceph gives one that
    /// it upgrades. Without them, Ceph 19.2.6 and later accept only `aes256k`.
    package static func cipherOptions(forToolWithUsage usage: String) -> [String] {
        let options: [String] = [
            "--auth-service-cipher", "aes", "--auth-allowed-ciphers", "aes,aes256k",
            "--auth-preferred-cipher", "aes",
        ]
        return usage.containsBytes(options[0]) ? options : []
    }

    /// The same for a map that replaces this one, which is the output of `monmaptool --print`.
    package static func cipherOptions(ofMap text: String) -> [String] {
        text.splitBytes(separator: "\n").flatMap { line -> [String] in
            let words: [Substring] = line.splitBytes(separator: " ")
            guard let name = words.first, name.hasBytePrefix("auth_"), name.containsBytes("_cipher")
            else { return [] }
            return [
                "--" + name.splitBytes(separator: "_").joined(separator: "-"),
                words.dropFirst().joined(),
            ]
        }
    }
}
