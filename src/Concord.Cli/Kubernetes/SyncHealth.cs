using System.Collections.Concurrent;
using System.Globalization;
using System.Text;

namespace Concord.Cli.Kubernetes;

/// <summary>The label <c>state</c> of the metric <c>concord_sync_workloads</c>.</summary>
internal enum WorkloadHealth
{
    /// <summary>Its pods have the settings that they should have.</summary>
    Applied,

    /// <summary>It waits for settings, or for its pods.</summary>
    Progressing,

    /// <summary>It has rejected the newest release.</summary>
    Rejected,

    /// <summary>Its annotations are wrong or refused, or its last step ended with an error.</summary>
    Failing,
}

/// <summary>What the probes and the metrics of one replica say. Thread-safe.</summary>
internal sealed class SyncHealth(TimeProvider time)
{
    /// <summary>Well above the timeouts of all calls in one step, so an outage does not look like a hang.</summary>
    public static readonly TimeSpan HangTime = TimeSpan.FromMinutes(5);

    /// <summary>No namespace can have this name.</summary>
    private const string LeaseLoop = "the lease";

    private readonly ConcurrentDictionary<string, long> _beats = new();
    private readonly ConcurrentDictionary<string, Entry> _workloads = new();
    private volatile string[] _served = [];
    private volatile bool _reachesLease;
    private long _failures;

    /// <summary>The replica leads, or could take over.</summary>
    public bool IsReady => _reachesLease;

    /// <summary>The name of a loop that has stopped, or null.</summary>
    public string? HungLoop => _beats.FirstOrDefault(beat => time.GetElapsedTime(beat.Value) > HangTime).Key;

    /// <summary>The loop of a namespace calls this in every round, also while it cannot see its workloads.</summary>
    public void Beat(string space) => _beats[space] = time.GetTimestamp();

    /// <summary>
    /// A workload calls this at the end of every step, also of a failed one. It counts as a <see cref="Beat"/>, because
    /// a round over many workloads is long while calls time out.
    /// </summary>
    /// <param name="isConnected">False if it has a subscription, and that is not connected to Concord.</param>
    public void Report(string space, string uid, WorkloadHealth state, bool isConnected)
    {
        _workloads[uid] = new(space, state, isConnected);
        Beat(space);
    }

    /// <summary>The loop of a namespace calls this when it drops a workload.</summary>
    public void Forget(string uid) => _workloads.TryRemove(uid, out _);

    /// <summary>A workload calls this when a call to Kubernetes or Concord has ended its step.</summary>
    public void CountFailure() => Interlocked.Increment(ref _failures);

    /// <summary>The election calls this after each attempt to read or renew the lease.</summary>
    public void ReportLease(bool isReached)
    {
        _reachesLease = isReached;
        Beat(LeaseLoop);
    }

    public void Lead(string[] spaces) => _served = spaces;

    /// <summary>Call it after the loops of the namespaces have ended.</summary>
    public void StandBy()
    {
        _served = [];
        _workloads.Clear();
        _beats.Clear();
        Beat(LeaseLoop);
    }

    /// <summary>Prometheus's text format. Namespaces are DNS labels, so they need no escaping.</summary>
    public string Metrics()
    {
        var (text, served) = (new StringBuilder(), _served);
        var workloads = _workloads.Values.ToLookup(static one => one.Space);
        var name = "";

        Family("leader", "gauge", "1 if this replica is the active one.");
        Sample(served.Length > 0 ? 1 : 0);
        Family("kubernetes_up", "gauge", "1 if the last call for the lease succeeded.");
        Sample(_reachesLease ? 1 : 0);
        Family("failures_total", "counter", "Steps of workloads that ended with an error.");
        Sample(Interlocked.Read(ref _failures));
        Family("workloads", "gauge", "Workloads by state.");
        foreach (var space in served)
        {
            foreach (var state in Enum.GetValues<WorkloadHealth>())
            {
                Sample(
                    workloads[space].Count(one => one.State == state),
                    $"{{workload_namespace=\"{space}\",state=\"{state.ToString().ToLowerInvariant()}\"}}"
                );
            }
        }

        Family("disconnected_workloads", "gauge", "Workloads without a connection to Concord.");
        foreach (var space in served)
        {
            Sample(workloads[space].Count(static one => !one.IsConnected), $"{{workload_namespace=\"{space}\"}}");
        }

        return text.ToString();

        void Family(string suffix, string type, string help)
        {
            name = $"concord_sync_{suffix}";
            text.Append(CultureInfo.InvariantCulture, $"# HELP {name} {help}\n# TYPE {name} {type}\n");
        }

        void Sample(long value, string labels = "") =>
            text.Append(CultureInfo.InvariantCulture, $"{name}{labels} {value}\n");
    }

    private sealed record Entry(string Space, WorkloadHealth State, bool IsConnected);
}
