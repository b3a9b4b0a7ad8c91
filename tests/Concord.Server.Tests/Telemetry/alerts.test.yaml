# For 'promtool test rules'. Each alert must fire for the job concord-bad, and not for concord-ok.
rule_files: [../../../deploy/helm/concord/monitoring/alerts.yaml]
tests:
  - interval: 1m
    input_series:
      - series: up{job="concord-bad",instance="a"}
        values: 1x1 stale
    alert_rule_test:
      - {alertname: ConcordNotScraped, eval_time: 6m, exp_alerts: []}
      - alertname: ConcordNotScraped
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: Prometheus has no Concord target.
              runbook: docs/operate/alerts.md#concordnotscraped

  - interval: 1m
    input_series:
      - series: up{job="concord-ok",instance="a"}
        values: 1x18 0 0 1x40
      - series: up{job="concord-bad",instance="a"}
        values: 0x60
    alert_rule_test:
      - alertname: ConcordMemberDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: concord-bad, instance: a}
            exp_annotations:
              summary: a does not answer.
              runbook: docs/operate/alerts.md#concordmemberdown

  - interval: 1m
    input_series:
      - series: up{job="concord-ok",instance="a"}
        values: 1x60
      - series: up{job="concord-ok",instance="b"}
        values: 1x60
      - series: etcd_network_known_peers{job="concord-ok",instance="a"}
        values: 1x60
      - series: up{job="concord-bad",instance="a"}
        values: 1x60
      - series: up{job="concord-bad",instance="b"}
        values: 1x1 stale
      - series: etcd_network_known_peers{job="concord-bad",instance="a"}
        values: 1x60
    alert_rule_test:
      - alertname: ConcordMemberMissing
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: concord-bad}
            exp_annotations:
              summary: The cluster has more members than Prometheus has targets.
              runbook: docs/operate/alerts.md#concordmembermissing

  - interval: 1m
    input_series:
      - series: up{job="concord-ok",instance="a"}
        values: 0x60
      - series: up{job="concord-ok",instance="b"}
        values: 1x60
      - series: up{job="concord-bad",instance="a"}
        values: 0x60
      - series: up{job="concord-bad",instance="b"}
        values: 0x60
    alert_rule_test:
      - alertname: ConcordClusterDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: concord-bad}
            exp_annotations:
              summary: No member answers.
              runbook: docs/operate/alerts.md#concordclusterdown

  - interval: 1m
    input_series:
      - series: etcd_server_has_leader{job="concord-ok",instance="a"}
        values: 1x19 0 1x40
      - series: etcd_server_has_leader{job="concord-bad",instance="a"}
        values: 0x60
    alert_rule_test:
      - alertname: ConcordNoLeader
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: concord-bad, instance: a}
            exp_annotations:
              summary: a has no leader.
              runbook: docs/operate/alerts.md#concordnoleader

  - interval: 1m
    input_series:
      - series: etcd_server_leader_changes_seen_total{job="concord-ok",instance="a"}
        values: 1x10 2 3 4x47
      - series: etcd_server_leader_changes_seen_total{job="concord-bad",instance="a"}
        values: 0+1x60
    alert_rule_test:
      - alertname: ConcordFrequentElections
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: concord-bad}
            exp_annotations:
              summary: The leader keeps changing.
              runbook: docs/operate/alerts.md#concordfrequentelections

  - interval: 1m
    input_series:
      - series: concord_alarms{job="concord-ok",instance="a",alarm="NOSPACE"}
        values: 1x5 stale
      - series: concord_alarms{job="concord-bad",instance="a",alarm="NOSPACE"}
        values: 1x60
    alert_rule_test:
      - alertname: ConcordAlarm
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: concord-bad, alarm: NOSPACE}
            exp_annotations:
              summary: The alarm NOSPACE is active.
              runbook: docs/operate/alerts.md#concordalarm

  - interval: 1m
    input_series:
      - series: etcd_mvcc_db_total_size_in_bytes{job="concord-ok",instance="a"}
        values: 79x60
      - series: etcd_server_quota_backend_bytes{job="concord-ok",instance="a"}
        values: 100x60
      - series: etcd_mvcc_db_total_size_in_bytes{job="concord-bad",instance="a"}
        values: 81x60
      - series: etcd_server_quota_backend_bytes{job="concord-bad",instance="a"}
        values: 100x60
    alert_rule_test:
      - alertname: ConcordQuotaNearlyFull
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: concord-bad, instance: a}
            exp_annotations:
              summary: a uses over 80 % of its quota.
              runbook: docs/operate/alerts.md#concordquotanearlyfull

  - interval: 1m
    input_series:
      - series: etcd_disk_wal_fsync_duration_seconds_bucket{job="concord-ok",instance="a",le="0.256"}
        values: 0+100x60
      - series: etcd_disk_wal_fsync_duration_seconds_bucket{job="concord-ok",instance="a",le="1.024"}
        values: 0+100x60
      - series: etcd_disk_wal_fsync_duration_seconds_bucket{job="concord-ok",instance="a",le="+Inf"}
        values: 0+100x60
      - series: etcd_disk_wal_fsync_duration_seconds_bucket{job="concord-bad",instance="a",le="0.256"}
        values: 0+90x60
      - series: etcd_disk_wal_fsync_duration_seconds_bucket{job="concord-bad",instance="a",le="1.024"}
        values: 0+100x60
      - series: etcd_disk_wal_fsync_duration_seconds_bucket{job="concord-bad",instance="a",le="+Inf"}
        values: 0+100x60
    alert_rule_test:
      - alertname: ConcordSlowDisk
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: concord-bad, instance: a}
            exp_annotations:
              summary: Flushes on a take over 500 ms.
              runbook: docs/operate/alerts.md#concordslowdisk

  - interval: 1m
    input_series:
      - series: concord_work_refused_total{job="concord-ok",instance="a",class="a"}
        values: 0x17 5x42
      - series: concord_memory_budget_refused_total{job="concord-ok",instance="a",pool="a"}
        values: 0x60
      - series: concord_connections_refused_total{job="concord-ok",instance="a"}
        values: 0x60
      - series: concord_work_refused_total{job="concord-bad",instance="a",class="a"}
        values: 0x17 5x42
      - series: concord_memory_budget_refused_total{job="concord-bad",instance="a",pool="a"}
        values: 0+1x60
      - series: concord_connections_refused_total{job="concord-bad",instance="a"}
        values: 0x60
    alert_rule_test:
      - alertname: ConcordOverloaded
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: concord-bad, instance: a}
            exp_annotations:
              summary: a keeps refusing requests.
              runbook: docs/operate/alerts.md#concordoverloaded

  - interval: 1m
    input_series:
      - series: concord_config_rejected_total{job="concord-ok",instance="a"}
        values: 3x60
      - series: concord_config_rejected_total{job="concord-bad",instance="a"}
        values: 3x15 4x44
    alert_rule_test:
      - alertname: ConcordReleaseRejected
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: concord-bad}
            exp_annotations:
              summary: An instance has rejected a release.
              runbook: docs/operate/alerts.md#concordreleaserejected

  - interval: 1m
    input_series:
      - series: concord_registry_instances_held{job="concord-ok",instance="a"}
        values: 0x17 4x3 0x38
      - series: concord_registry_instances_held{job="concord-bad",instance="a"}
        values: 4x60
    alert_rule_test:
      - alertname: ConcordInstancesHeld
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: concord-bad}
            exp_annotations:
              summary: Many instances of a service have stopped responding.
              runbook: docs/operate/alerts.md#concordinstancesheld

  - interval: 1m
    input_series:
      - series: concord_engine_up{job="concord-ok",instance="a"}
        values: 1x60
      - series: concord_engine_up{job="concord-bad",instance="a"}
        values: 0x60
    alert_rule_test:
      - alertname: ConcordEngineDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: concord-bad}
            exp_annotations:
              summary: The engine's store is not usable.
              runbook: docs/operate/alerts.md#concordenginedown

  - interval: 1m
    input_series:
      - series: concord_mirrors_failing{job="concord-ok",instance="a"}
        values: 0x17 1x3 0x38
      - series: concord_mirrors_failing{job="concord-bad",instance="a"}
        values: 1x60
    alert_rule_test:
      - alertname: ConcordMirrorFailing
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: concord-bad}
            exp_annotations:
              summary: A mirror is failing.
              runbook: docs/operate/alerts.md#concordmirrorfailing

  - interval: 1m
    input_series:
      - series: concord_regions_failing{job="concord-ok",instance="a"}
        values: 0x17 1x3 0x38
      - series: concord_regions_failing{job="concord-bad",instance="a"}
        values: 1x60
    alert_rule_test:
      - alertname: ConcordRegionFailing
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: concord-bad}
            exp_annotations:
              summary: Another region does not answer.
              runbook: docs/operate/alerts.md#concordregionfailing

  - interval: 1m
    input_series:
      - series: concord_regions_failing{job="concord-ok",instance="a"}
        values: 1x60
      - series: concord_regions{job="concord-ok",instance="a"}
        values: 3x60
      - series: concord_regions_failing{job="concord-bad",instance="a"}
        values: 1x60
      - series: concord_regions{job="concord-bad",instance="a"}
        values: 2x60
    alert_rule_test:
      - alertname: ConcordRegionCutOff
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: concord-bad}
            exp_annotations:
              summary: This region reaches no majority of the regions.
              runbook: docs/operate/alerts.md#concordregioncutoff

  - interval: 1m
    input_series:
      - series: concord_region_releases_refused{job="concord-ok",instance="a"}
        values: 0x60
      - series: concord_region_releases_refused{job="concord-bad",instance="a"}
        values: 1x60
    alert_rule_test:
      - alertname: ConcordSharedReleaseRefused
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: concord-bad}
            exp_annotations:
              summary: This region cannot publish a release of all regions.
              runbook: docs/operate/alerts.md#concordsharedreleaserefused

  - interval: 1m
    input_series:
      - series: concord_backup_age_seconds{job="concord-ok",instance="a"}
        values: 3600+60x60
      - series: concord_backup_age_seconds{job="concord-ok",instance="b"}
        values: 9000+60x60
      - series: concord_backup_interval_seconds{job="concord-ok",instance="a"}
        values: 3600x60
      - series: concord_backup_age_seconds{job="concord-bad",instance="a"}
        values: 7000+60x60
      - series: concord_backup_age_seconds{job="concord-bad",instance="b"}
        values: 9000+60x60
      - series: concord_backup_interval_seconds{job="concord-bad",instance="a"}
        values: 3600x60
    alert_rule_test:
      - alertname: ConcordBackupTooOld
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: concord-bad}
            exp_annotations:
              summary: Two scheduled backups are missing.
              runbook: docs/operate/alerts.md#concordbackuptooold

  - interval: 1m
    input_series:
      - series: concord_backup_failures_total{job="concord-ok",instance="a"}
        values: 0x10 1x49
      - series: concord_backup_failures_total{job="concord-bad",instance="a"}
        values: 0+1x60
    alert_rule_test:
      - alertname: ConcordBackupFailing
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: concord-bad}
            exp_annotations:
              summary: Backups keep failing.
              runbook: docs/operate/alerts.md#concordbackupfailing

  # The sync's job has a fixed name, so namespaces tell the cases apart.
  - interval: 1m
    input_series:
      - series: concord_sync_leader{job="kubernetes-sync",namespace="ok",instance="a"}
        values: 1x20
      - series: up{job="kubernetes-sync",namespace="ok",instance="b"}
        values: 0x20
      - series: concord_sync_leader{job="kubernetes-sync",namespace="standby",instance="a"}
        values: 0x20
      - series: up{job="kubernetes-sync",namespace="down",instance="a"}
        values: 0x20
    alert_rule_test:
      - alertname: ConcordSyncDown
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: kubernetes-sync, namespace: standby}
            exp_annotations: &no-replica
              summary: No replica of the Kubernetes sync is active.
              runbook: docs/operate/alerts.md#concordsyncdown
          - exp_labels: {severity: critical, job: kubernetes-sync, namespace: down}
            exp_annotations: *no-replica

  - interval: 1m
    input_series:
      - series: concord_sync_workloads{job="kubernetes-sync",workload_namespace="ok",state="applied"}
        values: 3x20
      - series: concord_sync_disconnected_workloads{job="kubernetes-sync",workload_namespace="ok"}
        values: 0x10 3x9
      - series: concord_sync_workloads{job="kubernetes-sync",workload_namespace="shop",state="failing"}
        values: 1x20
      - series: concord_sync_workloads{job="kubernetes-sync",workload_namespace="books",state="failing"}
        values: 0x20
      - series: concord_sync_disconnected_workloads{job="kubernetes-sync",workload_namespace="books"}
        values: 1x20
    alert_rule_test:
      - alertname: ConcordSyncFailing
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: kubernetes-sync, workload_namespace: shop}
            exp_annotations:
              summary: Workloads in shop get no new settings.
              runbook: docs/operate/alerts.md#concordsyncfailing
          - exp_labels: {severity: warning, job: kubernetes-sync, workload_namespace: books}
            exp_annotations:
              summary: Workloads in books get no new settings.
              runbook: docs/operate/alerts.md#concordsyncfailing
