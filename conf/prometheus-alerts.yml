# Prometheus alert rules. Each cluster is one job, whose name begins with "ringkv". See docs/operate/monitor.md.
groups:
  - name: ringkv
    rules:
      - alert: RingKvProcessDown
        # RingKvNodeDown reports a node that the cluster misses too.
        expr: |
          up{job=~"ringkv.*"} == 0
            unless on (job, instance) (last_over_time(ringkv_build_info[1d]) and on (job, name) ringkv_cluster_node_up{role="node"} == 0)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}."
          description: "Run `ringkv status`, and start the process if it has stopped."

      - alert: RingKvClusterDown
        # Service discovery drops the targets of deleted pods, so their series may end instead of falling to 0.
        expr: count by (job) (last_over_time(up{job=~"ringkv.*"}[1d])) unless on (job) up == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No process of {{ $labels.job }} answers."
          description: "Start the processes, or check the network between them and Prometheus."

      - alert: RingKvNoManagerLeader
        expr: count by (job) (ringkv_build_info) unless on (job) ringkv_manager_is_leader == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No manager leads {{ $labels.job }}. Nothing is repaired, and only shards that have a majority serve."
          description: "Start a majority of the nodes that have a manager, or of the separate managers."

      - alert: RingKvNodeDown
        expr: |
          max by (job, name) (ringkv_cluster_node_up{role="node"} == 0)
            + on (job) group_left max by (job) (ringkv_cluster_next_failure_shards)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.name }} of {{ $labels.job }} is down. The next failure would stop up to {{ $value }} shards."
          description: "Restart or replace it. `ringkv status` says which nodes the cluster now depends on."

      - alert: RingKvNextFailureStopsManagers
        # A cluster with fewer than three nodes is meant to be that small.
        expr: |
          max by (job) (ringkv_cluster_next_failure_managers) > 0
            and on (job) count by (job) (ringkv_cluster_node_up{role="node"}) >= 3
            unless on (job) ringkv_cluster_node_up{role="node"} == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "All nodes of {{ $labels.job }} run, but the next failure could stop its manager group."
          description: "Run `ringkv doctor`."

      - alert: RingKvServerUnresponsive
        expr: |
          sum by (job) (ringkv_cluster_servers{state=~"SUSPECT|DOWN"}) > 0
            unless on (job) ringkv_cluster_node_up{role="node"}
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} servers of {{ $labels.job }} send no heartbeats."
          description: "Run `ringkv server suspicion`."

      - alert: RingKvShardWithoutLeader
        expr: max by (job) (ringkv_cluster_shards_without_leader) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} shards of {{ $labels.job }} have no leader, so their keys are unavailable."
          description: "Run `ringkv doctor`."

      - alert: RingKvShardUnderReplicated
        expr: |
          max by (job) (ringkv_cluster_shards_under_replicated) > 0
            unless on (job) ringkv_cluster_node_up{role="node"} == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} shards of {{ $labels.job }} have too few healthy replicas."
          description: "Run `ringkv doctor`."

      - alert: RingKvReplicasDiverged
        expr: max by (job) (ringkv_cluster_shards_diverged) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The replicas of {{ $value }} shards of {{ $labels.job }} differ, and no majority agrees."
          description: "Run `ringkv doctor`."

      - alert: RingKvClustersConflict
        expr: ringkv_conflicting_clusters > 0
        labels: {severity: critical}
        annotations:
          summary: "The peers or join addresses of {{ $labels.instance }} lead to different clusters."
          description: "Run `ringkv doctor`, and see docs/operate/nodes.md."

      - alert: RingKvWritesLost
        expr: ringkv_data_losses > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has found that committed writes were lost."
          description: "Run `ringkv doctor`, and see docs/operate/disaster-recovery.md."

      - alert: RingKvTableFilling
        expr: ringkv_table_fill_ratio > 0.7
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is running out of {{ $labels.table }}."
          description: "Run `ringkv doctor`."

      - alert: RingKvRequestsFailing
        expr: |
          sum by (job) (rate(ringkv_request_duration_seconds_count{outcome=~"overloaded|read_only|unavailable|outcome_unknown|internal"}[5m]))
            / sum by (job) (rate(ringkv_request_duration_seconds_count[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The servers of {{ $labels.job }} fail {{ $value | humanizePercentage }} of the requests."
          description: "The label `outcome` names the cause; see docs/reference/errors.md."

      - alert: RingKvSlowFsync
        expr: histogram_quantile(0.99, rate(ringkv_raft_fsync_duration_seconds_bucket[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "One in 100 fsyncs of {{ $labels.instance }} takes {{ $value | humanizeDuration }} or longer."
          description: "Check its disk with `ringkv doctor --machine DIR`."

      - alert: RingKvFrequentLeaderChanges
        expr: |
          sum by (job) (increase(ringkv_raft_leader_changes_total[15m]))
            > 3 * (max by (job) (ringkv_shards) + 1)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The leaders of {{ $labels.job }} changed more than three times per shard in 15 minutes."
          description: "Look for slow disks, long GC pauses and packet loss."

      - alert: RingKvReplicaLagging
        expr: ringkv_raft_follower_lag_entries > 10000 or ringkv_raft_apply_lag_entries > 10000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A replica on {{ $labels.instance }}, or one that follows it, is {{ $value }} entries behind."
          description: "Run `ringkv handoff`."

      - alert: RingKvMergesBehind
        # Slowing the writers down keeps a store near the threshold, so the gauge may alternate.
        expr: max_over_time(ringkv_store_merges_behind[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The merges of {{ $value }} replicas on {{ $labels.instance }} do not keep up with the writes."
          description: "See docs/operate/troubleshooting.md."

      - alert: RingKvOperationsStuck
        expr: |
          sum by (job) (ringkv_cluster_operations) > 0
            and max by (job) (changes(ringkv_operations_started_total[30m])) == 0
            and max by (job) (increase(ringkv_snapshot_sent_bytes_total[30m])) == 0
            and max by (job) (ringkv_cluster_operations_paused) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} operations of {{ $labels.job }} have made no progress for 30 minutes."
          description: "Run `ringkv op list`."

      - alert: RingKvDiskFilling
        expr: |
          ringkv_disk_free_bytes / ringkv_disk_size_bytes < 0.15
            or (ringkv_disk_free_bytes / ringkv_disk_size_bytes < 0.4 and predict_linear(ringkv_disk_free_bytes[1h], 6 * 3600) < 0)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} has {{ $value | humanizePercentage }} free, and is or will soon be nearly full."
          description: "See docs/operate/configure.md."

      - alert: RingKvDiskFull
        expr: ringkv_disk_read_only == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses new data because its disk is full."
          description: "See docs/operate/troubleshooting.md."

      - alert: RingKvHeapNearlyFull
        expr: jvm_gc_live_data_size_bytes{job=~"ringkv.*"} / (jvm_gc_max_data_size_bytes > 0) > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the heap of {{ $labels.instance }} is in use after a collection."
          description: "Raise its heap; see docs/operate/configure.md."

      - alert: RingKvFileLimitNear
        expr: process_files_open_files{job=~"ringkv.*"} / process_files_max_files > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its open-file limit."
          description: "Raise the limit; see docs/operate/configure.md."

      - alert: RingKvKeyspaceNearQuota
        expr: ringkv_keyspace_data_bytes / ringkv_keyspace_quota_bytes > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The keyspace {{ $labels.keyspace }} uses {{ $value | humanizePercentage }} of its quota."
          description: "Raise it with ringkv keyspace set; see docs/guide/etcd.md."

      - alert: RingKvMirrorLagging
        expr: ringkv_keyspace_mirror_lag_seconds > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The mirror {{ $labels.keyspace }} is {{ $value | humanizeDuration }} behind its source."
          description: "Run ringkv keyspace show for the cause; see docs/operate/standby.md."

      - alert: RingKvClockOffset
        expr: abs(ringkv_clock_offset_seconds) > 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from the others by {{ $value | humanizeDuration }}."
          description: "Synchronize it. Wall-clock deadlines need a majority of correct clocks; see docs/guide/leases.md."

      - alert: RingKvCertificateExpiring
        expr: (ringkv_tls_expiry_timestamp_seconds > 0) - time() < 30 * 86400
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} or its CA expires in {{ $value | humanizeDuration }}."
          description: "Renew it; see docs/operate/security.md."

      - alert: RingKvCertificateRejected
        expr: ringkv_tls_reload_rejected == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} rejects its TLS files, and would fail to restart."
          description: "ringkv doctor says why; see docs/operate/security.md."

      - alert: RingKvBackupStale
        # The cluster remembers its newest point, also after ringkv backup follow has stopped. The second line covers the first copy,
        # and feature levels below 6.
        expr: |
          max by (job) (last_over_time(ringkv_cluster_backup_age_seconds[5m]) > last_over_time(ringkv_cluster_backup_age_limit_seconds[5m]))
          or time() - max by (job) (last_over_time(ringkv_backup_point_timestamp_seconds[30d])) > 600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.job }} has no recent restorable point."
          description: "Check the log and the disk of ringkv backup follow; see docs/operate/backup.md."
