using Concord.Admission;
using Concord.Agent.Cache;
using Concord.Agent.Forwarding;
using Concord.Agent.Gossip;
using Concord.Checks;
using Concord.Client;
using Concord.Client.Connection;
using Concord.Protocol.V1;
using Grpc.Core;

namespace Concord.Agent.Checks;

/// <summary>
/// Runs the health checks of the instances that were registered through this agent, instead of the servers. The servers
/// send the list, which is kept for a start while they are unreachable. The servers leave these checks to the agent as
/// long as its gossip says that it runs them. So it runs none without a gossip group, or before it has the list.
/// </summary>
internal sealed class HostChecks : BackgroundService
{
    private const string Kind = "WatchChecks";

    /// <summary>How often in a row the agent signs in again after a refusal.</summary>
    private const int SignInsMax = 3;

    /// <summary>
    /// The pause after a refusal. It is long, because the cause stays: for example, a permission is missing.
    /// </summary>
    private static readonly TimeSpan RetryRefused = TimeSpan.FromSeconds(30);

    /// <summary>How long to wait for a list from the servers before the one on disk is used.</summary>
    private static readonly TimeSpan FreshWithin = TimeSpan.FromSeconds(2);

    /// <summary>How often changes are written to disk.</summary>
    private static readonly TimeSpan KeepInterval = TimeSpan.FromSeconds(1);

    /// <summary>A server that does not answer a report within this time counts as unreachable.</summary>
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(5);

    private readonly Upstream _upstream;
    private readonly AgentGossip _gossip;
    private readonly AnswerStore _store;
    private readonly TimeProvider _time;
    private readonly AgentLog _log;
    private readonly Registry.RegistryClient _servers;
    private readonly HealthProbes _ownHost,
        _elsewhere;
    private readonly HostChecker _checker;
    private readonly SemaphoreSlim _applying = new(1, 1);
    private bool _hasList,
        _isFresh;
    private volatile bool _isNews;
    private int _hidden,
        _dropped,
        _beyond;
    private string _refusal = "";

    public HostChecks(
        AdmissionControl admission,
        AgentOptions options,
        Upstream upstream,
        AgentGossip gossip,
        AnswerStore store,
        SeenRegistrations seen,
        TimeProvider time,
        AgentLog log
    )
    {
        _upstream = upstream;
        _gossip = gossip;
        _store = store;
        _time = time;
        _log = log;
        _servers = new(upstream.Invoker);
        _ownHost = new(
            admission,
            new(
                options.CheckPrivateTargets,
                options.CheckRedirectHosts,
                $"the agent {options.Name} checks there only if its --check-private-targets names the network",
                new OwnAddresses(time).Contains
            )
        );
        _elsewhere = new(
            admission,
            new(
                options.CheckPrivateTargets,
                options.CheckRedirectHosts,
                $"the agent {options.Name} checks there only what it has seen registered through it, "
                    + $"or if its --check-private-targets names the network"
            )
        );

        // Which addresses a check may use depends on who registered the instance.
        _checker = new(
            admission,
            (one, check, stop) =>
                (seen.Allows(one.Service, one.Id, one.Generation, check) ? _ownHost : _elsewhere).RunAsync(check, stop),
            SendAsync,
            time,
            log
        );
    }

