using Concord.Mvcc;
using Concord.Server.Registry.Expiry;
using Concord.Server.Registry.Planning;
using Concord.Server.Registry.Records;
using Concord.Store;

namespace Concord.Server.Registry.Checks;

/// <summary>
/// Tells all servers which agents run their checks, because this server sends them the list. Gossip says the same, but
/// does not reach all servers at all times: some may not gossip yet, or have another key than the agent. They would run
/// the checks too, perhaps from where the instance cannot be reached, and their results would alternate with the
/// agent's. There is one key for each agent and user whose host has something to check, all on one lease.
/// </summary>
internal sealed class AgentPresence(
    RegistryStore store,
    TimeProvider time,
    ILogger<AgentPresence> logger,
    HostWatch? hosts = null
) : BackgroundService
{
    /// <summary>How long the entries of a dead server stay, at most. Its agents find another server sooner.</summary>
    private const int TtlSeconds = 10;

    private static readonly TimeSpan RenewalInterval = TimeSpan.FromSeconds(TtlSeconds / 3.0);

    private readonly RegistryLog _log = new(logger);
    private readonly Lock _lock = new();
    private readonly Dictionary<Agent, int> _looking = [];
    private readonly SemaphoreSlim _news = new(0, 1);
    private readonly HashSet<Agent> _written = [];
    private LeaseId _lease;

    /// <param name="User">Empty for nobody in particular.</param>
    internal readonly record struct Agent(string Node, string User)
    {
        public ReadOnlyMemory<byte> Key => RegistryKeys.Agent(Node, User);
    }

    public override void Dispose()
    {
        _news.Dispose();
        base.Dispose();
    }

    /// <summary>
    /// Notes the stream of an agent. The agent counts as checking from the moment that this is reported until the
    /// result is disposed.
    /// </summary>
    public Stream Begin(string node, string user) => new(this, new(node, user));

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await WriteAsync(stoppingToken);
                using var tick = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken);
                await Task.WhenAny(_news.WaitAsync(tick.Token), Task.Delay(RenewalInterval, time, tick.Token));
                await tick.CancelAsync();
            }
            catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
            {
                break;
            }
            catch (StoreException e) when (e.Failure == StoreFailure.Stopped)
            {
                break;
            }
            catch (Exception e)
            {
                if (e is not StoreException)
                {
                    _log.ChecksFailed(e);
                }

                // It is unknown which keys were written, so the next round writes all of them again.
                _written.Clear();
                await Task.Delay(TimeSpan.FromSeconds(1), time, stoppingToken)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Updates the keys to match the streams.</summary>
    private async Task WriteAsync(CancellationToken cancellation)
    {
        // After a power failure, a host's stream stays open for a long time.
        var dead = hosts?.Look().Dead;
        HashSet<Agent> looking;
        lock (_lock)
        {
            looking = [.. _looking.Keys.Where(agent => dead?.Contains(agent.Node) != true)];
        }

        if (looking.Count == 0)
        {
            if (!_lease.IsNone)
            {
                // This deletes the keys, except those that another server has written since.
                await store.RevokeAsync(_lease, cancellation);
                _lease = LeaseId.None;
                _written.Clear();
            }

            return;
        }

        if (_lease.IsNone || await store.KeepAlive(_lease, cancellation) == 0)
        {
            _written.Clear();
            _lease = await store.GrantAsync(TtlSeconds, cancellation, isForKnown: true);
        }

        // An agent that moved to another server and back may have lost its key with the other server's stream.
        var view = store.View();
        foreach (var agent in looking)
        {
            var key = agent.Key;
            if (_written.Contains(agent) && view.Get(key.Span) is not null)
            {
                continue;
            }

            var plan = RegistryPlan.Of([], [new PutOperation(key, default) { Lease = _lease }], []);
            await store.TryWriteAsync(plan with { IsAboutKnown = true }, cancellation);
            _written.Add(agent);
        }

        foreach (var agent in _written.Where(agent => !looking.Contains(agent)).ToList())
        {
            // The key belongs to another server if the agent moved there.
            var key = agent.Key;
            if (store.View().Get(key.Span) is { } present && present.Lease == _lease)
            {
                var plan = RegistryPlan.Of(
                    [RegistryPlan.At(key, present.ModRevision)],
                    [new DeleteOperation(KeyRange.Single(key))],
                    []
                );
                await store.TryWriteAsync(plan, cancellation);
            }

            _written.Remove(agent);
        }
    }

    private void Count(Agent agent, int change)
    {
        lock (_lock)
        {
            var count = _looking.GetValueOrDefault(agent) + change;
            _looking[agent] = count;
            if (count == 0)
            {
                _looking.Remove(agent);
            }

            if (_news.CurrentCount == 0)
            {
                _news.Release();
            }
        }
    }

    /// <summary>The stream of one agent. Not to be used concurrently.</summary>
    internal sealed class Stream(AgentPresence agents, Agent agent) : IDisposable
    {
        private bool _looks;

        /// <param name="looks">There are instances to check on the host.</param>
        public void Looks(bool looks)
        {
            if (looks != _looks)
            {
                _looks = looks;
                agents.Count(agent, looks ? 1 : -1);
            }
        }

        public void Dispose() => Looks(false);
    }
}
