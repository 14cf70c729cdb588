# Alerts for gfs. A health code has one alert each, and its line in docs/operations/health_codes.md says what to do.
# `gfs-cli health mute` silences these, too.
# promtool test rules gfs-alerts-test.yml
groups:
  - name: gfs-health
    rules:
      # The alerts of this group select from this rule, so it must come first. It has a series for:
      # 1. each directory, group, cursor or gateway that raises a code, with the label `subject`;
      # 2. each other active code;
      # 3. each firing alert, until a master has been the leader for a minute. Only the leader exports health, and a new
      #    leader needs time to detect some conditions, so an election would otherwise resolve and repeat the alert.
      - record: gfs:health_alarm
        expr: >-
          (
            max by (code, subject) (gfs_work_stopped) == 1
            or on (code) max by (code) (gfs_health_check) == 1
            or (
              max by (code, subject) (ALERTS{alertname=~"Gfs.+", alertstate="firing", code!=""})
              unless on () (
                gfs_health_check and gfs_health_check offset 1m
                unless on (instance) min_over_time(gfs_master_is_leader[1m]) == 0
              )
            )
          ) unless on (code) gfs_health_muted == 1
      - alert: GfsMasterBehind
        expr: gfs:health_alarm{code="GFS_MASTER_BEHIND"}
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "Chunkservers have seen more of the log than this master has: its directory is an old copy"}
      - alert: GfsOtherMaster
        expr: gfs:health_alarm{code="GFS_OTHER_MASTER"}
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "Chunkservers follow another master of this cluster, which answers them"}
      - alert: GfsMastersAway
        expr: gfs:health_alarm{code="GFS_MASTERS_AWAY"}
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "Masters of the group do not answer the leader"}
      - alert: GfsMastersLagging
        expr: gfs:health_alarm{code="GFS_MASTERS_LAGGING"}
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "A master does not keep up with the log"}
      - alert: GfsMastersDuplicated
        expr: gfs:health_alarm{code="GFS_MASTERS_DUPLICATED"}
        for: 30s
        labels: {severity: warning}
        annotations: {summary: "Two machines run the same master, one of them from a copy of its disk"}
      - alert: GfsMastersNoSpare
        expr: gfs:health_alarm{code="GFS_MASTERS_NO_SPARE"}
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "If one more master fails, the cluster stops"}
      - alert: GfsMasterDiskFull
        expr: gfs:health_alarm{code="GFS_MASTER_DISK_FULL"}
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "The master's disk is full"}
      - alert: GfsMasterDiskNearlyFull
        expr: gfs:health_alarm{code="GFS_MASTER_DISK_NEARLY_FULL"}
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The master's disk has less room than its log needs until old parts of it go"}
      - alert: GfsMasterMemoryFull
        expr: gfs:health_alarm{code="GFS_MASTER_MEMORY_FULL"}
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "The smallest master has no memory for more files"}
      - alert: GfsMasterMemoryLow
        expr: gfs:health_alarm{code="GFS_MASTER_MEMORY_LOW"}
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The smallest master has little memory left for more files"}
      - alert: GfsClusterFull
        expr: gfs:health_alarm{code="GFS_CLUSTER_FULL"}
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "Too few servers have room for a new chunk: new files cannot be written"}
      - alert: GfsClusterNearlyFull
        expr: gfs:health_alarm{code="GFS_CLUSTER_NEARLY_FULL"}
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Most servers are nearly full, or the cluster will be full within a day"}
      - alert: GfsServersFull
        expr: gfs:health_alarm{code="GFS_SERVERS_FULL"}
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Servers have no room for a new chunk, or one of their disks takes no more bytes"}
      - alert: GfsServersNearlyFull
        expr: gfs:health_alarm{code="GFS_SERVERS_NEARLY_FULL"}
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Servers have less than 5 % of their disks free, or room for less than two chunks"}
      - alert: GfsChunksLost
        expr: gfs:health_alarm{code="GFS_CHUNKS_LOST"}
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "Some chunks have no replica that can be reached"}
      - alert: GfsChunksCorrupt
        expr: gfs:health_alarm{code="GFS_CHUNKS_CORRUPT"}
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Some replicas have bad blocks"}
      - alert: GfsChunksSuspect
        expr: gfs:health_alarm{code="GFS_CHUNKS_SUSPECT"}
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Some replicas may have lost bytes in a power cut, or their disk was put back from an older image"}
      - alert: GfsChunksUnderReplicated
        expr: gfs:health_alarm{code="GFS_CHUNKS_UNDER_REPLICATED"}
        for: 30m
        labels: {severity: warning}
        annotations: {summary: "Some chunks have fewer replicas than they should"}
      - alert: GfsServersLost
        expr: gfs:health_alarm{code="GFS_SERVERS_LOST"}
        for: 30s
        labels: {severity: warning}
        annotations: {summary: "Servers do not answer"}
      - alert: GfsServersUnreachable
        expr: gfs:health_alarm{code="GFS_SERVERS_UNREACHABLE"}
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Servers send heartbeats, but their address is wrong or a firewall blocks one of their ports"}
      - alert: GfsServersRefused
        expr: gfs:health_alarm{code="GFS_SERVERS_REFUSED"}
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Servers ask to register and may not"}
      - alert: GfsServersMaint
        expr: gfs:health_alarm{code="GFS_SERVERS_MAINT"}
        for: 1d
        labels: {severity: warning}
        annotations: {summary: "An operator put servers into maintenance: no repair for them"}
      - alert: GfsServersDrain
        expr: gfs:health_alarm{code="GFS_SERVERS_DRAIN"}
        for: 3d
        labels: {severity: warning}
        annotations: {summary: "An operator drains servers"}
      - alert: GfsServersSlow
        expr: gfs:health_alarm{code="GFS_SERVERS_SLOW"}
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Servers are much slower than the others and get no new chunks for a while"}
      - alert: GfsServersFlapping
        expr: gfs:health_alarm{code="GFS_SERVERS_FLAPPING"}
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Servers keep coming and going: lost and back twice within an hour, or five sessions that broke off"}
      - alert: GfsVersionsDiffer
        expr: gfs:health_alarm{code="GFS_VERSIONS_DIFFER"}
        for: 1d
        labels: {severity: warning}
        annotations: {summary: "Nodes run programs of different versions"}
      - alert: GfsClocksDiffer
        expr: gfs:health_alarm{code="GFS_CLOCKS_DIFFER"}
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Clocks of boards are more than a minute away from most others'"}
      - alert: GfsKeysNotRequired
        expr: gfs:health_alarm{code="GFS_KEYS_NOT_REQUIRED"}
        for: 1d
        labels: {severity: warning}
        annotations: {summary: "The cluster changes over to keys, and still lets in everybody"}
      - alert: GfsBalanceStopped
        expr: gfs:health_alarm{code="GFS_BALANCE_STOPPED"}
        for: 1d
        labels: {severity: warning}
        annotations: {summary: "An operator stopped the balance"}
      - alert: GfsDisksBad
        expr: gfs:health_alarm{code="GFS_DISKS_BAD"}
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "Disks of servers are gone, or take no writes any more"}
      - alert: GfsDisksSlow
        expr: gfs:health_alarm{code="GFS_DISKS_SLOW"}
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Disks are much slower than they used to be"}
      - alert: GfsFewServers
        expr: gfs:health_alarm{code="GFS_FEW_SERVERS"}
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Fewer servers are up than the master's setting replicas (3)"}
      - alert: GfsRepairPaused
        expr: gfs:health_alarm{code="GFS_REPAIR_PAUSED"}
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "An operator paused repair"}
      - alert: GfsRepairHeldBack
        expr: gfs:health_alarm{code="GFS_REPAIR_HELD_BACK"}
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Very many servers were lost together, so copies wait 5 minutes, except of chunks that are down to one replica"}
      - alert: GfsRepairNeedsSpace
        expr: gfs:health_alarm{code="GFS_REPAIR_NEEDS_SPACE"}
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The servers have too little space for all replicas; add a machine or a disk, or remove files"}
      - alert: GfsMirrorBehind
        expr: gfs:health_alarm{code="GFS_MIRROR_BEHIND"}
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "A mirror has not caught up within its due time"}
      - alert: GfsMirrorWarning
        expr: gfs:health_alarm{code="GFS_MIRROR_WARNING"}
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "A mirror cannot start, has a full target, or has seen most files emptied"}
      - alert: GfsGroupStalled
        expr: gfs:health_alarm{code="GFS_GROUP_STALLED"}
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "Jobs hang, keep failing or are overdue{{ with $labels.subject }}: {{ . }}{{ end }}"}
      - alert: GfsWatcherBehind
        expr: gfs:health_alarm{code="GFS_WATCHER_BEHIND"}
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "Deliveries of events keep failing or are overdue{{ with $labels.subject }}: {{ . }}{{ end }}"}
      - alert: GfsDeadLetters
        expr: gfs:health_alarm{code="GFS_DEAD_LETTERS"}
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "Jobs or events have become dead letters{{ with $labels.subject }}: {{ . }}{{ end }}"}
      - alert: GfsServiceDied
        expr: gfs:health_alarm{code="GFS_SERVICE_DIED"}
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "A gateway or the last worker of a group has died{{ with $labels.subject }}: {{ . }}{{ end }}"}
      - alert: GfsSourceSilent
        expr: gfs:health_alarm{code="GFS_SOURCE_SILENT"}
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "A directory has had no writes for longer than expected{{ with $labels.subject }}: {{ . }}{{ end }}"}
      - alert: GfsQuotaExceeded
        expr: gfs:health_alarm{code="GFS_QUOTA_EXCEEDED"}
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "A quota keeps refusing writes{{ with $labels.subject }}: {{ . }}{{ end }}"}
      - alert: GfsQuotaNearlyFull
        expr: gfs:health_alarm{code="GFS_QUOTA_NEARLY_FULL"}
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A quota will be full within a day{{ with $labels.subject }}: {{ . }}{{ end }}"}
      - alert: GfsUpgradeUnfinished
        expr: gfs:health_alarm{code="GFS_UPGRADE_UNFINISHED"}
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The leader cannot write the backup that precedes an upgrade, and serves nothing"}
      - alert: GfsTrashFull
        expr: gfs:health_alarm{code="GFS_TRASH_FULL"}
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "The trash has trash_items items: the oldest go early"}
      - alert: GfsTrashPurged
        expr: gfs:health_alarm{code="GFS_TRASH_PURGED"}
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "Removed files were purged from the trash early"}
      - alert: GfsFilesInDoubt
        expr: gfs:health_alarm{code="GFS_FILES_IN_DOUBT"}
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "Some files may have wrong contents after a restore"}
      - alert: GfsBackupFailing
        expr: gfs:health_alarm{code="GFS_BACKUP_FAILING"}
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "A master's continuous backup is not current"}
      - alert: GfsExpiryOvertakes
        expr: gfs:health_alarm{code="GFS_EXPIRY_OVERTAKES"}
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "Files expire before a mirror or a consumer group has had them"}
      - alert: GfsMassDeletion
        expr: gfs:health_alarm{code="GFS_MASS_DELETION"}
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "Most files of a directory were removed or have expired"}
      - alert: GfsSnapshotsFailing
        expr: gfs:health_alarm{code="GFS_SNAPSHOTS_FAILING"}
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "A snapshot schedule cannot create its snapshots"}
      - alert: GfsCollectionRefused
        expr: gfs:health_alarm{code="GFS_COLLECTION_REFUSED"}
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Servers refuse to put away the replicas of so many deleted chunks at once"}
      - alert: GfsUnknownChunks
        expr: gfs:health_alarm{code="GFS_UNKNOWN_CHUNKS"}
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
      - alert: GfsGroupWithoutWorkers
        # A job that was delivered is no longer in the backlog, but still has an age.
        expr: >-
          max without (instance) (gfs_group_consumers) == 0 and max without (instance)
          (gfs_group_backlog_files > 0 or gfs_group_backlog_bytes > 0 or gfs_group_oldest_job_seconds > 0)
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "The group {{ $labels.group }} on {{ $labels.path }} has jobs, but no workers"}
