using Concord.Tests.Configs.Rest;

namespace Concord.Tests.Telemetry;

/// <summary>Dashboards and alert rules for etcd need metrics with the same names and types.</summary>
public sealed class MetricTypesTests(RestServer server) : IClassFixture<RestServer>
{
    [Theory]
    [InlineData("etcd_server_has_leader", "gauge")]
    [InlineData("etcd_server_is_leader", "gauge")]
    [InlineData("etcd_server_is_learner", "gauge")]
    [InlineData("etcd_server_leader_changes_seen_total", "counter")]
    [InlineData("etcd_server_proposals_committed_total", "gauge")]
    [InlineData("etcd_server_proposals_applied_total", "gauge")]
    [InlineData("etcd_server_proposals_pending", "gauge")]
    [InlineData("etcd_server_proposals_failed_total", "counter")]
    [InlineData("etcd_server_slow_apply_total", "counter")]
    [InlineData("etcd_server_slow_read_indexes_total", "counter")]
    [InlineData("etcd_server_read_indexes_failed_total", "counter")]
    [InlineData("etcd_server_heartbeat_send_failures_total", "counter")]
    [InlineData("etcd_server_quota_backend_bytes", "gauge")]
    [InlineData("etcd_server_health_success", "counter")]
    [InlineData("etcd_server_health_failures", "counter")]
    [InlineData("etcd_server_version", "gauge")]
    [InlineData("etcd_server_id", "gauge")]
    [InlineData("etcd_cluster_version", "gauge")]
    [InlineData("etcd_disk_wal_fsync_duration_seconds", "histogram")]
    [InlineData("etcd_disk_wal_write_duration_seconds", "histogram")]
    [InlineData("etcd_disk_wal_write_bytes_total", "gauge")]
    [InlineData("etcd_disk_backend_commit_duration_seconds", "histogram")]
    [InlineData("etcd_mvcc_db_total_size_in_bytes", "gauge")]
    [InlineData("etcd_mvcc_db_total_size_in_use_in_bytes", "gauge")]
    [InlineData("etcd_mvcc_put_total", "counter")]
    [InlineData("etcd_mvcc_delete_total", "counter")]
    [InlineData("etcd_mvcc_range_total", "counter")]
    [InlineData("etcd_mvcc_txn_total", "counter")]
    [InlineData("etcd_debugging_mvcc_keys_total", "gauge")]
    [InlineData("etcd_debugging_mvcc_watcher_total", "gauge")]
    [InlineData("etcd_debugging_mvcc_watch_stream_total", "gauge")]
    [InlineData("etcd_debugging_mvcc_slow_watcher_total", "gauge")]
    [InlineData("etcd_debugging_mvcc_pending_events_total", "gauge")]
    [InlineData("etcd_debugging_mvcc_events_total", "counter")]
    [InlineData("etcd_debugging_lease_granted_total", "counter")]
    [InlineData("etcd_debugging_server_lease_expired_total", "counter")]
    [InlineData("etcd_network_client_grpc_received_bytes_total", "counter")]
    [InlineData("etcd_network_client_grpc_sent_bytes_total", "counter")]
    [InlineData("grpc_server_started_total", "counter")]
    [InlineData("grpc_server_handled_total", "counter")]
    [InlineData("concord_registry_instances", "gauge")]
    [InlineData("concord_registry_instances_held", "gauge")]
    [InlineData("concord_registry_expired_total", "counter")]
    [InlineData("concord_registry_checks_total", "counter")]
    [InlineData("concord_registry_check_transitions_total", "counter")]
    [InlineData("process_cpu_seconds_total", "counter")]
    [InlineData("process_resident_memory_bytes", "gauge")]
    [InlineData("process_start_time_seconds", "gauge")]
    [InlineData("process_open_fds", "gauge")]
    [InlineData("process_max_fds", "gauge")]
    [InlineData("concord_config_connections", "gauge")]
    [InlineData("concord_config_subscriptions", "gauge")]
    [InlineData("concord_config_releases_total", "counter")]
    public async Task A_metric_has_its_name_and_type(string name, string type)
    {
        var metrics = await MetricsText.ReadAsync(server.Url, RestServer.Patience);
        Assert.Equal(type, metrics.Types.GetValueOrDefault(name));
    }
}
