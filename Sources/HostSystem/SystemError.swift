import Glibc
package import Kubelet

/// A system call that failed in work for the kubelet, which wants to know its kind. What fails in
/// the daemon's own files is a ``ShellError``, which tells an operator what to do.
package struct SystemError: Error, CustomStringConvertible {
    var errno: Int32
    var operation: String

    package init(_ operation: String, errno code: Int32 = Glibc.errno) {
        self.operation = operation
        errno = code
    }

    package var description: String { "\(operation): \(String(cString: strerror(errno)))" }

    /// What the kubelet is told of it.
    package var runtimeError: Kubelet.RuntimeError {
        let code: Kubelet.RuntimeError.Code =
            switch errno {
            case ENOENT: .notFound
            case EEXIST: .alreadyExists
            case ENOSPC, EDQUOT: .noSpace
            case EACCES, EPERM, EROFS: .permissionDenied
            case EINVAL, ENAMETOOLONG, ELOOP, ENOTDIR: .invalidArgument
            default: .other
            }
        return Kubelet.RuntimeError(code, description)
    }
}
