# Alerts for gfs. A health code has one alert each, and its line in docs/operations/health_codes.md says what to do.
# `gfs-cli health mute` silences these, too.
# promtool test rules gfs-alerts-test.yml
groups:
  - name: gfs-health
    rules:
      - alert: GfsMasterBehind
        expr: max by (code) (gfs_health_check{code="GFS_MASTER_BEHIND"}) == 1 unless on (code) gfs_health_muted == 1
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "Chunkservers have seen more of the log than this master has: its directory is an old copy"}
      - alert: GfsOtherMaster
        expr: max by (code) (gfs_health_check{code="GFS_OTHER_MASTER"}) == 1 unless on (code) gfs_health_muted == 1
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "Chunkservers follow another master of this cluster, which answers them"}
      - alert: GfsMastersAway
        expr: max by (code) (gfs_health_check{code="GFS_MASTERS_AWAY"}) == 1 unless on (code) gfs_health_muted == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "Masters of the group do not answer the leader"}
      - alert: GfsMastersLagging
        expr: max by (code) (gfs_health_check{code="GFS_MASTERS_LAGGING"}) == 1 unless on (code) gfs_health_muted == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "A master does not keep up with the log"}
      - alert: GfsMastersNoSpare
        expr: max by (code) (gfs_health_check{code="GFS_MASTERS_NO_SPARE"}) == 1 unless on (code) gfs_health_muted == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "If one more master fails, the cluster stops"}
      - alert: GfsMasterDiskFull
        expr: max by (code) (gfs_health_check{code="GFS_MASTER_DISK_FULL"}) == 1 unless on (code) gfs_health_muted == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "The master's disk is full"}
      - alert: GfsMasterDiskNearlyFull
        expr: max by (code) (gfs_health_check{code="GFS_MASTER_DISK_NEARLY_FULL"}) == 1 unless on (code) gfs_health_muted == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The master's disk has less room than its log needs until old parts of it go"}
      - alert: GfsMasterMemoryFull
        expr: max by (code) (gfs_health_check{code="GFS_MASTER_MEMORY_FULL"}) == 1 unless on (code) gfs_health_muted == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "The smallest master has no memory for more files"}
      - alert: GfsMasterMemoryLow
        expr: max by (code) (gfs_health_check{code="GFS_MASTER_MEMORY_LOW"}) == 1 unless on (code) gfs_health_muted == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The smallest master has little memory left for more files"}
      - alert: GfsClusterFull
        expr: max by (code) (gfs_health_check{code="GFS_CLUSTER_FULL"}) == 1 unless on (code) gfs_health_muted == 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "Too few servers have room for a new chunk: new files cannot be written"}
      - alert: GfsClusterNearlyFull
        expr: max by (code) (gfs_health_check{code="GFS_CLUSTER_NEARLY_FULL"}) == 1 unless on (code) gfs_health_muted == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The same will soon be so, and what was deleted has given way already"}
      - alert: GfsServersFull
        expr: max by (code) (gfs_health_check{code="GFS_SERVERS_FULL"}) == 1 unless on (code) gfs_health_muted == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Servers have no room for a new chunk, or one of their disks takes no more bytes"}
      - alert: GfsServersNearlyFull
        expr: max by (code) (gfs_health_check{code="GFS_SERVERS_NEARLY_FULL"}) == 1 unless on (code) gfs_health_muted == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Servers have less than 5 % of their disks free, or room for less than two chunks"}
      - alert: GfsChunksLost
        expr: max by (code) (gfs_health_check{code="GFS_CHUNKS_LOST"}) == 1 unless on (code) gfs_health_muted == 1
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "Some chunks have no replica that can be reached"}
      - alert: GfsChunksCorrupt
        expr: max by (code) (gfs_health_check{code="GFS_CHUNKS_CORRUPT"}) == 1 unless on (code) gfs_health_muted == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Some replicas have bad blocks"}
      - alert: GfsChunksSuspect
        expr: max by (code) (gfs_health_check{code="GFS_CHUNKS_SUSPECT"}) == 1 unless on (code) gfs_health_muted == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Some replicas may have lost bytes in a power cut, or their disk was put back from an older image"}
      - alert: GfsChunksUnderReplicated
        expr: max by (code) (gfs_health_check{code="GFS_CHUNKS_UNDER_REPLICATED"}) == 1 unless on (code) gfs_health_muted == 1
        for: 30m
        labels: {severity: warning}
        annotations: {summary: "Some chunks have fewer replicas than they should"}
      - alert: GfsServersLost
        expr: max by (code) (gfs_health_check{code="GFS_SERVERS_LOST"}) == 1 unless on (code) gfs_health_muted == 1
        for: 30s
        labels: {severity: warning}
        annotations: {summary: "Servers do not answer"}
      - alert: GfsServersUnreachable
        expr: max by (code) (gfs_health_check{code="GFS_SERVERS_UNREACHABLE"}) == 1 unless on (code) gfs_health_muted == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Servers send heartbeats, but their address is wrong or a firewall blocks one of their ports"}
      - alert: GfsServersRefused
        expr: max by (code) (gfs_health_check{code="GFS_SERVERS_REFUSED"}) == 1 unless on (code) gfs_health_muted == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Servers ask to register and may not"}
      - alert: GfsServersMaint
        expr: max by (code) (gfs_health_check{code="GFS_SERVERS_MAINT"}) == 1 unless on (code) gfs_health_muted == 1
        for: 1d
        labels: {severity: warning}
        annotations: {summary: "An operator put servers into maintenance: no repair for them"}
      - alert: GfsServersDrain
        expr: max by (code) (gfs_health_check{code="GFS_SERVERS_DRAIN"}) == 1 unless on (code) gfs_health_muted == 1
        for: 3d
        labels: {severity: warning}
        annotations: {summary: "An operator drains servers"}
      - alert: GfsServersSlow
        expr: max by (code) (gfs_health_check{code="GFS_SERVERS_SLOW"}) == 1 unless on (code) gfs_health_muted == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Servers are much slower than the others and get no new chunks for a while"}
      - alert: GfsServersFlapping
        expr: max by (code) (gfs_health_check{code="GFS_SERVERS_FLAPPING"}) == 1 unless on (code) gfs_health_muted == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Servers keep coming and going: lost and back twice within an hour, or five sessions that broke off"}
      - alert: GfsVersionsDiffer
        expr: max by (code) (gfs_health_check{code="GFS_VERSIONS_DIFFER"}) == 1 unless on (code) gfs_health_muted == 1
        for: 1d
        labels: {severity: warning}
        annotations: {summary: "Nodes run programs of different versions"}
      - alert: GfsClocksDiffer
        expr: max by (code) (gfs_health_check{code="GFS_CLOCKS_DIFFER"}) == 1 unless on (code) gfs_health_muted == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Clocks of boards are more than a minute away from most others'"}
      - alert: GfsKeysNotRequired
        expr: max by (code) (gfs_health_check{code="GFS_KEYS_NOT_REQUIRED"}) == 1 unless on (code) gfs_health_muted == 1
        for: 1d
        labels: {severity: warning}
        annotations: {summary: "The cluster changes over to keys, and still lets in everybody"}
      - alert: GfsBalanceStopped
        expr: max by (code) (gfs_health_check{code="GFS_BALANCE_STOPPED"}) == 1 unless on (code) gfs_health_muted == 1
        for: 1d
        labels: {severity: warning}
        annotations: {summary: "An operator stopped the balance"}
      - alert: GfsDisksBad
        expr: max by (code) (gfs_health_check{code="GFS_DISKS_BAD"}) == 1 unless on (code) gfs_health_muted == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "Disks of servers are gone, or take no writes any more"}
      - alert: GfsDisksSlow
        expr: max by (code) (gfs_health_check{code="GFS_DISKS_SLOW"}) == 1 unless on (code) gfs_health_muted == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Disks are much slower than they used to be"}
      - alert: GfsFewServers
        expr: max by (code) (gfs_health_check{code="GFS_FEW_SERVERS"}) == 1 unless on (code) gfs_health_muted == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Fewer servers are up than the master's setting replicas (3)"}
      - alert: GfsRepairPaused
        expr: max by (code) (gfs_health_check{code="GFS_REPAIR_PAUSED"}) == 1 unless on (code) gfs_health_muted == 1
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "An operator paused repair"}
      - alert: GfsRepairHeldBack
        expr: max by (code) (gfs_health_check{code="GFS_REPAIR_HELD_BACK"}) == 1 unless on (code) gfs_health_muted == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Very many servers were lost together, so copies wait 5 minutes, except of chunks that are down to one replica"}
      - alert: GfsRepairNeedsSpace
        expr: max by (code) (gfs_health_check{code="GFS_REPAIR_NEEDS_SPACE"}) == 1 unless on (code) gfs_health_muted == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The servers have too little space for all replicas; add a machine or a disk, or remove files"}
      - alert: GfsMirrorBehind
        expr: max by (code) (gfs_health_check{code="GFS_MIRROR_BEHIND"}) == 1 unless on (code) gfs_health_muted == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "A mirror has not caught up within its due time"}
      - alert: GfsMirrorWarning
        expr: max by (code) (gfs_health_check{code="GFS_MIRROR_WARNING"}) == 1 unless on (code) gfs_health_muted == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "A mirror cannot start, has a full target, or has seen most files emptied"}
      - alert: GfsGroupStalled
        expr: max by (code) (gfs_health_check{code="GFS_GROUP_STALLED"}) == 1 unless on (code) gfs_health_muted == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "A consumer group has consumers and work, but finishes no jobs"}
      - alert: GfsTrashFull
        expr: max by (code) (gfs_health_check{code="GFS_TRASH_FULL"}) == 1 unless on (code) gfs_health_muted == 1
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "The trash has trash_items items: the oldest go early"}
      - alert: GfsTrashPurged
        expr: max by (code) (gfs_health_check{code="GFS_TRASH_PURGED"}) == 1 unless on (code) gfs_health_muted == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "Removed files were purged from the trash early"}
      - alert: GfsFilesInDoubt
        expr: max by (code) (gfs_health_check{code="GFS_FILES_IN_DOUBT"}) == 1 unless on (code) gfs_health_muted == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "Some files may have wrong contents after a restore"}
      - alert: GfsBackupFailing
        expr: max by (code) (gfs_health_check{code="GFS_BACKUP_FAILING"}) == 1 unless on (code) gfs_health_muted == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "A master's continuous backup is not current"}
      - alert: GfsExpiryOvertakes
        expr: max by (code) (gfs_health_check{code="GFS_EXPIRY_OVERTAKES"}) == 1 unless on (code) gfs_health_muted == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "Files expire before a mirror or a consumer group has had them"}
      - alert: GfsMassDeletion
        expr: max by (code) (gfs_health_check{code="GFS_MASS_DELETION"}) == 1 unless on (code) gfs_health_muted == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "Most files of a directory were removed or have expired"}
      - alert: GfsSnapshotsFailing
        expr: max by (code) (gfs_health_check{code="GFS_SNAPSHOTS_FAILING"}) == 1 unless on (code) gfs_health_muted == 1
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "A snapshot schedule cannot create its snapshots"}
      - alert: GfsCollectionRefused
        expr: max by (code) (gfs_health_check{code="GFS_COLLECTION_REFUSED"}) == 1 unless on (code) gfs_health_muted == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Servers refuse to put away the replicas of so many deleted chunks at once"}
      - alert: GfsUnknownChunks
        expr: max by (code) (gfs_health_check{code="GFS_UNKNOWN_CHUNKS"}) == 1 unless on (code) gfs_health_muted == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Servers hold chunks that this master has never given out: its log may be older than what they have seen"}
  - name: gfs-nodes
    rules:
      - alert: GfsNodeAway
        expr: up{job="gfs"} == 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} does not answer"}
      - alert: GfsNoMaster
        expr: max(gfs_master_is_leader) == 0 or absent(gfs_master_is_leader)
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "No master leads the cluster"}
      - alert: GfsTwoMasters
        expr: sum(gfs_master_is_leader) > 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "{{ $value }} masters lead"}
      # Without the requests that take long by design, such as a throttled copy.
      - alert: GfsSlowAnswers
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(gfs_rpc_server_duration_seconds_bucket{op!~"server.clone_chunk|replica.make_equal|master.checkpoint|master.test_alert"}[2m]))) > 0.5
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "One of a hundred requests to {{ $labels.instance }} takes longer than half a second"}
      - alert: GfsSlowRequests
        expr: 60 * (sum by (instance) (rate(gfs_rpc_server_duration_seconds_count{op!~"server.clone_chunk|replica.make_equal|master.checkpoint|master.test_alert"}[2m])) - sum by (instance) (rate(gfs_rpc_server_duration_seconds_bucket{le=~"1|1.0", op!~"server.clone_chunk|replica.make_equal|master.checkpoint|master.test_alert"}[2m]))) > 10
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "More than ten requests a minute to {{ $labels.instance }} take longer than a second"}
      - alert: GfsProcessorBusy
        expr: rate(process_cpu_seconds_total{job="gfs"}[1m]) > 0.85
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} needs nearly a whole processor"}
      - alert: GfsStands
        expr: increase(gfs_event_loop_stalls_total{over="1s"}[1m]) > 0 or increase(gfs_event_loop_stalls_total{over="50ms"}[1m]) > 5
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} stood still: a slow disk, a busy machine, or a bug"}
      - alert: GfsRequestsFail
        expr: sum by (instance) (rate(gfs_rpc_server_duration_seconds_count{code="failed"}[5m])) > 0.02 * sum by (instance) (rate(gfs_rpc_server_duration_seconds_count[5m]))
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "More than two of a hundred requests to {{ $labels.instance }} fail"}
      - alert: GfsFullIn4Days
        # The free space of a server or disk that fails is a step, not a trend. The capacity shows such steps.
        # The series of all leaders are joined, so that the trend continues after a failover.
        expr: >-
          predict_linear(max without (instance) (gfs_cluster_free_bytes)[6h:1m], 4 * 86400) < 0
          unless min_over_time(max without (instance) (gfs_cluster_capacity_bytes)[6h:1m])
          < 0.999 * max_over_time(max without (instance) (gfs_cluster_capacity_bytes)[6h:1m])
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "At this rate the cluster is full within four days"}
      - alert: GfsChecksumErrors
        expr: increase(gfs_checksum_errors_total[15m]) > 0
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} found bytes that do not match their checksum"}
      - alert: GfsScrubBehind
        expr: gfs_scrub_oldest_unverified_seconds > 21 * 86400
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} has not verified all its data for three weeks"}
      - alert: GfsLeaderFlapping
        expr: increase(gfs_master_leader_changes_total[15m]) > 3
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} sees one leader after the other"}
      - alert: GfsCheckpointsFail
        expr: increase(gfs_checkpoint_failures_total[1h]) > 0
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} cannot write a checkpoint, so its log grows"}
      - alert: GfsShadowLag
        expr: gfs_shadow_behind_seconds > 60
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The shadow {{ $labels.instance }} is more than a minute behind"}
      - alert: GfsEventGapUnresolved
        expr: gfs_event_gap_unresolved > 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} has dropped events that a cursor needs (cursor ls)"}
      - alert: GfsRackViolation
        expr: max without (instance) (gfs_chunks_rack_violations) > 0
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "Some chunks have all their replicas in one rack"}
      - alert: GfsDeadLetters
        expr: max without (instance) (gfs_group_dead_letters) > 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "The group {{ $labels.group }} on {{ $labels.path }} has dead letters (group retry)"}
      - alert: GfsGroupWithoutWorkers
        # A job that was delivered is no longer in the backlog, but still has an age.
        expr: >-
          max without (instance) (gfs_group_consumers) == 0 and max without (instance)
          (gfs_group_backlog_files > 0 or gfs_group_backlog_bytes > 0 or gfs_group_oldest_job_seconds > 0)
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "The group {{ $labels.group }} on {{ $labels.path }} has jobs, but no workers"}
