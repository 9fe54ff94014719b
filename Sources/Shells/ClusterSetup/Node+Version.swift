import HostSystem
package import Objects

extension Node {
    /// Nil unless it is a version of podmesh without pushed images, logs, alerts and rollouts.
    package var olderVersion: String? {
        metadata.annotations[Self.versionAnnotation].flatMap {
            Programs.version(in: $0).lexicographicallyPrecedes([0, 18]) ? $0 : nil
        }
    }
}
