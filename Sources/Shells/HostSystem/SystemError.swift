import Glibc

/// A system call that failed in work for the kubelet, which wants to know its kind. What fails in
/// the daemon's own files is a ``ShellError``, which tells an operator what to do.
package struct SystemError: Error, CustomStringConvertible {
    package var errno: Int32
    var operation: String

    package init(_ operation: String, errno code: Int32 = Glibc.errno) {
        self.operation = operation
        errno = code
    }

    package var description: String { "\(operation): \(String(cString: strerror(errno)))" }
}
