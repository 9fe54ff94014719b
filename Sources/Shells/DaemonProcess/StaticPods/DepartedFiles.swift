import Glibc

/// The names of files that were deleted from a folder or moved out of it, also when they were put
/// back at once (`inotify(7)`).
package final class DepartedFiles {
    private let folder: String
    private let queue = inotify_init1(Int32(IN_NONBLOCK) | Int32(IN_CLOEXEC))

    private static let headerBytes = 16

    package init(of folder: String) {
        self.folder = folder
        watch()
    }

    deinit { close(queue) }

    /// Those since it was last asked.
    package func take() -> Set<String> {
        // The folder may be a new one by now. Where it is the same this changes nothing.
        defer { watch() }
        var names: Set<String> = []
        var buffer = [UInt8](repeating: 0, count: 16_384)
        while case let count = read(queue, &buffer, buffer.count), count > 0 {
            Self.collect(buffer[..<count], into: &names)
        }
        return names
    }

    private func watch() {
        _ = inotify_add_watch(queue, folder, UInt32(IN_DELETE | IN_MOVED_FROM))
    }

    /// Each event is a header whose last four bytes are the length of the name behind it, which is
    /// filled up with zeros.
    private static func collect(_ events: ArraySlice<UInt8>, into names: inout Set<String>) {
        var rest = events
        while rest.count >= headerBytes {
            let length = rest.withUnsafeBytes {
                Int($0.loadUnaligned(fromByteOffset: headerBytes - 4, as: UInt32.self))
            }
            rest = rest.dropFirst(headerBytes)
            names.insert(String(decoding: rest.prefix(length).prefix { $0 != 0 }, as: UTF8.self))
            rest = rest.dropFirst(length)
        }
    }
}