    public override void Dispose()
    {
        _checker.Dispose();
        _ownHost.Dispose();
        _elsewhere.Dispose();
        _applying.Dispose();
        base.Dispose();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await _gossip.Joined.WaitAsync(stoppingToken);

            // None of them ends by itself. A fault in one ends the agent, so that it does not run with a part missing.
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken);
            Task[] parts = [FollowAsync(ending.Token), KeepAsync(ending.Token), _checker.ReportAsync(ending.Token)];
            await Task.WhenAny(parts);
            await ending.CancelAsync();
            await Task.WhenAll(parts);
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The agent is stopping.
        }
    }

    private async Task<ReportCheckResponse> SendAsync(ReportCheckRequest report, CancellationToken stop)
    {
        try
        {
            var answer = await _servers
                .ReportCheckAsync(report, new CallOptions(_upstream.Headers, DateTime.UtcNow + ReportTimeout, stop))
                .ResponseAsync;
            _upstream.Back();
            return answer;
        }
        catch (ConcordException error) when (Upstream.IsAway(error))
        {
            _upstream.Away(error.Message);
            throw;
        }
    }

    private async Task FollowAsync(CancellationToken stop)
    {
        await using var list = new CheckList(_upstream, _checker.Table.LongBytesMax);
        var signIns = 0;
        while (true)
        {
            var (news, lost) = await list.NextAsync(stop);
            if (news is not null)
            {
                signIns = 0;
                _upstream.Back();
                _checker.ServersAreBack();
                _dropped = news.Dropped + (news.Message.Full ? 0 : _dropped);
                await TakeAsync(news.Message, isFresh: true, stop);
            }
            else if (lost!.IsFinal || (lost.NeedsToken && ++signIns > SignInsMax))
            {
                await StandBackAsync(lost.Reason.Message, stop);
                await Task.Delay(RetryRefused, _time, stop);
            }
            else if (!lost.NeedsToken)
            {
                _upstream.Away(lost.Reason.Message);
            }
        }
    }

    private async Task TakeAsync(WatchChecksResponse message, bool isFresh, CancellationToken stop)
    {
        await _applying.WaitAsync(stop);
        try
        {
            if (!isFresh && _isFresh)
            {
                return;
            }

            _checker.Apply(message);
            (_hasList, _isFresh, _refusal) = (true, _isFresh || isFresh, "");
            _isNews |= message.Full || message.Set.Count + message.Removed.Count > 0;
            if (message.Full)
            {
                _log.Checking(_checker.Table.Count);
            }

            if (message.Hidden != _hidden && (_hidden = message.Hidden) > 0)
            {
                _log.ChecksHidden(_hidden);
            }

            var beyond = _checker.Table.Beyond + _dropped;
            if (beyond != _beyond && (_beyond = beyond) > 0)
            {
                _log.TooManyChecks(_checker.Table.Count + _beyond, _checker.Table.Count);
            }

            if (message.Full)
            {
                await _gossip.SayChecksAsync(true);
            }
        }
        finally
        {
            _applying.Release();
        }
    }

    /// <summary>The servers refuse the list, so they have to run the checks themselves.</summary>
    private async Task StandBackAsync(string problem, CancellationToken stop)
    {
        await _applying.WaitAsync(stop);
        try
        {
            _checker.Apply(new() { Full = true });
            (_hasList, _isFresh) = (false, true);
            if (_refusal != problem)
            {
                _refusal = problem;
                _log.ChecksRefused(problem);
            }

            await _gossip.SayChecksAsync(false);
        }
        finally
        {
            _applying.Release();
        }
    }

    /// <summary>Uses the list of an earlier run if the servers send none soon.</summary>
    private async Task OfferKnownAsync(CancellationToken stop)
    {
        await Task.Delay(FreshWithin, _time, stop);
        if (
            !_isFresh
            && await _store.RecallAsync(Kind, new WatchChecksRequest(), WatchChecksResponse.Parser, stop) is { } known
        )
        {
            await TakeAsync(known, isFresh: false, stop);
        }
    }

    private async Task KeepAsync(CancellationToken stop)
    {
        await OfferKnownAsync(stop);
        var era = _store.Era;
        while (true)
        {
            await Task.Delay(KeepInterval, _time, stop);

            // The answer store was emptied, but this list is still in use.
            if (_hasList && (_isNews || era != _store.Era))
            {
                (_isNews, era) = (false, _store.Era);
                _store.Remember(Kind, new WatchChecksRequest(), _checker.Table.Full());
            }
        }
    }
}

/// <summary>The instances that the servers leave to this agent: the whole list first, then changes.</summary>
internal sealed class CheckList(Upstream upstream, long longBytesMax)
    : ReconnectingStream<WatchChecksResponse>(upstream.Servers)
{
    /// <summary>While no server sends the list, the servers run the checks after ten seconds.</summary>
    protected override TimeSpan PauseMax => TimeSpan.FromSeconds(5);

    /// <summary>
    /// Returns the next list or change, joined if it comes in several messages. If the stream was lost, it returns the
    /// reason instead.
    /// </summary>
    public async Task<(JoinedChecks? News, LostStream? Lost)> NextAsync(CancellationToken stop)
    {
        var joined = new JoinedChecks(longBytesMax);
        while (true)
        {
            var (message, lost) = await ReadAsync(stop);
            if (message is null)
            {
                return (null, lost);
            }

            joined.Add(message);
            if (!message.More)
            {
                return (joined, null);
            }
        }
    }

    protected override OpenStream Open(StreamAttempt visit, CancellationTokenSource end, CancellationToken stop)
    {
        var call = new Registry.RegistryClient(Invoker.At(visit.At)).WatchChecks(
            new(),
            new CallOptions([.. FailoverInvoker.RequireLeader, .. upstream.Headers], cancellationToken: end.Token)
        );
        return new(call.ResponseStream, call, Task.CompletedTask);
    }
}
