import Glibc
package import NIOCore

extension IOError {
    /// What failed on a connection, in the words of Go's network package: users search for them.
    package var goText: String {
        let text = String(cString: strerror(errnoCode)).lowercased()
        return switch errnoCode {
        case ECONNREFUSED, EHOSTUNREACH, ENETUNREACH: "connect: \(text)"
        case ECONNRESET: "read: \(text)"
        default: text
        }
    }
}
