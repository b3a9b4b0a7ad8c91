using System.Threading.Channels;
using Concord.Checks;
using Concord.Client;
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

    private static readonly TimeSpan RetryMin = TimeSpan.FromMilliseconds(250),
        RetryMax = TimeSpan.FromSeconds(10);

    private readonly CheckSchedule _pace = new(time, log.CheckFault);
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
            while (Table.Due() is { Count: > 0 } due)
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
                wait = TimeSpan.FromTicks(Math.Min(2 * wait.Ticks, RetryMax.Ticks));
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
