/// `spec.accessModes` of a PVC or PersistentVolume.
package enum AccessModes {
    /// Whether several nodes may use the volume at once, however they mount it. Beside
    /// `ReadWriteOnce`, `ReadOnlyMany` allows that only to readers.
    package static func areShared(_ modes: [String]) -> Bool {
        modes.contains("ReadWriteMany") || modes == ["ReadOnlyMany"]
    }
}
