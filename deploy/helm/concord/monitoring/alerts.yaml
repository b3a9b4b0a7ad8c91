# Alerts for Concord's servers. One job scrapes each member of one cluster, and nothing else.
# If the job's name does not contain "concord", replace the selector. The Helm chart does so.
groups:
  - name: concord
    rules:
      - alert: ConcordNotScraped
        expr: absent(up{job=~".*concord.*"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus has no Concord target."
          runbook: docs/operate/alerts.md#concordnotscraped

      - alert: ConcordMemberDown
        expr: up{job=~".*concord.*"} == 0
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer."
          runbook: docs/operate/alerts.md#concordmemberdown

      - alert: ConcordMemberMissing
        expr: |-
          count by (namespace, job) (up{job=~".*concord.*"})
          < max by (namespace, job) (count by (namespace, job, instance) (etcd_network_known_peers{job=~".*concord.*"})) + 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The cluster has more members than Prometheus has targets."
          runbook: docs/operate/alerts.md#concordmembermissing

      - alert: ConcordClusterDown
        expr: max by (namespace, job) (up{job=~".*concord.*"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No member answers."
          runbook: docs/operate/alerts.md#concordclusterdown

      - alert: ConcordNoLeader
        expr: etcd_server_has_leader{job=~".*concord.*"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no leader."
          runbook: docs/operate/alerts.md#concordnoleader

      - alert: ConcordFrequentElections
        expr: max by (namespace, job) (increase(etcd_server_leader_changes_seen_total{job=~".*concord.*"}[15m])) > 5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The leader keeps changing."
          runbook: docs/operate/alerts.md#concordfrequentelections

      - alert: ConcordAlarm
        expr: max by (namespace, job, alarm) (concord_alarms{job=~".*concord.*"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The alarm {{ $labels.alarm }} is active."
          runbook: docs/operate/alerts.md#concordalarm

      - alert: ConcordQuotaNearlyFull
        expr: |-
          etcd_mvcc_db_total_size_in_bytes{job=~".*concord.*"}
          / (etcd_server_quota_backend_bytes{job=~".*concord.*"} > 0) > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses over 80 % of its quota."
          runbook: docs/operate/alerts.md#concordquotanearlyfull

      - alert: ConcordSlowDisk
        expr: |-
          histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*concord.*"}[5m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Flushes on {{ $labels.instance }} take over 500 ms."
          runbook: docs/operate/alerts.md#concordslowdisk

      - alert: ConcordOverloaded
        expr: |-
          sum by (namespace, job, instance) (
            rate(concord_work_refused_total{job=~".*concord.*"}[5m])
            or rate(concord_memory_budget_refused_total{job=~".*concord.*"}[5m])
            or rate(concord_connections_refused_total{job=~".*concord.*"}[5m])
          ) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps refusing requests."
          runbook: docs/operate/alerts.md#concordoverloaded

      - alert: ConcordReleaseRejected
        expr: sum by (namespace, job) (increase(concord_config_rejected_total{job=~".*concord.*"}[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "An instance has rejected a release."
          runbook: docs/operate/alerts.md#concordreleaserejected

      - alert: ConcordInstancesHeld
        expr: max by (namespace, job) (concord_registry_instances_held{job=~".*concord.*"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Many instances of a service have stopped responding."
          runbook: docs/operate/alerts.md#concordinstancesheld

      - alert: ConcordEngineDown
        expr: min by (namespace, job) (concord_engine_up{job=~".*concord.*"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The engine's store is not usable."
          runbook: docs/operate/alerts.md#concordenginedown

      - alert: ConcordMirrorFailing
        expr: max by (namespace, job) (concord_mirrors_failing{job=~".*concord.*"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A mirror is failing."
          runbook: docs/operate/alerts.md#concordmirrorfailing

      - alert: ConcordRegionFailing
        expr: max by (namespace, job) (concord_regions_failing{job=~".*concord.*"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Another region does not answer."
          runbook: docs/operate/alerts.md#concordregionfailing

      - alert: ConcordRegionCutOff
        expr: |-
          max by (namespace, job) (concord_regions_failing{job=~".*concord.*"} / (concord_regions{job=~".*concord.*"} > 0)) >= 0.5
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "This region reaches no majority of the regions."
          runbook: docs/operate/alerts.md#concordregioncutoff

      - alert: ConcordSharedReleaseRefused
        expr: max by (namespace, job) (concord_region_releases_refused{job=~".*concord.*"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "This region cannot publish a release of all regions."
          runbook: docs/operate/alerts.md#concordsharedreleaserefused

      - alert: ConcordBackupTooOld
        expr: |-
          min by (namespace, job) (concord_backup_age_seconds{job=~".*concord.*"})
          > 2 * max by (namespace, job) (concord_backup_interval_seconds{job=~".*concord.*"})
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "Two scheduled backups are missing."
          runbook: docs/operate/alerts.md#concordbackuptooold

      - alert: ConcordBackupFailing
        expr: sum by (namespace, job) (increase(concord_backup_failures_total{job=~".*concord.*"}[30m])) > 2
        labels: {severity: warning}
        annotations:
          summary: "Backups keep failing."
          runbook: docs/operate/alerts.md#concordbackupfailing

  # For 'concord sync kubernetes --listen-metrics'. Its replicas have a job of their own.
  - name: concord-sync
    rules:
      - alert: ConcordSyncDown
        expr: |-
          max by (namespace, job) (concord_sync_leader{job="kubernetes-sync"} or 0 * up{job="kubernetes-sync"}) == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "No replica of the Kubernetes sync is active."
          runbook: docs/operate/alerts.md#concordsyncdown

      - alert: ConcordSyncFailing
        expr: |-
          sum by (namespace, job, workload_namespace) (
            concord_sync_workloads{job="kubernetes-sync",state="failing"}
            or concord_sync_disconnected_workloads{job="kubernetes-sync"}
          ) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Workloads in {{ $labels.workload_namespace }} get no new settings."
          runbook: docs/operate/alerts.md#concordsyncfailing
