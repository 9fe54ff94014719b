/// `spec.accessModes` of a PVC or PersistentVolume.
package enum AccessModes {
    /// Whether several nodes may use the volume at once.
    package static func areShared(_ modes: [String]) -> Bool {
        modes.contains { $0 == "ReadWriteMany" || $0 == "ReadOnlyMany" }
    }
}
