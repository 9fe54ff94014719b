package import Objects

/// One command, or one look. Each can be repeated, and cut off anywhere.
package enum StorageAction: Sendable, Equatable {
    /// How much ``inspectCeph(_:)`` finds out. Each includes those before it.
    package enum Depth: Sendable, Comparable {
        case maps
        /// Asks every OSD for its placement groups.
        case groups
        /// Health checks, and the images if the pool responds.
        case images
    }

    case inspectNode
    case inspectClients
    /// Fails without a quorum.
    case inspectCeph(Depth)
    /// Also finds out which of the other images were never used. It responds only when the node's
    /// view of the API is as new as the list.
    case listImages(known: Set<String>)
    /// The pool's contents alone, which needs no API.
    case listSnapshots
    /// Fails without a quorum.
    case inspectUsers
    /// Asks this node's OSD how full it is. If it holds more than this, and the node's metadata
    /// server is the active one, also asks that what the shared volumes hold.
    case inspectShared(ifUsedBytesExceed: Int64)
    /// Connects to other nodes' OSDs.
    case probeOSDs(addresses: [String])

    /// A patch is a JSON merge patch. To create what exists, or delete what does not, succeeds.
    case write(ObjectWrite)
    case warn(StorageWarning)
    /// Stores a Secret with new keys, and this node as the founder, unless there is one.
    case createCluster
    /// Stores this cluster's fields about keys, with new keys, unless the Secret has changed.
    case replaceKeys(StorageCluster, ofDaemons: Bool)

    // This node's files and processes.
    case saveCluster(StorageCluster)
    case saveMember(StorageMember)
    /// Does nothing if a command has set another goal since.
    case setGoal(StorageGoal?, replacing: StorageGoal?)
    /// A monitor and a metadata server start with the newest key.
    case start(CephDaemon)
    case stop(CephDaemon)
    case createMonitor(isFirst: Bool)
    /// Replaces the stopped monitor's map: addresses by name.
    case injectMonitors([String: String])
    /// In place of the stopped monitor, makes the clients that wait for it look for another.
    case rejectMonitorClients
    case discardMonitor
    /// Fails for a device that holds other data.
    case provideDisk(OSDDisk)
    case formatOSD
    case expandOSD
    /// Gives the stopped OSD the newest key, in Ceph and then in its file.
    case replaceOSDKey
    /// Makes the running OSD fetch the newest map.
    case refreshOSD
    /// Destroys this node's copies, and then its member record.
    case eraseOSD
    case removeFiles

    // Ceph's maps.
    case removeMonitor(String)
    case registerOSD(uuid: String)
    case markIn(osd: Int64)
    case markOut(osd: Int64)
    /// They mark themselves up again if they run.
    case markDown(osds: [Int64])
    /// Marks it down, and keeps it from starting.
    case holdDown(osd: Int64)
    /// Undoes ``holdDown(osd:)``.
    case allowBoot(osd: Int64)
    case purge(osd: Int64)
    case createPool
    case setPool(String, Int, pool: String = "rbd")
    case requireRelease(String)
    /// Lets the monitors drop the OSD maps before this one. They always keep the last 500.
    case trimMaps(epoch: Int64)
    case blocklist(client: String)
    case unblocklist(client: String)

    // Ceph's users.
    case storeUsers([CephUser])
    case removeUser(String)

    // Images.
    /// Marks it as never used.
    case createImage(String, bytes: Int64)
    case renameImage(String, to: String)
    case growImage(String, bytes: Int64)
    case removeImage(String)
    /// For a shared volume, first that of its directory.
    case removeExportSnapshot(of: String)
    /// Blocklists the clients of a temporary image for an hour.
    case evictWatchers(of: String)
    /// The same for the CephFS clients of these nodes' exports and backups.
    case evictSnapshotReaders(nodes: [String])

    // Shared volumes.
    /// With its pools, which get as many copies as that of the images has.
    case createFileSystem
    /// A standby takes over. One that still runs becomes a standby itself.
    case failMetadataServer(node: String)
    /// Creates it, and raises its quota to this size.
    case provideDirectory(String, bytes: Int64)
    /// With its snapshots and its key. Does nothing unless its image exists.
    case removeDirectory(String)

    // This node's clients.
    /// Unmounts and unmaps what an interrupted export or import has left of this image.
    case releaseImage(String)
    /// Fails the calls that wait for a shared volume's dead `ceph-fuse`, so that its Pods can stop.
    case abortMount(String)
    /// Kills the Pods' processes that have these files of a shared volume open.
    case killHolders(of: [Int64], image: String, persistentVolume: String)
    case forgetClient(String)
}

package enum CephDaemon: String, Sendable, CaseIterable {
    case metadataServer = "mds"
    case osd
    case monitor = "mon"
}

package enum StorageResponse: Sendable {
    case done
    case node(LocalStorage)
    case clients(LocalClients)
    case ceph(CephState)
    case images(PoolContents)
    case ports([OSDPorts])
    case users(CephUsers)
    case shared(OSDUsage?, SharedUsage?)
}

package typealias StorageResult = Result<StorageResponse, StorageError>

/// Says what went wrong, and what to do.
package struct StorageError: Error, Equatable, CustomStringConvertible {
    package let description: String
    /// The object had changed since it was read. The next attempt will be based on the new one.
    package let isConflict: Bool

    package init(_ description: String, isConflict: Bool = false) {
        (self.description, self.isConflict) = (description, isConflict)
    }
}
