/// What a container or a machine uses, as it was measured over a while.
package struct ResourceUsage: Sendable, Equatable {
    /// Processor time in a second, in nanoseconds.
    package var cpu: Int64
    package var memoryBytes: Int64
    /// Nil where the machine has no swap space.
    package var swapBytes: Int64?

    package init(cpu: Int64, memoryBytes: Int64, swapBytes: Int64? = nil) {
        self.cpu = cpu
        self.memoryBytes = memoryBytes
        self.swapBytes = swapBytes
    }
}
