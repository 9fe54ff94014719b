import HostSystem
import ReplicatedStorage

extension CephFiles {
    /// The text of `ceph.conf`.
    func settings(of cluster: StorageCluster) -> String {
        let monitors: [String] = cluster.monitorAddresses(on: member?.name ?? node, at: address)
        return """
            # Written by podmesh, which undoes changes.
            [global]
            fsid = \(cluster.fsid)
            mon_host = \(monitors.map(Self.monitorAddress).joined(separator: ","))
            keyring = \(Self.keyring(ofUser: "$name", in: cluster)),\(keyring)
            run_dir = \(Self.run)
            crash_dir = \(Self.run)
            ms_bind_port_min = \(Self.monitorPort + 1)
            ms_bind_port_max = \(Self.lastPort)
            \(Self.tuning)
            \(isEncrypted ? Self.encryption : "")

            [mon]
            mon_data = \(monitor)
            keyring = \(root)/\(Self.keyring(of: .monitor))
            admin_socket = \(Self.run)/mon.asok
            public_addrv = \(Self.monitorAddress(address))

            [mds]
            keyring = \(root)/\(Self.keyring(of: .metadataServer))
            admin_socket = \(Self.run)/mds.asok
            public_addr = \(address)

            [osd]
            osd_data = \(osd)
            keyring = \(root)/\(Self.keyring(of: .osd))
            admin_socket = \(Self.run)/osd.asok
            public_addr = \(address)
            cluster_addr = \(address)
            crush_location = root=default
            bdev_enable_discard = \(FileTree.target(of: block) != nil)

            """
    }

    /// Ceph's own AES-GCM. Nodes without these lines use it with those that have them.
    private static let encryption: String = ["", "mon_"].flatMap { peer in
        ["cluster", "service", "client"].map { "ms_\(peer)\($0)_mode = secure\n" }
    }.joined()

    private static let tuning: String = """
        # Debian 13's osd_class_dir is a relative path.
        chdir = /
        admin_socket =
        log_file =
        mon_cluster_log_to_file = false
        ms_bind_msgr1 = false
        auth_allow_insecure_global_id_reclaim = false

        # One OSD a node, all of the same weight, and no manager.
        osd_crush_chooseleaf_type = 0
        osd_crush_initial_weight = 1
        osd_pool_default_size = 1
        osd_pool_default_min_size = 1
        osd_pool_default_pg_autoscale_mode = off
        osd_scrub_auto_repair = true
        # Checksums tell which copy is wrong, however many are.
        osd_scrub_auto_repair_num_errors = 1000000000
        mon_allow_pool_size_one = true
        mon_clock_drift_allowed = 1

        # Failover. mon_lease keeps its default: a shorter one bears less clock skew.
        mon_election_timeout = 1
        paxos_propose_interval = 0.1
        osd_pool_default_read_lease_ratio = 0.2
        ms_max_backoff = 1
        mon_client_ping_interval = 1
        mon_client_ping_timeout = 3
        mon_client_hunt_interval = 1
        osd_max_markdown_count = 1000
        # Otherwise an OSD that was down while it ran gets minutes before Ceph marks it down again.
        mon_osd_adjust_heartbeat_grace = false
        # A CephFS client asks for a new OSD map only when a request is this late, by default after
        # 10 to 15 s. The kernel's mount option for this is osdkeepalive.
        objecter_timeout = 1
        objecter_tick_interval = 1

        # Debian 12's qemu-storage-daemon corrupts data with zero-copy writes.
        rbd_disable_zero_copy_writes = true
        rbd_cache = false
        rbd_default_features = 1
        rbd_default_clone_format = 2

        # By default, a disk that says it rotates frees a snapshot at a few MiB a second.
        osd_snap_trim_sleep_hdd = 0
        # tar fails on a directory whose size changes, as ceph-fuse's sums do even in a snapshot.
        client_dirsize_rbytes = false

        # Discards must not delay writes. The option has a new name since Ceph 18.2.5.
        bdev_async_discard = true
        bdev_async_discard_threads = 1

        # CephFS. The journal and the clients' caches both pin the metadata server's memory.
        # mds_reconnect_timeout keeps its 45 s: the kernel may stay with a dead monitor for 40.
        mds_beacon_interval = 1
        mds_cache_memory_limit = 25165824
        mds_log_max_segments = 8
        mds_log_events_per_segment = 256
        # Clients report a growing file's size every 32 MiB, by default only when it has doubled.
        mds_client_writeable_range_max_inc_objs = 16
        # No quota counts extended attributes. Since Ceph 18, the file system has this limit.
        mds_max_xattr_pairs_size = \(SharedVolumes.attributeBytesMax)
        debug_mds = 1/1
        debug_client = 0/0
        mds_max_caps_per_client = 4096
        # Caps are recalled every second, which restarts this delay for all changed files. With any
        # delay, ceph-fuse keeps them, and it and the metadata server grow without limit.
        client_caps_release_delay = 0
        client_acl_type = posix_acl
        client_cache_size = 2048
        client_oc_size = 33554432
        client_oc_max_dirty = 25165824

        # Memory. osd_memory_target cannot go below 896 MiB.
        bluestore_cache_autotune = false
        bluestore_cache_size = 67108864
        bluestore_rocksdb_options_annex = write_buffer_size=16777216,max_write_buffer_number=4,\
        min_write_buffer_number_to_merge=1,max_total_wal_size=67108864
        mon_memory_autotune = false
        mon_rocksdb_options = write_buffer_size=4194304,compression=kNoCompression
        rocksdb_cache_size = 16777216
        osd_min_pg_log_entries = 500
        osd_max_pg_log_entries = 500
        osd_pg_log_dups_tracked = 1000
        osd_op_queue = wpq
        osd_op_num_shards = 1
        osd_op_num_threads_per_shard = 2
        ms_async_op_threads = 1
        """
}
