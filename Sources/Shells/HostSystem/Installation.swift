import Base

/// Where the package has put its files, found from the running binary.
package enum Installation {
    package static var binary: String { FileTree.target(of: "/proc/self/exe") ?? "podmesh" }

    /// Holds `podmesh` and `podmesh-tools`.
    package static var programDirectory: String {
        "/" + binary.splitBytes(separator: "/").dropLast().joined(separator: "/")
    }

    /// Holds the sandbox image as `pause.tar`.
    package static var imageDirectory: String {
        "/" + binary.splitBytes(separator: "/").dropLast(2).joined(separator: "/")
            + "/share/podmesh/images"
    }
}
