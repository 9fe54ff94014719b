import Foundation
package import HostSystem

/// Keeps the last valid version of the files that say where a node's traffic and logins go.
/// Without such a file, they would go elsewhere, so an invalid one never counts as a missing one.
package struct LastValidFiles: Sendable {
    /// For root alone, as the files hold passwords.
    package let directory: String

    package init(dataDirectory: String) { directory = "\(dataDirectory)/last-valid" }

    /// Reads the file, or its last valid version if it is invalid. Throws if there is none.
    ///
    /// - Parameter parse: also gets the path of a file that does not exist.
    package func read<Value>(_ path: String, with parse: (String) throws -> Value)
        throws(ShellError) -> Value
    {
        let name: String = URL(filePath: path).lastPathComponent
        do {
            // A link to a file system that is not mounted is no deleted file.
            var status: stat = stat()
            let bytes: [UInt8]? = lstat(path, &status) == 0 ? try SystemFile.bytes(of: path) : nil
            let value: Value = try parse(path)
            keep(bytes, as: name)
            return value
        } catch {
            guard let value = last(of: path, with: parse) else {
                throw ShellError(
                    .badRequest, "no valid version of \(name)",
                    underlying: "\(error); correct the file, or delete it to go on without it")
            }
            Self.warn("\(error); using the last valid version, \(directory)/\(name)")
            return value
        }
    }

    /// Nil if no version is kept, or if that is no longer valid either.
    package func last<Value>(of path: String, with parse: (String) throws -> Value) -> Value? {
        let copy: String = "\(directory)/\(URL(filePath: path).lastPathComponent)"
        return access(copy, R_OK) == 0 ? try? parse(copy) : nil
    }

    private func keep(_ bytes: [UInt8]?, as name: String) {
        let copy: String = "\(directory)/\(name)"
        guard bytes != (try? SystemFile.bytes(of: copy)) else { return }
        do throws(ShellError) {
            try Folder.make(URL(filePath: directory).deletingLastPathComponent().path)
            try Folder.make(directory)
            // The daemon and containerd both read the proxy's file.
            let lock: File = try File(opening: directory, O_RDONLY)
            defer { withExtendedLifetime(lock) {} }
            flock(lock.descriptor, LOCK_EX)
            // First, so that a full disk does not leave a version that has been withdrawn.
            try Folder.remove(copy)
            guard let bytes else { return try Folder.syncName(of: copy) }
            try Folder.replace(name, in: directory, with: [bytes])
        } catch {
            Self.warn("cannot keep the last valid \(name): \(error)")
        }
    }

    static func warn(_ text: String) {
        try? FileHandle.standardError.write(contentsOf: Data("\(text)\n".utf8))
    }
}
