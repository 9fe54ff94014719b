import Foundation
import Glibc

/// This process's heap, as `malloc_info(3)` reports it.
enum Heap {
    /// Swift's Glibc module lacks `malloc.h`.
    private typealias Report = @convention(c) (Int32, UnsafeMutablePointer<FILE>) -> Int32

    /// Unlike resident memory, this falls by exactly what is freed.
    static var allocatedBytes: Int? {
        guard let symbol = dlsym(nil, "malloc_info"), let file = tmpfile() else { return nil }
        defer { fclose(file) }
        guard unsafeBitCast(symbol, to: Report.self)(0, file) == 0, fflush(file) == 0,
            let text = try? String(contentsOfFile: "/proc/self/fd/\(fileno(file))", encoding: .utf8)
        else { return nil }
        // The sums over all arenas come last.
        func size(_ type: String) -> Int? {
            text.split(separator: "\n").last { $0.contains("type=\"\(type)\"") }?
                .split(separator: "\"").dropLast().last.flatMap { Int($0) }
        }
        guard let arenas = size("current"), let mapped = size("mmap"), let fast = size("fast"),
            let rest = size("rest")
        else { return nil }
        return arenas + mapped - fast - rest
    }
}
