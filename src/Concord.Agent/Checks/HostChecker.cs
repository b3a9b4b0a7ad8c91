using System.Threading.Channels;
using Concord.Admission;
using Concord.Checks;
using Concord.Client;
using Concord.Protocol;
using Concord.Protocol.V1;
using Entry = Concord.Agent.Checks.CheckTable.Entry;

namespace Concord.Agent.Checks;

/// <summary>
/// Checks the instances of this host and reports changes of their states to the servers. The checks continue while the
/// servers are unreachable. The newest report of each instance waits until they are back.
/// </summary>
/// <param name="look">Runs one check.</param>
/// <param name="send">Reports to the servers.</param>
internal sealed class HostChecker(
    AdmissionControl admission,
    Func<AssignedCheck, CheckSpec, CancellationToken, Task<ProbeResult>> look,
    Func<ReportCheckRequest, CancellationToken, Task<ReportCheckResponse>> send,
    TimeProvider time,
    AgentLog log
) : IDisposable
{
    /// <summary>
    /// How many reports are sent at once. All instances of a host may fail together, and the servers store each report.
    /// </summary>
    private const int ReportsMax = 16;

    /// <summary>
    /// The most reports of one service in a round. New reports wait for the end of the round, and one service can have
    /// thousands.
    /// </summary>
    internal const int ServiceReportsMax = 8 * ReportsMax;

    private static readonly TimeSpan RetryMin = TimeSpan.FromMilliseconds(250),
        RetryMax = TimeSpan.FromSeconds(10);

    private readonly CheckSchedule _pace = new(admission, time, log.CheckFault);
    private readonly Channel<bool> _news = Wish(),
        _back = Wish();
    private readonly Dictionary<Entry, CancellationTokenSource> _running = [];
    private readonly CancellationTokenSource _stopping = new();

    public CheckTable Table { get; } = new();

    public void Dispose()
    {
        _stopping.Cancel();
        foreach (var (_, stop) in _running)
        {
            stop.Dispose();
        }

        _stopping.Dispose();
    }

    /// <summary>Begins and ends checks as the servers say. Not to be called concurrently.</summary>
    public void Apply(WatchChecksResponse message)
    {
        var (begun, ended) = Table.Apply(message);
        foreach (var entry in ended)
        {
            if (_running.Remove(entry, out var stop))
            {
                stop.Cancel();
                stop.Dispose();
            }
        }

        foreach (var entry in begun)
        {
            var stop = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
            _running.Add(entry, stop);
            _ = _pace.RunAsync(
                entry.Assigned.Service,
                entry.Spec,
                cancel => look(entry.Assigned, entry.Spec, cancel),
                (found, _) => TakeAsync(entry, found),
                stop.Token
            );
        }
    }

    /// <summary>A server has answered, so waiting reports are sent at once.</summary>
    public void ServersAreBack() => _back.Writer.TryWrite(true);

    /// <summary>Sends the reports, until it is stopped.</summary>
    public async Task ReportAsync(CancellationToken stop)
    {
        while (true)
        {
            await _news.Reader.ReadAsync(stop);
            var wait = RetryMin;
            while (Table.Due(ServiceReportsMax) is { Count: > 0 } due)
            {
                _back.Reader.TryRead(out _);
                if (await SendAsync(due, stop))
                {
                    wait = RetryMin;
                    continue;
                }

                // A random pause, so that not all agents of a cluster report at once.
                using var pause = CancellationTokenSource.CreateLinkedTokenSource(stop);
                await Task.WhenAny(
                    _back.Reader.WaitToReadAsync(pause.Token).AsTask(),
                    Task.Delay(wait * (0.5 + (Random.Shared.NextDouble() / 2)), time, pause.Token)
                );
                await pause.CancelAsync();
                stop.ThrowIfCancellationRequested();
                wait = RetryDelay.Next(wait, RetryMax);
            }
        }
    }

    private Task TakeAsync(Entry entry, ProbeResult found)
    {
        if (Table.Take(entry, found))
        {
            _news.Writer.TryWrite(true);
        }

        return Task.CompletedTask;
    }

    /// <summary>False if the servers are unreachable.</summary>
    private async Task<bool> SendAsync(IReadOnlyList<CheckReport> due, CancellationToken stop)
    {
        using var away = CancellationTokenSource.CreateLinkedTokenSource(stop);
        try
        {
            await Parallel.ForEachAsync(
                due,
                new ParallelOptions { MaxDegreeOfParallelism = ReportsMax, CancellationToken = away.Token },
                async (report, cancel) =>
                {
                    try
                    {
                        var answer = await send(
                            new()
                            {
                                Service = report.Service,
                                Id = report.Id,
                                Generation = report.Generation,
                                State = (InstanceState)report.State,
                                Reason = report.Reason,
                            },
                            cancel
                        );
                        Table.Told(report, answer);
                        if (answer.Changed)
                        {
                            log.Checked(
                                report.Service,
                                report.Id,
                                report.State.ToString().ToLowerInvariant(),
                                report.Reason
                            );
                        }
                    }
                    catch (ConcordException error) when (error.IsTransient)
                    {
                        // The other reports would fail too.
                        await away.CancelAsync();
                    }
                    catch (ConcordException error)
                    {
                        // The instance was registered again, or a permission is missing. The next check makes another
                        // report if needed.
                        if (Table.Refused(report, error.Message))
                        {
                            log.ReportRefused(report.Service, report.Id, error.Message);
                        }
                    }
                }
            );
            return true;
        }
        catch (OperationCanceledException) when (away.IsCancellationRequested && !stop.IsCancellationRequested)
        {
            return false;
        }
    }

    private static Channel<bool> Wish() =>
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
}

