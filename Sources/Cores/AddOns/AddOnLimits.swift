/// The bounds of add-ons. A file beyond one is rejected with an Event.
package enum AddOnLimits {
    package static let filesMax: Int = 128
    package static let fileBytesMax: Int = 8 << 20
    package static let directoryBytesMax: Int = 32 << 20
    /// Of one file. Their names must fit into one ConfigMap.
    package static let objectsMax: Int = 1_000

    /// Of one step; the rest wait for the next.
    static let requestsMax: Int = 64
    /// Of one add-on at a time; the rest are reported when these are fixed.
    static let problemsMax: Int = 5
}
