import Base
package import Objects

/// `podmesh storage enable --class`: further StorageClasses of replicated storage. They are
/// ordinary objects, so the cluster's snapshots and backups have them.
package enum ClassRequest {
    /// Also checks the name `replicated`, whose class the daemon creates.
    package static func writes(serving names: [String], among classes: [StorageClass])
        throws(StorageError) -> [ObjectWrite]
    {
        for name in [StorageCluster.className] + names {
            guard DNSName.isSubdomain(name) else {
                throw StorageError(
                    "\"\(name)\" is no valid name of a StorageClass; use lowercase letters, "
                        + "digits and hyphens, and repeat --class for each name")
            }
            guard !classes.contains(where: { $0.name == name && !$0.isReplicated }) else {
                throw StorageError(
                    "the StorageClass \"\(name)\" is another provisioner's; delete it")
            }
        }
        return names.flatMap(StorageCluster.classObjects)
    }
}
