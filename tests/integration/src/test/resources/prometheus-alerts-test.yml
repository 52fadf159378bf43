# A test for `promtool test rules`: one cluster is healthy and busy, and the other has every fault.
rule_files: [../../../../../conf/prometheus-alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="ringkv-healthy"}', values: 1+0x60}
      - {series: 'ringkv_build_info{job="ringkv-healthy"}', values: 1+0x60}
      - {series: 'ringkv_manager_is_leader{job="ringkv-healthy"}', values: 1+0x60}
      - {series: 'ringkv_shards{job="ringkv-healthy"}', values: 6+0x60}
      - {series: 'ringkv_cluster_servers{job="ringkv-healthy", state="DOWN"}', values: 0+0x60}
      - {series: 'ringkv_cluster_shards_without_leader{job="ringkv-healthy"}', values: 0+0x60}
      - {series: 'ringkv_cluster_shards_under_replicated{job="ringkv-healthy"}', values: 0+0x60}
      - {series: 'ringkv_cluster_shards_diverged{job="ringkv-healthy"}', values: 0+0x60}
      - {series: 'ringkv_data_losses{job="ringkv-healthy"}', values: 0+0x60}
      - {series: 'ringkv_clock_offset_seconds{job="ringkv-healthy"}', values: 0.2+0x60}
      - {series: 'ringkv_conflicting_clusters{job="ringkv-healthy"}', values: 0+0x60}
      - {series: 'ringkv_request_duration_seconds_count{job="ringkv-healthy", outcome="ok"}', values: 0+1000x60}
      - {series: 'ringkv_request_duration_seconds_count{job="ringkv-healthy", outcome="unavailable"}', values: 0+10x60}
      - {series: 'ringkv_raft_fsync_duration_seconds_bucket{job="ringkv-healthy", le="0.25"}', values: 0+100x60}
      - {series: 'ringkv_raft_fsync_duration_seconds_bucket{job="ringkv-healthy", le="1.0"}', values: 0+100x60}
      - {series: 'ringkv_raft_fsync_duration_seconds_bucket{job="ringkv-healthy", le="+Inf"}', values: 0+100x60}
      - {series: 'ringkv_raft_leader_changes_total{job="ringkv-healthy"}', values: 0+1x60}
      - {series: 'ringkv_raft_follower_lag_entries{job="ringkv-healthy"}', values: 50+0x60}
      - {series: 'ringkv_store_merges_behind{job="ringkv-healthy"}', values: 0+0x55 1+0x4}
      - {series: 'ringkv_cluster_operations{job="ringkv-healthy"}', values: 1+0x60}
      - {series: 'ringkv_cluster_operations_paused{job="ringkv-healthy"}', values: 0+0x60}
      - {series: 'ringkv_operations_started_total{job="ringkv-healthy"}', values: 7+0x60}
      - {series: 'ringkv_snapshot_sent_bytes_total{job="ringkv-healthy"}', values: 0+1000x60}
      - {series: 'ringkv_disk_size_bytes{job="ringkv-healthy"}', values: 1000+0x60}
      - {series: 'ringkv_disk_free_bytes{job="ringkv-healthy"}', values: 300+0x60}
      - {series: 'ringkv_disk_read_only{job="ringkv-healthy"}', values: 0+0x60}
      - {series: 'jvm_gc_max_data_size_bytes{job="ringkv-healthy"}', values: 100+0x60}
      - {series: 'jvm_gc_live_data_size_bytes{job="ringkv-healthy"}', values: 50+0x60}
      - {series: 'process_files_max_files{job="ringkv-healthy"}', values: 100+0x60}
      - {series: 'process_files_open_files{job="ringkv-healthy"}', values: 10+0x60}
      - {series: 'ringkv_table_fill_ratio{job="ringkv-healthy"}', values: 0.5+0x60}
      - {series: 'ringkv_table_fill_ratio{job="ringkv-faulty"}', values: 0.75+0x60}
      - {series: 'up{job="ringkv-faulty"}', values: 0+0x60}
      - {series: 'ringkv_build_info{job="ringkv-faulty"}', values: 1+0x60}
      - {series: 'ringkv_manager_is_leader{job="ringkv-faulty"}', values: 0+0x60}
      - {series: 'ringkv_shards{job="ringkv-faulty"}', values: 6+0x60}
      - {series: 'ringkv_cluster_servers{job="ringkv-faulty", state="DOWN"}', values: 1+0x60}
      - {series: 'ringkv_cluster_shards_without_leader{job="ringkv-faulty"}', values: 1+0x60}
      - {series: 'ringkv_cluster_shards_under_replicated{job="ringkv-faulty"}', values: 2+0x60}
      - {series: 'ringkv_cluster_shards_diverged{job="ringkv-faulty"}', values: 1+0x60}
      - {series: 'ringkv_data_losses{job="ringkv-faulty"}', values: 1+0x60}
      - {series: 'ringkv_clock_offset_seconds{job="ringkv-faulty"}', values: -5+0x60}
      - {series: 'ringkv_conflicting_clusters{job="ringkv-faulty"}', values: 1+0x60}
      - {series: 'ringkv_request_duration_seconds_count{job="ringkv-faulty", outcome="ok"}', values: 0+1000x60}
      - {series: 'ringkv_request_duration_seconds_count{job="ringkv-faulty", outcome="unavailable"}', values: 0+100x60}
      - {series: 'ringkv_raft_fsync_duration_seconds_bucket{job="ringkv-faulty", le="0.25"}', values: 0+90x60}
      - {series: 'ringkv_raft_fsync_duration_seconds_bucket{job="ringkv-faulty", le="1.0"}', values: 0+100x60}
      - {series: 'ringkv_raft_fsync_duration_seconds_bucket{job="ringkv-faulty", le="+Inf"}', values: 0+100x60}
      - {series: 'ringkv_raft_leader_changes_total{job="ringkv-faulty"}', values: 0+2x60}
      - {series: 'ringkv_raft_follower_lag_entries{job="ringkv-faulty"}', values: 20000+0x60}
      - {series: 'ringkv_store_merges_behind{job="ringkv-faulty"}', values: 1+0x60}
      - {series: 'ringkv_cluster_operations{job="ringkv-faulty"}', values: 1+0x60}
      - {series: 'ringkv_cluster_operations_paused{job="ringkv-faulty"}', values: 0+0x60}
      - {series: 'ringkv_operations_started_total{job="ringkv-faulty"}', values: 7+0x60}
      - {series: 'ringkv_snapshot_sent_bytes_total{job="ringkv-faulty"}', values: 500+0x60}
      - {series: 'ringkv_disk_size_bytes{job="ringkv-faulty"}', values: 1000+0x60}
      - {series: 'ringkv_disk_free_bytes{job="ringkv-faulty"}', values: 400-2x60}
      - {series: 'ringkv_disk_read_only{job="ringkv-faulty"}', values: 1+0x60}
      - {series: 'jvm_gc_max_data_size_bytes{job="ringkv-faulty"}', values: 100+0x60}
      - {series: 'jvm_gc_live_data_size_bytes{job="ringkv-faulty"}', values: 95+0x60}
      - {series: 'process_files_max_files{job="ringkv-faulty"}', values: 100+0x60}
      - {series: 'process_files_open_files{job="ringkv-faulty"}', values: 90+0x60}
      - {series: 'ringkv_tls_expiry_timestamp_seconds{job="ringkv-healthy"}', values: 9000000+0x60}
      - {series: 'ringkv_tls_expiry_timestamp_seconds{job="ringkv-healthy", instance="plaintext"}', values: 0+0x60}
      - {series: 'ringkv_tls_expiry_timestamp_seconds{job="ringkv-faulty"}', values: 900000+0x60}
      - {series: 'ringkv_tls_reload_rejected{job="ringkv-healthy"}', values: 0+0x60}
      - {series: 'ringkv_keyspace_mirror_lag_seconds{job="ringkv-healthy"}', values: 1+0x60}
      - {series: 'ringkv_keyspace_mirror_lag_seconds{job="ringkv-faulty"}', values: 90+0x60}
      - {series: 'ringkv_keyspace_data_bytes{job="ringkv-faulty"}', values: 90+0x60}
      - {series: 'ringkv_keyspace_quota_bytes{job="ringkv-faulty"}', values: 100+0x60}
      - {series: 'ringkv_tls_reload_rejected{job="ringkv-faulty"}', values: 1+0x60}
    promql_expr_test:
      - expr: count by (job, alertname) (ALERTS{alertstate="firing"})
        eval_time: 1h
        exp_samples:
          - {labels: '{job="ringkv-faulty", alertname="RingKvProcessDown"}', value: 1}
          - {labels: '{job="ringkv-faulty", alertname="RingKvTableFilling"}', value: 1}
          - {labels: '{job="ringkv-faulty", alertname="RingKvClusterDown"}', value: 1}
          - {labels: '{job="ringkv-faulty", alertname="RingKvNoManagerLeader"}', value: 1}
          - {labels: '{job="ringkv-faulty", alertname="RingKvServerUnresponsive"}', value: 1}
          - {labels: '{job="ringkv-faulty", alertname="RingKvShardWithoutLeader"}', value: 1}
          - {labels: '{job="ringkv-faulty", alertname="RingKvShardUnderReplicated"}', value: 1}
          - {labels: '{job="ringkv-faulty", alertname="RingKvReplicasDiverged"}', value: 1}
          - {labels: '{job="ringkv-faulty", alertname="RingKvWritesLost"}', value: 1}
          - {labels: '{job="ringkv-faulty", alertname="RingKvClustersConflict"}', value: 1}
          - {labels: '{job="ringkv-faulty", alertname="RingKvRequestsFailing"}', value: 1}
          - {labels: '{job="ringkv-faulty", alertname="RingKvSlowFsync"}', value: 1}
          - {labels: '{job="ringkv-faulty", alertname="RingKvFrequentLeaderChanges"}', value: 1}
          - {labels: '{job="ringkv-faulty", alertname="RingKvReplicaLagging"}', value: 1}
          - {labels: '{job="ringkv-faulty", alertname="RingKvMergesBehind"}', value: 1}
          - {labels: '{job="ringkv-faulty", alertname="RingKvOperationsStuck"}', value: 1}
          - {labels: '{job="ringkv-faulty", alertname="RingKvDiskFilling"}', value: 1}
          - {labels: '{job="ringkv-faulty", alertname="RingKvDiskFull"}', value: 1}
          - {labels: '{job="ringkv-faulty", alertname="RingKvHeapNearlyFull"}', value: 1}
          - {labels: '{job="ringkv-faulty", alertname="RingKvFileLimitNear"}', value: 1}
          - {labels: '{job="ringkv-faulty", alertname="RingKvCertificateExpiring"}', value: 1}
          - {labels: '{job="ringkv-faulty", alertname="RingKvClockOffset"}', value: 1}
          - {labels: '{job="ringkv-faulty", alertname="RingKvCertificateRejected"}', value: 1}
          - {labels: '{job="ringkv-faulty", alertname="RingKvKeyspaceNearQuota"}', value: 1}
          - {labels: '{job="ringkv-faulty", alertname="RingKvMirrorLagging"}', value: 1}
  # One dead host is one alert.
  - interval: 1m
    input_series:
      - {series: 'up{job="ringkv-dead", instance="kv1:7403"}', values: 1+0x60}
      - {series: 'up{job="ringkv-dead", instance="kv3:7403"}', values: 1 0+0x59}
      - {series: 'ringkv_build_info{job="ringkv-dead", instance="kv3:7403", name="kv3"}', values: 1 stale}
      - {series: 'ringkv_manager_is_leader{job="ringkv-dead"}', values: 1+0x60}
      - {series: 'ringkv_cluster_node_up{job="ringkv-dead", name="kv1", role="node"}', values: 1+0x60}
      - {series: 'ringkv_cluster_node_up{job="ringkv-dead", name="kv2", role="node"}', values: 1+0x60}
      - {series: 'ringkv_cluster_node_up{job="ringkv-dead", name="kv3", role="node"}', values: 0+0x60}
      - {series: 'ringkv_cluster_servers{job="ringkv-dead", state="DOWN"}', values: 1+0x60}
      - {series: 'ringkv_cluster_shards_under_replicated{job="ringkv-dead"}', values: 2+0x60}
      - {series: 'ringkv_cluster_next_failure_shards{job="ringkv-dead"}', values: 2+0x60}
      - {series: 'ringkv_cluster_next_failure_managers{job="ringkv-dead"}', values: 1+0x60}
      - {series: 'ringkv_cluster_node_up{job="ringkv-thin", name="kv1", role="node"}', values: 1+0x60}
      - {series: 'ringkv_cluster_node_up{job="ringkv-thin", name="kv2", role="node"}', values: 1+0x60}
      - {series: 'ringkv_cluster_node_up{job="ringkv-thin", name="kv3", role="node"}', values: 1+0x60}
      - {series: 'ringkv_cluster_next_failure_managers{job="ringkv-thin"}', values: 1+0x60}
    promql_expr_test:
      - expr: count by (job, alertname, name) (ALERTS{alertstate="firing"})
        eval_time: 1h
        exp_samples:
          - {labels: '{job="ringkv-dead", alertname="RingKvNodeDown", name="kv3"}', value: 1}
          - {labels: '{job="ringkv-thin", alertname="RingKvNextFailureStopsManagers"}', value: 1}
  # A continuous backup is stale whether it stalls or stops.
  - interval: 1m
    input_series:
      - {series: 'ringkv_backup_point_timestamp_seconds{job="ringkv-healthy"}', values: 0+60x60}
      - {series: 'ringkv_backup_point_timestamp_seconds{job="ringkv-stalled"}', values: 60+0x60}
      - {series: 'ringkv_backup_point_timestamp_seconds{job="ringkv-stopped"}', values: 0 60 stale}
    promql_expr_test:
      - expr: count by (job, alertname) (ALERTS{alertstate="firing"})
        eval_time: 1h
        exp_samples:
          - {labels: '{job="ringkv-stalled", alertname="RingKvBackupStale"}', value: 1}
          - {labels: '{job="ringkv-stopped", alertname="RingKvBackupStale"}', value: 1}
  # It stays stale until a backup runs again, also without any metric of ringkv backup follow.
  - interval: 4m
    input_series:
      - {series: 'ringkv_backup_point_timestamp_seconds{job="ringkv-stopped"}', values: 0 60 stale}
      - {series: 'ringkv_cluster_backup_age_seconds{job="ringkv-forgotten"}', values: 0+240x400}
      - {series: 'ringkv_cluster_backup_age_limit_seconds{job="ringkv-forgotten"}', values: 600+0x400}
      - {series: 'ringkv_cluster_backup_age_seconds{job="ringkv-resumed"}', values: 0+240x300 30+0x100}
      - {series: 'ringkv_cluster_backup_age_limit_seconds{job="ringkv-resumed"}', values: 600+0x400}
      - {series: 'ringkv_cluster_backup_age_seconds{job="ringkv-daily"}', values: 0+240x400}
      - {series: 'ringkv_cluster_backup_age_limit_seconds{job="ringkv-daily"}', values: 129600+0x400}
    promql_expr_test:
      - expr: count by (job, alertname) (ALERTS{alertstate="firing"})
        eval_time: 26h
        exp_samples:
          - {labels: '{job="ringkv-stopped", alertname="RingKvBackupStale"}', value: 1}
          - {labels: '{job="ringkv-forgotten", alertname="RingKvBackupStale"}', value: 1}
