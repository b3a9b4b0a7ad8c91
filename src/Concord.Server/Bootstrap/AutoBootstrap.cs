using Concord.Node;
using Concord.Raft;
using Concord.Replica.Peers;
using Concord.Server.Administration;
using Concord.Server.CommandLine;
using Concord.Settings;
using Concord.Storage;

namespace Concord.Server.Bootstrap;

/// <summary>
/// <c>--initial-cluster-state auto</c>: follows <see cref="BootstrapRule"/> until an empty data directory belongs to a
/// cluster. The server then starts from it as usual.
/// </summary>
internal sealed partial class AutoBootstrap(ServerOptions options, PeerOptions peers, ILoggerFactory logging)
{
    private static readonly TimeSpan AskAgain = TimeSpan.FromMilliseconds(500);

    private readonly InitialMember[] _others = [.. options.InitialCluster.Where(one => one.Name != options.Name)];
    private readonly ILogger _logger = logging.CreateLogger<AutoBootstrap>();
    private readonly MemberId _self = new(peers.Identity.MemberId);

    private sealed record Reply(InitialMember From, Uri Url, ClusterInfo? Facts, string? Problem);

    /// <exception cref="FoundingException">The server must not start with these settings.</exception>
    public static async Task PrepareAsync(
        FileDisk disk,
        ServerOptions options,
        Func<MemberIdentity, PeerOptions> peers,
        ILoggerFactory logging,
        CancellationToken cancellation
    )
    {
        if (MemberFile.TryRead(disk) is not { } known)
        {
            var identity = new MemberIdentity(0, PendingMemberId.Of(disk), options.Name);
            await new AutoBootstrap(options, peers(identity), logging).RunAsync(disk, cancellation);
        }
        else if (options.ForceNewCluster)
        {
            await new AutoBootstrap(options, peers(known), logging).RequireLostQuorumAsync(cancellation);
        }

        PendingMemberId.Remove(disk);
    }

    /// <summary>A supervisor may start a member with the flag long after a recovery, or after a rollback.</summary>
    private async Task RequireLostQuorumAsync(CancellationToken cancellation)
    {
        var replies = await AskAllAsync(cancellation);
        if (!BootstrapRule.MayContinueAlone(Array.ConvertAll(replies, AnswerOf)))
        {
            throw new FoundingException(
                $"--force-new-cluster: the cluster may still have a quorum ({Summary(replies)}). "
                    + "Leave the flag out, or first start the lost majority with empty data directories."
            );
        }
    }

    private async Task RunAsync(FileDisk disk, CancellationToken cancellation)
    {
        using var port = options.HasPeerPort ? new EmptyPeer(peers, Describe(options.Name)).Listen(new(_logger)) : null;
        var (previous, reported) = (Array.Empty<BootstrapAnswer?>(), "");
        while (true)
        {
            var replies = await AskAllAsync(cancellation);
            var answers = Array.ConvertAll(replies, AnswerOf);
            var reason = Summary(replies);
            switch (BootstrapRule.Decide(options.InitialCluster[0].Name == options.Name, answers, previous))
            {
                case BootstrapStep.Found:
                    Found(disk, replies, cancellation);
                    return;
                case BootstrapStep.Start:
                    Start(disk, replies.First(one => AnswerOf(one) is { ListsAsker: true }).Facts!);
                    return;
                case BootstrapStep.Join:
                    reason = await OnThread(() => Join(replies, cancellation)) ?? $"no member has a leader ({reason})";
                    break;
            }

            if (reason != reported)
            {
                Waiting(_logger, reason);
            }

            (previous, reported) = (answers, reason);
            await Task.Delay(AskAgain, peers.Time, cancellation);
        }
    }

    /// <summary>
    /// An empty server confirms this. A stale DNS record may lead to another server, and a longer list may name one
    /// that has data.
    /// </summary>
    private string Describe(string name) => $"'{name}' of {FlagValue.Show(options.InitialCluster)}";

