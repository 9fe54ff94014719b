import GRPCCore
import Glibc
import HostSystem
import Kubelet
import NIOCore

extension Kubelet.RuntimeError {
    /// What the kubelet has to know of a failure, in the words of whoever failed.
    init(describing error: any Error, of request: RuntimeRequest) {
        switch error {
        case let error as Kubelet.RuntimeError: self = error
        case let error as SystemError: self = error.runtimeError
        case let error as RPCError: self.init(error, of: request)
        case let error as ChannelError: self.init(.connectionFailed, "\(error)")
        case let error as IOError:
            self.init(.connectionFailed, String(cString: strerror(error.errnoCode)))
        default: self.init(.other, "\(error)")
        }
    }

    private init(_ error: RPCError, of request: RuntimeRequest) {
        self.init(Self.code(of: error, request), Self.message(of: error))
    }

    /// The failure of a call to a CSI driver.
    init(ofDriver error: RPCError) {
        let code: Code =
            switch error.code {
            case .deadlineExceeded: .deadline
            // After these the driver may still be at work.
            case .unavailable, .cancelled, .aborted, .resourceExhausted: .unavailable
            case .notFound: .notFound
            case .invalidArgument, .outOfRange: .invalidArgument
            case .failedPrecondition: .inUse
            default: .other
            }
        self.init(code, Self.message(of: error))
    }

    private static func message(of error: RPCError) -> String {
        let name = goNames[error.code.rawValue] ?? "Unknown"
        return "rpc error: code = \(name) desc = \(error.message)"
    }

    private static func code(of error: RPCError, _ request: RuntimeRequest) -> Code {
        if case .pullImage = request {
            if error.code == .invalidArgument || error.message.contains("failed to parse image") {
                return .imageNameInvalid
            }
            if error.code == .notFound { return .imageNotFound }
            if registryDenials.contains(where: { error.message.contains($0) }) {
                return .permissionDenied
            }
        }
        switch error.code {
        case .notFound: return .notFound
        case .alreadyExists: return .alreadyExists
        case .invalidArgument, .failedPrecondition, .outOfRange: return .invalidArgument
        case .unavailable: return .unavailable
        case .deadlineExceeded: return .deadline
        case .permissionDenied, .unauthenticated: return .permissionDenied
        case .resourceExhausted: return .noSpace
        default:
            // A start that was asked for before is under way, or over.
            if error.message.contains("failed to set starting state") { return .alreadyExists }
            // The runtime reports what the disk refused as an unknown error with these words.
            return error.message.contains("no space left on device") ? .noSpace : .other
        }
    }

    /// containerd reports a registry's 401 and 403 as unknown errors with these words.
    private static let registryDenials: [String] = [
        "401 Unauthorized", "403 Forbidden", "access denied", "authorization failed",
    ]

    /// The names of gRPC's codes as its Go implementation prints them and users know them.
    private static let goNames = [
        1: "Canceled", 2: "Unknown", 3: "InvalidArgument", 4: "DeadlineExceeded", 5: "NotFound",
        6: "AlreadyExists", 7: "PermissionDenied", 8: "ResourceExhausted",
        9: "FailedPrecondition", 10: "Aborted", 11: "OutOfRange", 12: "Unimplemented",
        13: "Internal", 14: "Unavailable", 15: "DataLoss", 16: "Unauthenticated",
    ]
}

extension SystemError {
    /// What the kubelet is told of it.
    var runtimeError: Kubelet.RuntimeError {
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
