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
            keyring = \(keyring)
            run_dir = \(Self.run)
            crash_dir = \(Self.run)
            ms_bind_port_min = \(Self.monitorPort + 1)
            ms_bind_port_max = \(Self.lastPort)
            \(Self.tuning)

            [mon]
            mon_data = \(monitor)
            keyring = \(monitor)/keyring
            admin_socket = \(Self.run)/mon.asok
            public_addrv = \(Self.monitorAddress(address))

            [osd]
            osd_data = \(osd)
            keyring = \(root)/osd.keyring
            admin_socket = \(Self.run)/osd.asok
            public_addr = \(address)
            cluster_addr = \(address)
            crush_location = root=default
            bdev_enable_discard = \(FileTree.target(of: block) != nil)

            """
    }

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

        # Debian 12's qemu-storage-daemon corrupts data with zero-copy writes.
        rbd_disable_zero_copy_writes = true
        rbd_cache = false
        rbd_default_features = 1
        rbd_default_clone_format = 2

        # Discards must not delay writes. The option has a new name since Ceph 18.2.5.
        bdev_async_discard = true
        bdev_async_discard_threads = 1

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
