using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Concord.Agent.Cache;
using Concord.Client;
using Concord.Gossip;
using Concord.Members;
using Concord.Members.Keys;
using Concord.Members.Wire;
using Concord.Protocol;
using V1 = Concord.Protocol.V1;

namespace Concord.Agent.Gossip;

/// <summary>
/// The agent as a member of the gossip group. It asks the servers for the group and their addresses, and remembers both
/// for a start while they are unreachable. If another cluster is found later, for example after a restore, it joins
/// that. It leaves the group when it stops, so that an orderly shutdown does not look like a dead host.
/// </summary>
internal sealed class AgentGossip(
    AgentOptions options,
    GossipPort port,
    ConcordClient client,
    TimeProvider time,
    AgentLog log,
    ILoggerFactory logging
) : BackgroundService, IAsyncDisposable
{
    private static readonly TimeSpan RetryMin = TimeSpan.FromMilliseconds(250),
        RetryMax = TimeSpan.FromSeconds(10);

    /// <summary>Leaving takes a few hundred milliseconds; a stop does not wait longer.</summary>
    private static readonly TimeSpan GoodbyeMax = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How often the servers are asked for their gossip addresses, while no server is reachable by gossip.
    /// </summary>
    private static readonly TimeSpan AskInterval = TimeSpan.FromSeconds(5);

    private readonly GroupFile _file = new(Path.Combine(options.DataDir, "group.json"), log);
    private readonly Lock _announcing = new();
    private GossipPort _port = port;
    private ulong _cluster;
    private CancellationTokenSource? _staying;
    private IReadOnlyList<GossipAddress> _seeds = [];
    private long _asked;
    private readonly TaskCompletionSource _joined = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private GossipMember? _member;
    private int _isDisposed;
    private volatile bool _checks;
    private volatile string? _user;

    /// <summary>Null until it knows the group.</summary>
    public GossipMember? Member => Volatile.Read(ref _member);

    /// <summary>Completes when the agent has joined a group; never if the servers do not gossip.</summary>
    public Task Joined => _joined.Task;

    /// <summary>
    /// Tells the servers whether the agent runs the checks of its instances. If not, the servers run them.
    /// </summary>
    public async Task SayChecksAsync(bool checks)
    {
        var user = checks ? await UserAsync() : null;
        if (_checks == checks && _user == user)
        {
            return;
        }

        (_user, _checks) = (user, checks);
        await AnnounceAsync();
    }

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        if (Member is { } member)
        {
            using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            timeLimit.CancelAfter(GoodbyeMax);
            try
            {
                await member.LeaveAsync(timeLimit.Token);
            }
            catch (Exception e) when (e is OperationCanceledException or GossipBusyException)
            {
                // Then the others see a dead host.
            }
        }

        await base.StopAsync(cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        // It is registered twice, as a service and as a hosted service, so it is disposed of twice.
        if (Interlocked.Exchange(ref _isDisposed, 1) == 1)
        {
            return;
        }

        if (Member is { } member)
        {
            await member.DisposeAsync();
        }

        _port.Dispose();
        Dispose();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            _cluster = await FindGroupAsync(stoppingToken);
            while (true)
            {
                var member = Join(_cluster);

                // The checks may have begun or ended while the member was starting.
                await AnnounceAsync();
                using (_staying = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken))
                {
                    await new SeedJoiner(member, SeedsAsync, time).RunAsync(_staying.Token);
                }

                if (stoppingToken.IsCancellationRequested || member.Ended.IsCompletedSuccessfully)
                {
                    return;
                }

                if (member.Ended.IsFaulted)
                {
                    // This host would count as dead without a new member. The pause slows down a fault that repeats.
                    await Task.Delay(RetryMin, time, stoppingToken);
                }
                else
                {
                    log.OtherGroup(_cluster);
                }

                await member.DisposeAsync();
                _port = await BindAgainAsync(_port.Bound, stoppingToken);
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The agent stops before it has found the group.
        }
    }

    private async Task AnnounceAsync()
    {
        Task update;

        // The lock keeps older metadata from being queued after newer metadata.
        lock (_announcing)
        {
            update = Member?.UpdateAsync(Metadata()) ?? Task.CompletedTask;
        }

        try
        {
            await update;
        }
        catch (GossipBusyException)
        {
            // The agent is stopping, or the next member will announce it.
        }
    }

    private GossipMember Join(ulong cluster)
    {
        var file = options.GossipKeyFile.Length > 0 ? new KeyringFile(options.GossipKeyFile) : null;
        var member = GossipMember.Start(
            new()
            {
                Name = options.Name,
                Address = _port.Reached(options.GossipAdvertise?.Address, options.GossipAdvertise?.Port ?? 0)!.Value,
                ClusterId = cluster,
                Metadata = Metadata(),
                Keys = file?.Read(),
                KeyFile = file,
                Profile = options.GossipProfile,
            },
            _port,
            logging.CreateLogger<AgentGossip>()
        );
        Volatile.Write(ref _member, member);
        _joined.TrySetResult();
        return member;
    }

    /// <summary>
    /// The former member has closed the port. The others know this port, so the agent waits until it is free again.
    /// </summary>
    private async Task<GossipPort> BindAgainAsync(IPEndPoint address, CancellationToken stop)
    {
        while (true)
        {
            try
            {
                return GossipPort.Bind(address);
            }
            catch (SocketException)
            {
                await Task.Delay(RetryMin, time, stop);
            }
        }
    }

    private static string Version => typeof(AgentGossip).Assembly.GetName().Version?.ToString(3) ?? "";

    private MemberMetadata Metadata() =>
        new(MemberMetadata.Agent)
        {
            Zone = options.Zone.Length > 0 ? options.Zone : null,
            Version = Version,
            Checks = _checks,
            User = _user,
        };

    private async Task<string?> UserAsync()
    {
        try
        {
            return await RightsWatch.UserNameAsync(client, options.Credentials, options.Tls, CancellationToken.None);
        }
        catch (Exception e)
            when (e is IOException or UnauthorizedAccessException or CryptographicException or ConcordException)
        {
            // The certificate is being replaced, or the servers are unreachable. The client reports both.
            return _user;
        }
    }

    private async Task<ulong> FindGroupAsync(CancellationToken stop)
    {
        var remembered = _file.Read();
        var wait = RetryMin;
        for (var isTold = false; ; wait = RetryDelay.Next(wait, RetryMax))
        {
            try
            {
                var group = await client.Gossip.ListGossipMembersAsync(new(), cancellationToken: stop);
                Note(group);
                return group.ClusterId;
            }
            catch (ConcordException error)
            {
                if (remembered is not null && error.IsTransient)
                {
                    _seeds = remembered.Addresses;
                    return remembered.ClusterId;
                }

                if (!isTold)
                {
                    log.NoGroup(error.Message);
                    isTold = true;
                }
            }

            await Task.Delay(wait, time, stop);
        }
    }

    /// <summary>
    /// The gossip addresses of the living servers. They are asked for again while no server is heard.
    /// </summary>
    private async Task<IReadOnlyList<GossipAddress>> SeedsAsync(CancellationToken stop)
    {
        var heard = _member!.Members.Any(static one =>
            one.Status == MemberStatus.Alive
            && MemberMetadata.Decode(one.Info.Metadata.Span).Role == MemberMetadata.Server
        );
        if (heard)
        {
            // One server is enough to learn about all others.
            return [];
        }

        if (time.GetElapsedTime(_asked) >= AskInterval)
        {
            _asked = time.GetTimestamp();
            try
            {
                var group = await client.Gossip.ListGossipMembersAsync(new(), cancellationToken: stop);
                Note(group);
                if (group.ClusterId != _cluster)
                {
                    // The members of the former cluster and this agent would ignore each other's packets.
                    _cluster = group.ClusterId;
                    await _staying!.CancelAsync();
                }
            }
            catch (ConcordException)
            {
                // The servers are unreachable, so the known addresses stay in use.
            }
        }

        return _seeds;
    }

    private void Note(V1.ListGossipMembersResponse group)
    {
        List<GossipAddress> servers = [];
        foreach (var member in group.Members)
        {
            if (
                member is { Role: MemberMetadata.Server, Status: V1.GossipStatus.Alive or V1.GossipStatus.Suspect }
                && IPEndPoint.TryParse(member.Address, out var endPoint)
                && Addresses.From(endPoint.Address, endPoint.Port) is { } address
            )
            {
                servers.Add(address);
            }
        }

        _seeds = servers;
        _file.Write(new(group.ClusterId, servers));
    }
}