    private Task<Reply[]> AskAllAsync(CancellationToken cancellation) =>
        Task.WhenAll(_others.Select(other => OnThread(() => Ask(other, cancellation))));

    private Reply Ask(InitialMember other, CancellationToken cancellation)
    {
        var hello = ClusterInfo.Question(peers) with { Question = Describe(other.Name) };
        return other
            .PeerUrls.Select(url =>
            {
                var (facts, problem) = ClusterInfo.Ask(url, hello, peers, cancellation);
                return new Reply(other, url, facts, problem);
            })
            .MaxBy(static one => one.Facts is not null)!;
    }

    private BootstrapAnswer? AnswerOf(Reply reply) =>
        reply.Facts is { Membership: var members } facts
            ? new(facts.Member, facts.ClusterId, members.Voters.Contains(_self) || members.Learners.Contains(_self))
            : null;

    /// <summary>Returns the result for the log, or null if there is nobody to ask.</summary>
    private string? Join(Reply[] replies, CancellationToken cancellation)
    {
        var contact = replies
            .Where(static one => one.Facts is { Leader.IsNone: false })
            .MaxBy(static one => one.Facts!.Leader == one.Facts.Member);
        if (contact is null)
        {
            return null;
        }

        var hello = ClusterInfo.Question(peers) with { From = _self, PeerUrls = peers.AdvertiseUrls };
        var (_, problem) = ClusterInfo.Ask(contact.Url, hello, peers, cancellation);
        return $"asked {contact.From.Name} to add this server: {problem ?? "done"}";
    }

    private void Start(FileDisk disk, ClusterInfo cluster)
    {
        var identity = peers.Identity with
        {
            ClusterId = cluster.ClusterId,
            HasDefaultRetention = cluster.HasDefaultRetention,
        };
        ReplicaStorage.Open(disk, identity, new(), out _).Dispose();
        Joined(_logger, identity.ClusterId, identity.MemberId);
    }

    /// <summary>All are voters from the beginning, so no write is ever acknowledged by the founder alone.</summary>
    private void Found(FileDisk disk, Reply[] replies, CancellationToken cancellation)
    {
        var directory = MemberDirectory.Empty.With(_self, new(options.Name, peers.AdvertiseUrls, []));
        foreach (var (other, _, facts, _) in replies)
        {
            directory = directory.With(facts!.Member, new(other.Name, [.. other.PeerUrls.Select(UrlText.Of)], []));
        }

        var voters = Membership.Of(directory.Members.Select(static one => one.Key).ToList());
        var identity = peers.Identity with { ClusterId = PendingMemberId.Random() };
        var founding = new Founding(identity, voters with { Context = directory.Encode() }, Problem: null);
        FirstState.Write(disk, founding, options, logging, cancellation);
        Founded(_logger);
    }

    private static string Summary(Reply[] replies) =>
        string.Join("; ", replies.Select(static one => $"{one.From.Name}: {StateOf(one)}"));

    private static string? StateOf(Reply reply) =>
        reply.Facts switch
        {
            null => reply.Problem,
            { ClusterId: 0 } => "empty",
            var facts => $"member of cluster {facts.ClusterId:x}",
        };

    /// <summary>A question blocks for seconds if the host is off.</summary>
    private static Task<T> OnThread<T>(Func<T> ask) =>
        Task.Factory.StartNew(ask, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    [LoggerMessage(11000, LogLevel.Information, "The data directory is empty. Waiting for the cluster: {Reason}")]
    private static partial void Waiting(ILogger logger, string reason);

    [LoggerMessage(11001, LogLevel.Information, "Founded a cluster, because no server of --initial-cluster had data")]
    private static partial void Founded(ILogger logger);

    [LoggerMessage(11002, LogLevel.Information, "Joined cluster {Cluster:x} as the new member {Member:x}")]
    private static partial void Joined(ILogger logger, ulong cluster, ulong member);
}