/// <summary>A report about an instance.</summary>
internal sealed record CheckReport(string Service, string Id, long Generation, CheckState State, string Reason);

/// <summary>
/// The instances that are checked on this host, their states as the servers know them, and the pending reports. Each
/// instance has at most one pending report, the latest, so they do not pile up while the servers are unreachable.
/// Thread-safe.
/// </summary>
internal sealed class CheckTable
{
    /// <summary>
    /// The limit for one host. Each instance needs a timer and now and then a socket. No host runs that many processes.
    /// </summary>
    public const int InstancesMax = 10_000;

    /// <summary>
    /// A registration can name any agent, so one service can fill the table. It loses its checks above this number when
    /// a smaller service needs room. A usual service has fewer on one host, so no other one can end them.
    /// </summary>
    public const int KeptOfService = 100;

    /// <summary>A usual check is far shorter. Such checks are limited only by their number.</summary>
    private const int ShortBytes = 1 << 10;

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Service, string Id), Entry> _entries = [];
    private readonly Dictionary<string, SortedSet<string>> _idsOfService = [];

    /// <summary>The services with more than <see cref="KeptOfService"/> checks.</summary>
    private readonly HashSet<string> _large = [];
    private long _longBytes;
    private long _turns;

    /// <summary>The memory for long checks. An escaped URL can take 36 KB.</summary>
    public long LongBytesMax { get; init; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8;

    /// <summary>The number of instances that are not checked because there are too many.</summary>
    public int Beyond { get; private set; }

    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _entries.Count;
            }
        }
    }

    /// <summary>The memory of a long check, or 0 for a short one.</summary>
    public static long LongBytesOf(AssignedCheck one) =>
        one.Check?.CalculateSize() is > ShortBytes and int size ? (long)sizeof(char) * size : 0;

    /// <summary>Takes a whole list or changes.</summary>
    /// <returns>The instances whose checks begin, and those whose checks end.</returns>
    public (IReadOnlyList<Entry> Begun, IReadOnlyList<Entry> Ended) Apply(WatchChecksResponse message)
    {
        List<Entry> begun = [],
            ended = [];
        lock (_lock)
        {
            var set = message.Set.Select(static one => (one.Service, one.Id)).ToHashSet();
            var gone = message.Full
                ? [.. _entries.Keys]
                : message.Removed.Select(static one => (one.Service, one.Id)).ToList();
            foreach (var key in gone.Where(key => !set.Contains(key)))
            {
                Remove(key, ended);
            }

            Beyond = message.Full ? 0 : Beyond;
            foreach (var one in message.Set)
            {
                var key = (one.Service, one.Id);
                if (SpecOf(one.Check) is not { } spec)
                {
                    continue;
                }

                var known = _entries.GetValueOrDefault(key);
                if (known is not null && known.Assigned.Generation == one.Generation && known.Spec == spec)
                {
                    // Ignores a late message about an earlier state. A whole list counts in any case, because the store
                    // may have been restored.
                    if (message.Full || one.Revision >= known.Assigned.Revision)
                    {
                        // The running check keeps the earlier copy of its URL anyway.
                        known.Assigned = new(one) { Check = known.Assigned.Check };
                        known.Pending = known.Pending?.State == (CheckState)one.State ? null : known.Pending;
                    }

                    continue;
                }

                Remove(key, ended);
                if (_longBytes + LongBytesOf(one) > LongBytesMax || !MakeRoom(one.Service, ended))
                {
                    Beyond++;
                    continue;
                }

                begun.Add(Add(one, spec));
            }
        }

        // A check can lose its room within the message that has brought it.
        return ([.. begun.Except(ended)], [.. ended.Except(begun)]);
    }

    /// <summary>Takes the result of a check. True if there is something to report.</summary>
    public bool Take(Entry entry, ProbeResult found)
    {
        lock (_lock)
        {
            var known = (CheckState)entry.Assigned.State;
            var present = entry.Pending?.State ?? known;
            var next = entry.Count.Next(present == CheckState.Critical, found.State);
            if (next is not { } state || state == present || entry.Assigned.State == InstanceState.Draining)
            {
                return false;
            }

            entry.Turn = entry.Pending is null ? ++_turns : entry.Turn;

            // If the state has changed back before the change was reported, there is nothing to report.
            entry.Pending =
                state == known
                    ? null
                    : new(entry.Assigned.Service, entry.Assigned.Id, entry.Assigned.Generation, state, found.Reason);
            return entry.Pending is not null;
        }
    }

    /// <summary>The pending reports. Of each service, it returns those that have waited longest.</summary>
    public IReadOnlyList<CheckReport> Due(int ofServiceMax = int.MaxValue)
    {
        lock (_lock)
        {
            return
            [
                .. _entries
                    .Values.Where(static one => one.Pending is not null)
                    .GroupBy(static one => one.Assigned.Service)
                    .SelectMany(same => same.OrderBy(static one => one.Turn).Take(ofServiceMax))
                    .Select(static one => one.Pending!),
            ];
        }
    }

    /// <summary>The servers have accepted a report.</summary>
    public void Told(CheckReport report, ReportCheckResponse answer)
    {
        lock (_lock)
        {
            if (Find(report) is not { } entry)
            {
                return;
            }

            if (answer.Changed && answer.Revision >= entry.Assigned.Revision)
            {
                entry.Assigned = new(entry.Assigned)
                {
                    State = (InstanceState)report.State,
                    Revision = answer.Revision,
                };
            }

            entry.Pending = ReferenceEquals(entry.Pending, report) ? null : entry.Pending;
            entry.Refusal = "";
        }
    }

    /// <summary>The servers refuse a report. True if this reason is new for the instance.</summary>
    public bool Refused(CheckReport report, string problem)
    {
        lock (_lock)
        {
            if (Find(report) is not { } entry)
            {
                return false;
            }

            entry.Pending = ReferenceEquals(entry.Pending, report) ? null : entry.Pending;
            var isNew = entry.Refusal != problem;
            entry.Refusal = problem;
            return isNew;
        }
    }

    /// <summary>The whole list, in the form in which the servers send it.</summary>
    public WatchChecksResponse Full()
    {
        lock (_lock)
        {
            return new()
            {
                Full = true,
                Set =
                {
                    _entries
                        .Values.Select(static one => one.Assigned)
                        .OrderBy(static one => one.Service, StringComparer.Ordinal)
                        .ThenBy(static one => one.Id, StringComparer.Ordinal),
                },
            };
        }
    }

    /// <summary>Requires the lock.</summary>
    private Entry Add(AssignedCheck one, CheckSpec spec)
    {
        var ids = _idsOfService.GetValueOrDefault(one.Service) ?? new(StringComparer.Ordinal);
        _idsOfService[one.Service] = ids;
        ids.Add(one.Id);
        if (ids.Count > KeptOfService)
        {
            _large.Add(one.Service);
        }

        _longBytes += LongBytesOf(one);
        return _entries[(one.Service, one.Id)] = new(one, spec);
    }

    /// <summary>Requires the lock.</summary>
    private void Remove((string Service, string Id) key, List<Entry> ended)
    {
        if (!_entries.Remove(key, out var entry))
        {
            return;
        }

        ended.Add(entry);
        _longBytes -= LongBytesOf(entry.Assigned);
        var ids = _idsOfService[key.Service];
        ids.Remove(key.Id);
        if (ids.Count == KeptOfService)
        {
            _large.Remove(key.Service);
        }
        else if (ids.Count == 0)
        {
            _idsOfService.Remove(key.Service);
        }
    }

    /// <summary>Whether the service may have another check. Requires the lock.</summary>
    private bool MakeRoom(string service, List<Entry> ended)
    {
        if (_entries.Count >= InstancesMax && _large.MaxBy(CountOf) is { } most && CountOf(most) > CountOf(service) + 1)
        {
            Remove((most, _idsOfService[most].Max!), ended);
            Beyond++;
        }

        return _entries.Count < InstancesMax;
    }

    private int CountOf(string service) => _idsOfService.GetValueOrDefault(service)?.Count ?? 0;

    private Entry? Find(CheckReport report) =>
        _entries.TryGetValue((report.Service, report.Id), out var entry)
        && entry.Assigned.Generation == report.Generation
            ? entry
            : null;

    private static CheckSpec? SpecOf(ServiceCheck check)
    {
        var (kind, target, service) = check.KindCase switch
        {
            ServiceCheck.KindOneofCase.Http => (CheckKind.Http, check.Http.Url, ""),
            ServiceCheck.KindOneofCase.Tcp => (CheckKind.Tcp, check.Tcp.Address, ""),
            ServiceCheck.KindOneofCase.Grpc => (CheckKind.Grpc, check.Grpc.Url, check.Grpc.Service),
            _ => (default, "", ""),
        };
        return kind == default
            ? null
            : new(
                kind,
                target,
                service,
                check.IntervalMs,
                check.TimeoutMs,
                check.SuccessesBeforePassing,
                check.FailuresBeforeCritical
            );
    }

    /// <summary>One registration that is checked. Its fields are guarded by the lock of the table.</summary>
    internal sealed class Entry(AssignedCheck assigned, CheckSpec spec)
    {
        /// <summary>The instance as the servers know it.</summary>
        public AssignedCheck Assigned { get; set; } = assigned;

        public CheckSpec Spec => spec;

        public CheckThreshold Count { get; } = new(spec);

        /// <summary>The pending report; null: none.</summary>
        public CheckReport? Pending { get; set; }

        /// <summary>The place of the pending report in the order of waiting.</summary>
        public long Turn { get; set; }

        /// <summary>Why the servers refused the last report.</summary>
        public string Refusal { get; set; } = "";
    }
}
