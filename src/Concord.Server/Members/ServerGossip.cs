using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Concord.Gossip;
using Concord.Members;
using Concord.Members.Keys;
using Concord.Members.Wire;
using Concord.Registry.Expiry;
using Concord.Settings;
using Concord.Store;

namespace Concord.Server.Members;

/// <summary>
/// This server as a member of the gossip group. The members of a cluster find each other without a setting, because
/// each tells the others its gossip address when it connects to them. When the server stops, it says that it leaves.
/// </summary>
internal sealed class ServerGossip(
    GossipBinding binding,
    ServerOptions options,
    IStore store,
    ICluster cluster,
    TimeProvider time,
    ILogger<ServerGossip> logger
) : IHostedService, IAsyncDisposable
{
    /// <summary>
    /// The others learn within a few hundred milliseconds that this server leaves. The server does not wait longer for
    /// it.
    /// </summary>
    private static readonly TimeSpan GoodbyeMax = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _lock = new();
    private GossipMember? _member;
    private Task _joining = Task.CompletedTask;
    private HostView _hosts = HostView.Nothing;
    private (long Version, bool IsAlone) _seen = (-1, false);
    private int _isDisposed;

    /// <summary>Null until it is started.</summary>
    public GossipMember? Member => _member;

    public ulong ClusterId => store.Status.ClusterId;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        var file = options.GossipKeyFile.Length > 0 ? new KeyringFile(options.GossipKeyFile) : null;
        _member = GossipMember.Start(
            new()
            {
                Name = options.Name,
                Address = binding.Address,
                ClusterId = ClusterId,
                Metadata = Metadata([]),
                Keys = file?.Read(),
                KeyFile = file,
                Profile = options.GossipProfile,
            },
            binding.Port,
            logger
        );
        _joining = new SeedJoiner(_member, SeedsAsync, time).RunAsync(_stopping.Token);
        return Task.CompletedTask;
    }

    /// <summary>Tells the others the addresses for clients as soon as they are known.</summary>
    public async Task AnnounceAsync(IEnumerable<string> clientUrls)
    {
        try
        {
            await _member!.UpdateAsync(Metadata([.. clientUrls]));
        }
        catch (GossipBusyException)
        {
            // The server is already stopping.
        }
    }

    /// <summary>
    /// Which agents are dead and which are alive. If this server hears none of the other servers, it reports nobody as
    /// dead, because it is probably the one that is cut off.
    /// </summary>
    public HostView Hosts()
    {
        if (_member is not { } member)
        {
            return HostView.Nothing;
        }

        lock (_lock)
        {
            if (member.Ended.IsFaulted)
            {
                // The list no longer changes. A host that is dead in it would lose each instance after its return.
                return HostView.Nothing with
                {
                    Version = _hosts.Version + 1,
                    IsCutOff = true,
                    Checking = _hosts.Checking,
                    Users = _hosts.Users,
                };
            }

            // This comes before the list of members is read, so that a change in between is seen next time.
            var seen = (member.Version, store.IsAlone);
            if (seen == _seen)
            {
                return _hosts;
            }

            _seen = seen;
            HashSet<string> dead = [],
                alive = [],
                checking = [],
                lost = [];
            var runs = new Dictionary<string, long>();
            var users = new Dictionary<string, string>();
            var (others, heard) = (0, 0);
            foreach (var one in member.Members)
            {
                var told = MemberMetadata.Decode(one.Info.Metadata.Span);
                if (told.Role == MemberMetadata.Agent)
                {
                    if (told.Started > 0)
                    {
                        runs.Add(one.Info.Name, told.Started);
                    }

                    if (told.User is { } user)
                    {
                        // Several views are in use at once, and a name can take more memory than its member.
                        var known = _hosts.Users.GetValueOrDefault(one.Info.Name);
                        users.Add(one.Info.Name, known == user ? known : user);
                    }

                    // A suspected agent is not dead, so its checks stay with it.
                    _ =
                        told.Checks
                        && one.Status switch
                        {
                            MemberStatus.Alive or MemberStatus.Suspect => checking.Add(one.Info.Name),
                            MemberStatus.Dead => lost.Add(one.Info.Name),
                            _ => false,
                        };

                    _ = one.Status switch
                    {
                        MemberStatus.Dead => dead.Add(one.Info.Name),
                        MemberStatus.Alive => alive.Add(one.Info.Name),
                        _ => false,
                    };
                }
                else if (
                    told.Role == MemberMetadata.Server
                    && one.Info.Name != member.Name
                    && one.Status != MemberStatus.Left
                )
                {
                    others++;
                    heard += one.Status == MemberStatus.Alive ? 1 : 0;
                }
            }

            // After a disaster, a cluster may continue with one server. The others are remembered as dead for a day.
            var isCutOff = others > 0 && heard == 0 && !seen.IsAlone;
            if (isCutOff)
            {
                dead.Clear();
                checking.UnionWith(lost);
            }

            if (
                !dead.SetEquals(_hosts.Dead)
                || !alive.SetEquals(_hosts.Alive)
                || !checking.SetEquals(_hosts.Checking)
                || isCutOff != _hosts.IsCutOff
                || runs.Count != _hosts.Runs.Count
                || runs.Any(run => _hosts.Runs.GetValueOrDefault(run.Key) != run.Value)
                || users.Count != _hosts.Users.Count
                || users.Any(user => _hosts.Users.GetValueOrDefault(user.Key) != user.Value)
            )
            {
                _hosts = new(_hosts.Version + 1, dead, alive)
                {
                    Checking = checking,
                    Users = users,
                    Runs = runs,
                    IsCutOff = isCutOff,
                };
            }

            return _hosts;
        }
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync();
        if (_member is { } member)
        {
            using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            timeLimit.CancelAfter(GoodbyeMax);
            try
            {
                await member.LeaveAsync(timeLimit.Token);
            }
            catch (Exception e) when (e is OperationCanceledException or GossipBusyException)
            {
                // The others then declare this server dead. That does no harm when it comes back.
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        // The container disposes it twice, because it is registered as a service and as a hosted service.
        if (Interlocked.Exchange(ref _isDisposed, 1) == 1)
        {
            return;
        }

        await _stopping.CancelAsync();
        await _joining;
        if (_member is not null)
        {
            await _member.DisposeAsync();
        }

        _stopping.Dispose();
    }

    private MemberMetadata Metadata(IReadOnlyList<string> clientUrls) =>
        new(MemberMetadata.Server)
        {
            Id = store.Status.MemberId.ToString("x", CultureInfo.InvariantCulture),
            Urls = clientUrls.Count > 0 ? clientUrls : null,
            Zone = options.Zone.Length > 0 ? options.Zone : null,
            Version = ServerVersion.Product,
        };

    private async Task<IReadOnlyList<GossipAddress>> SeedsAsync(CancellationToken cancellation)
    {
        var found = new HashSet<GossipAddress>();
        foreach (var text in cluster.GossipAddresses)
        {
            if (
                IPEndPoint.TryParse(text, out var endPoint)
                && Addresses.From(endPoint.Address, endPoint.Port) is { } address
            )
            {
                found.Add(address);
            }
        }

        SocketException? problem = null;
        foreach (var seed in options.GossipJoin)
        {
            try
            {
                found.UnionWith(await seed.ResolveAsync(cancellation));
            }
            catch (SocketException error)
            {
                problem = error;
            }
        }

        found.Remove(binding.Address);
        return found.Count == 0 && problem is not null ? throw problem : [.. found];
    }
}
