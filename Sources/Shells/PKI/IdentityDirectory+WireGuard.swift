import Crypto
import Foundation

extension IdentityDirectory.Contents {
    /// The node's WireGuard private key. It is derived from a key that never leaves the node and
    /// that is made anew at each join, so it needs no file of its own.
    package var wireGuardKey: [UInt8] { Self.wireGuardKey(from: vaultKey) }

    package static func wireGuardKey(from vaultKey: [UInt8]) -> [UInt8] {
        HKDF<SHA256>.deriveKey(
            inputKeyMaterial: SymmetricKey(data: vaultKey), info: Data("podmesh wireguard".utf8),
            outputByteCount: 32
        ).withUnsafeBytes { Array($0) }
    }
}
