# promtool test rules gfs-alerts-test.yml
rule_files: [gfs-alerts.yml]
evaluation_interval: 10s
tests:
  - name: a server dies and comes back
    interval: 10s
    input_series:
      - {series: 'gfs_health_check{instance="a", code="GFS_SERVERS_LOST"}', values: "0x6 1x12 0x12"}
      - {series: 'gfs_health_check{instance="b", code="GFS_SERVERS_LOST"}', values: "0x30"}
    alert_rule_test:
      - {eval_time: 1m, alertname: GfsServersLost, exp_alerts: []}
      - eval_time: 2m
        alertname: GfsServersLost
        exp_alerts:
          - exp_labels: {code: GFS_SERVERS_LOST, severity: warning}
            exp_annotations: {summary: "Servers do not answer"}
      - {eval_time: 4m, alertname: GfsServersLost, exp_alerts: []}
  - name: nobody leads, then two do
    interval: 10s
    input_series:
      - {series: 'gfs_master_is_leader{instance="a"}', values: "1x6 0x12 1x30"}
      - {series: 'gfs_master_is_leader{instance="b"}', values: "0x18 1x30"}
    alert_rule_test:
      - {eval_time: 1m, alertname: GfsNoMaster, exp_alerts: []}
      - eval_time: 2m
        alertname: GfsNoMaster
        exp_alerts:
          - {exp_labels: {severity: critical}, exp_annotations: {summary: "No master leads the cluster"}}
      - eval_time: 6m
        alertname: GfsTwoMasters
        exp_alerts:
          - {exp_labels: {severity: critical}, exp_annotations: {summary: "2 masters lead"}}
  - name: requests get slow
    interval: 10s
    input_series:
      - {series: 'gfs_rpc_server_duration_seconds_bucket{instance="a", le="0.5"}', values: "0+100x60"}
      - {series: 'gfs_rpc_server_duration_seconds_bucket{instance="a", le="1"}', values: "0+105x60"}
      - {series: 'gfs_rpc_server_duration_seconds_bucket{instance="a", le="+Inf"}', values: "0+110x60"}
      - {series: 'gfs_rpc_server_duration_seconds_count{instance="a"}', values: "0+110x60"}
    alert_rule_test:
      - {eval_time: 1m, alertname: GfsSlowAnswers, exp_alerts: []}
      - eval_time: 6m
        alertname: GfsSlowAnswers
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations: {summary: "One of a hundred requests to a takes longer than half a second"}
      - eval_time: 6m
        alertname: GfsSlowRequests
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations: {summary: "More than ten requests a minute to a take longer than a second"}
  - name: a node stands still
    interval: 10s
    input_series:
      - {series: 'gfs_event_loop_stalls_total{instance="a", over="1s"}', values: "0x12 1x12"}
      - {series: 'gfs_event_loop_stalls_total{instance="a", over="50ms"}', values: "0x12 1x12"}
    alert_rule_test:
      - {eval_time: 1m, alertname: GfsStands, exp_alerts: []}
      - eval_time: 2m20s
        alertname: GfsStands
        exp_alerts:
          - exp_labels: {instance: a, over: "1s", severity: warning}
            exp_annotations: {summary: "a stood still: a slow disk, a busy machine, or a bug"}
  - name: a muted code calls nobody until the mute ends
    interval: 1m
    input_series:
      - {series: 'gfs_health_check{code="GFS_SERVERS_LOST"}', values: "1x20"}
      - {series: 'gfs_health_muted{code="GFS_SERVERS_LOST"}', values: "1x10 0x10"}
    alert_rule_test:
      - {eval_time: 10m, alertname: GfsServersLost, exp_alerts: []}
      - eval_time: 15m
        alertname: GfsServersLost
        exp_alerts:
          - exp_labels: {code: GFS_SERVERS_LOST, severity: warning}
            exp_annotations: {summary: "Servers do not answer"}
  - name: a processor is busy for five minutes
    interval: 10s
    input_series:
      - {series: 'process_cpu_seconds_total{instance="a", job="gfs"}', values: "0+9x60"}
      - {series: 'process_cpu_seconds_total{instance="b", job="gfs"}', values: "0+8x60"}
    alert_rule_test:
      - {eval_time: 5m, alertname: GfsProcessorBusy, exp_alerts: []}
      - eval_time: 7m
        alertname: GfsProcessorBusy
        exp_alerts:
          - exp_labels: {instance: a, job: gfs, severity: warning}
            exp_annotations: {summary: "a needs nearly a whole processor"}
  - name: single figures go wrong after three minutes
    interval: 1m
    input_series:
      - {series: 'gfs_checksum_errors_total{instance="a"}', values: "0x3 1x10"}
      - {series: 'gfs_scrub_oldest_unverified_seconds{instance="a"}', values: "0x3 2000000x80"}
      - {series: 'gfs_master_leader_changes_total{instance="a"}', values: "0x3 1+1x10"}
      - {series: 'gfs_checkpoint_failures_total{instance="a"}', values: "0x3 1x10"}
      - {series: 'gfs_shadow_behind_seconds{instance="a"}', values: "0x3 100x10"}
      - {series: 'gfs_event_gap_unresolved{instance="a"}', values: "0x3 1x10"}
      - {series: 'gfs_chunks_rack_violations{instance="a"}', values: "0x3 1x80"}
    alert_rule_test:
      - {eval_time: 3m, alertname: GfsChecksumErrors, exp_alerts: []}
      - eval_time: 6m
        alertname: GfsChecksumErrors
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations: {summary: "a found bytes that do not match their checksum"}
      - {eval_time: 3m, alertname: GfsScrubBehind, exp_alerts: []}
      - eval_time: 70m
        alertname: GfsScrubBehind
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations: {summary: "a has not verified all its data for three weeks"}
      - {eval_time: 3m, alertname: GfsLeaderFlapping, exp_alerts: []}
      - eval_time: 10m
        alertname: GfsLeaderFlapping
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations: {summary: "a sees one leader after the other"}
      - {eval_time: 3m, alertname: GfsCheckpointsFail, exp_alerts: []}
      - eval_time: 6m
        alertname: GfsCheckpointsFail
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations: {summary: "a cannot write a checkpoint, so its log grows"}
      - {eval_time: 3m, alertname: GfsShadowLag, exp_alerts: []}
      - eval_time: 10m
        alertname: GfsShadowLag
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations: {summary: "The shadow a is more than a minute behind"}
      - {eval_time: 3m, alertname: GfsEventGapUnresolved, exp_alerts: []}
      - eval_time: 6m
        alertname: GfsEventGapUnresolved
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations: {summary: "a has dropped events that a cursor needs (cursor ls)"}
      - {eval_time: 3m, alertname: GfsRackViolation, exp_alerts: []}
      - eval_time: 70m
        alertname: GfsRackViolation
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "Some chunks have all their replicas in one rack"}
  - name: a daemon is away for longer than a restart
    interval: 10s
    input_series:
      - {series: 'up{job="gfs", instance="a"}', values: "1x6 0x3 1x6 0x12"}
    alert_rule_test:
      - {eval_time: 1m40s, alertname: GfsNodeAway, exp_alerts: []}
      - eval_time: 4m30s
        alertname: GfsNodeAway
        exp_alerts:
          - exp_labels: {job: gfs, instance: a, severity: warning}
            exp_annotations: {summary: "a does not answer"}
  - name: requests fail on one node, and are only refused on another
    interval: 1m
    input_series:
      - {series: 'gfs_rpc_server_duration_seconds_count{instance="a", code="ok"}', values: "0+100x10"}
      - {series: 'gfs_rpc_server_duration_seconds_count{instance="a", code="failed"}', values: "0+3x10"}
      - {series: 'gfs_rpc_server_duration_seconds_count{instance="b", code="refused"}', values: "0+100x10"}
      - {series: 'gfs_rpc_server_duration_seconds_count{instance="b", code="failed"}', values: "0+1x10"}
    alert_rule_test:
      - eval_time: 10m
        alertname: GfsRequestsFail
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations: {summary: "More than two of a hundred requests to a fail"}
  - name: a lost server is no trend towards a full cluster
    interval: 5m
    input_series:
      - {series: 'gfs_cluster_free_bytes{instance="a"}', values: "1000x84 900x48"}
      - {series: 'gfs_cluster_capacity_bytes{instance="a"}', values: "2000x84 1800x48"}
    alert_rule_test:
      - {eval_time: 10h, alertname: GfsFullIn4Days, exp_alerts: []}
  - name: one cluster is full in two days, another in twenty
    interval: 5m
    input_series:
      - {series: 'gfs_cluster_free_bytes{site="a"}', values: "576-1x36"}
      - {series: 'gfs_cluster_capacity_bytes{site="a"}', values: "1000x36"}
      - {series: 'gfs_cluster_free_bytes{site="b"}', values: "5760-1x36"}
    alert_rule_test:
      - {eval_time: 30m, alertname: GfsFullIn4Days, exp_alerts: []}
      - eval_time: 2h
        alertname: GfsFullIn4Days
        exp_alerts:
          - exp_labels: {site: a, severity: warning}
            exp_annotations: {summary: "At this rate the cluster is full within four days"}
  - name: a failover neither restarts nor doubles an alert about the cluster
    interval: 1m
    input_series:
      - {series: 'gfs_cluster_free_bytes{instance="a"}', values: "2880-1x49 stale"}
      - {series: 'gfs_cluster_free_bytes{instance="b"}', values: "_x50 2830-1x80"}
      - {series: 'gfs_chunks_rack_violations{instance="a"}', values: "1x49 stale"}
      - {series: 'gfs_chunks_rack_violations{instance="b"}', values: "_x50 1x80"}
    promql_expr_test:
      - expr: count(ALERTS{alertname="GfsRackViolation", alertstate="firing"})
        eval_time: 70m
        exp_samples: [{value: 1}]
      - expr: count(ALERTS{alertname="GfsFullIn4Days", alertstate="firing"})
        eval_time: 2h
        exp_samples: [{value: 1}]
  - name: dead letters alert through a failover, until they are retried
    interval: 1m
    input_series:
      - {series: 'gfs_health_check{instance="a", code="GFS_DEAD_LETTERS"}', values: "0 0 1 1 1 stale"}
      - {series: 'gfs_health_check{instance="b", code="GFS_DEAD_LETTERS"}', values: "_x5 1 1 0"}
      - {series: 'gfs_work_stopped{instance="a", code="GFS_DEAD_LETTERS", subject="group g on /in"}', values: "_ _ 1 1 1 stale"}
      - {series: 'gfs_work_stopped{instance="b", code="GFS_DEAD_LETTERS", subject="group g on /in"}', values: "_x5 1 1 stale"}
    alert_rule_test:
      - {eval_time: 1m, alertname: GfsDeadLetters, exp_alerts: []}
      - {eval_time: 7m, alertname: GfsDeadLetters, exp_alerts: []}
      - eval_time: 5m
        alertname: GfsDeadLetters
        exp_alerts:
          - exp_labels: {code: GFS_DEAD_LETTERS, subject: group g on /in, severity: warning}
            exp_annotations: {summary: "Jobs or events have become dead letters: group g on /in"}
  - name: each subject has its own alert, and a mute ends them all
    interval: 1m
    input_series:
      - {series: 'gfs_health_check{code="GFS_SOURCE_SILENT"}', values: "1x10"}
      - {series: 'gfs_health_muted{code="GFS_SOURCE_SILENT"}', values: "0x7 1x2"}
      - {series: 'gfs_work_stopped{code="GFS_SOURCE_SILENT", subject="/gate"}', values: "1x4 stale"}
      - {series: 'gfs_work_stopped{code="GFS_SOURCE_SILENT", subject="/yard"}', values: "_x3 1x7"}
    alert_rule_test:
      - eval_time: 2m
        alertname: GfsSourceSilent
        exp_alerts:
          - &gate
            exp_labels: {code: GFS_SOURCE_SILENT, subject: /gate, severity: warning}
            exp_annotations: {summary: "A directory has had no writes for longer than expected: /gate"}
      - eval_time: 4m
        alertname: GfsSourceSilent
        exp_alerts:
          - *gate
          - &yard
            exp_labels: {code: GFS_SOURCE_SILENT, subject: /yard, severity: warning}
            exp_annotations: {summary: "A directory has had no writes for longer than expected: /yard"}
      - {eval_time: 6m, alertname: GfsSourceSilent, exp_alerts: [*yard]}
      - {eval_time: 8m, alertname: GfsSourceSilent, exp_alerts: []}
  - name: a code alerts although only other codes have series for their subjects
    interval: 1m
    input_series:
      - {series: 'gfs_health_check{code="GFS_QUOTA_EXCEEDED"}', values: "1x3"}
      - {series: 'gfs_work_stopped{code="GFS_SOURCE_SILENT", subject="/gate"}', values: "1x3"}
    alert_rule_test:
      - eval_time: 2m
        alertname: GfsQuotaExceeded
        exp_alerts:
          - exp_labels: {code: GFS_QUOTA_EXCEEDED, severity: warning}
            exp_annotations: {summary: "A quota keeps refusing writes"}
  # There is no leader from 3m to 13m. The next leader needs 30 s to find the lost server, and all is well at 16m.
  - name: an election neither resolves nor repeats an alert, and does not prolong a brief condition
    interval: 10s
    input_series:
      - {series: 'gfs_health_check{instance="a", code="GFS_SERVICE_DIED"}', values: "1x17 stale"}
      - {series: 'gfs_health_check{instance="b", code="GFS_SERVICE_DIED"}', values: "_x78 1x17 0x6"}
      - {series: 'gfs_work_stopped{instance="a", code="GFS_SERVICE_DIED", subject="gateway g"}', values: "1x17 stale"}
      - {series: 'gfs_work_stopped{instance="b", code="GFS_SERVICE_DIED", subject="gateway g"}', values: "_x78 1x17 stale"}
      - {series: 'gfs_health_check{instance="a", code="GFS_SERVERS_LOST"}', values: "1x17 stale"}
      - {series: 'gfs_health_check{instance="b", code="GFS_SERVERS_LOST"}', values: "_x78 0x2 1x14 0x6"}
      - {series: 'gfs_health_check{instance="a", code="GFS_CHUNKS_LOST"}', values: "0x16 1 stale"}
      - {series: 'gfs_health_check{instance="b", code="GFS_CHUNKS_LOST"}', values: "_x78 1 0x23"}
    promql_expr_test:
      # Both alerts fire at each of the 84 evaluations from 2m to 15m50s.
      - expr: sum by (alertname, subject) (count_over_time(ALERTS{alertstate="firing", code!=""}[13m55s]))
        eval_time: 15m50s
        exp_samples:
          - {labels: '{alertname="GfsServiceDied", subject="gateway g"}', value: 84}
          - {labels: '{alertname="GfsServersLost"}', value: 84}
      - {expr: 'ALERTS{code!=""}', eval_time: 16m, exp_samples: []}
  - name: a master that is elected again also needs time to find the lost server
    interval: 10s
    input_series:
      - {series: 'gfs_master_is_leader{instance="a"}', values: "1x17 0 1x12"}
      - {series: 'gfs_health_check{instance="a", code="GFS_SERVERS_LOST"}', values: "1x17 stale 0 0 1x10"}
    promql_expr_test:
      - expr: sum(count_over_time(ALERTS{alertname="GfsServersLost", alertstate="firing"}[2m55s]))
        eval_time: 5m
        exp_samples: [{value: 18}]
  - name: only groups with jobs and without workers alert
    interval: 1m
    input_series:
      - {series: 'gfs_group_backlog_files{instance="a", path="/in", group="files"}', values: "3x30"}
      - {series: 'gfs_group_consumers{instance="a", path="/in", group="files"}', values: "0x20 1"}
      - {series: 'gfs_group_backlog_bytes{instance="a", path="/in", group="records"}', values: "90x30"}
      - {series: 'gfs_group_consumers{instance="a", path="/in", group="records"}', values: "0x20 1"}
      - {series: 'gfs_group_oldest_job_seconds{instance="a", path="/in", group="abandoned"}', values: "60+60x30"}
      - {series: 'gfs_group_consumers{instance="a", path="/in", group="abandoned"}', values: "0x20 1"}
      - {series: 'gfs_group_backlog_files{instance="a", path="/in", group="idle"}', values: "0x30"}
      - {series: 'gfs_group_consumers{instance="a", path="/in", group="idle"}', values: "0x30"}
      - {series: 'gfs_group_backlog_files{instance="a", path="/in", group="busy"}', values: "3x30"}
      - {series: 'gfs_group_consumers{instance="a", path="/in", group="busy"}', values: "1x30"}
    alert_rule_test:
      - {eval_time: 14m, alertname: GfsGroupWithoutWorkers, exp_alerts: []}
      - {eval_time: 21m, alertname: GfsGroupWithoutWorkers, exp_alerts: []}
      - eval_time: 16m
        alertname: GfsGroupWithoutWorkers
        exp_alerts:
          - exp_labels: {path: /in, group: files, severity: warning}
            exp_annotations: {summary: "The group files on /in has jobs, but no workers"}
          - exp_labels: {path: /in, group: records, severity: warning}
            exp_annotations: {summary: "The group records on /in has jobs, but no workers"}
          - exp_labels: {path: /in, group: abandoned, severity: warning}
            exp_annotations: {summary: "The group abandoned on /in has jobs, but no workers"}
