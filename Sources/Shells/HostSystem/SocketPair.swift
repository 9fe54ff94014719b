import Glibc

/// The descriptors of two connected Unix stream sockets, which the caller closes.
package func makeSocketPair() throws(SystemError) -> [Int32] {
    var ends: [Int32] = [0, 0]
    let type: Int32 = Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue)
    guard socketpair(AF_UNIX, type, 0, &ends) == 0 else { throw SystemError("create a socket") }
    return ends
}
