using Concord.Node;
using Concord.Raft;
using Concord.Replica.Peers;
using Concord.Settings;
using Concord.Storage;

namespace Concord.Server.Administration;

/// <summary>
/// The cluster cannot be founded or joined with these settings. The message gives the reason and the remedy.
/// </summary>
internal sealed class FoundingException(string message) : Exception(message);

/// <summary>The identity of this member, and the configuration with which an empty data directory begins.</summary>
/// <param name="First">The founders, or the empty configuration of a member that joins.</param>
/// <param name="Problem">Why the server cannot start with an empty data directory, or null.</param>
internal sealed record Founding(MemberIdentity Identity, Membership First, string? Problem);

/// <summary>
/// Determines the identity of this member. After the first start, the data directory has it, and the founding flags
/// have no effect. With an empty directory, the member founds a cluster from the flags, or joins a running one.
/// </summary>
internal static class MemberFounding
{
    /// <summary>How long a new member waits until another one sends it the list of members.</summary>
    private static readonly TimeSpan JoinTimeLimit = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan AskAgain = TimeSpan.FromMilliseconds(250);

    /// <exception cref="StorageDamagedException">The identity exists but cannot be read.</exception>
    /// <exception cref="FoundingException">The cluster cannot be founded or joined with these settings.</exception>
    public static Founding Decide(
        IDisk disk,
        ServerOptions options,
        Func<MemberIdentity, PeerOptions> peers,
        CancellationToken cancellation
    )
    {
        var founded = Found(options);
        if (MemberFile.TryRead(disk) is { } known)
        {
            return Again(known with { Name = options.Name }, founded, options);
        }

        if (options.InitialClusterState == "existing")
        {
            return Join(options, peers(founded), cancellation);
        }

        if (options.InitialCluster.Count > 1)
        {
            CheckNeverStarted(founded, options, peers(founded), cancellation);
        }

        return new(founded with { HasDefaultRetention = true }, Founders(options), null);
    }

    public static bool IsRunning(
        ulong cluster,
        ServerOptions options,
        PeerOptions peers,
        CancellationToken cancellation
    ) => IsRunning(cluster, OthersOf(options), peers, cancellation);

    /// <summary>Whether a member of this cluster answers at one of the peer addresses.</summary>
    public static bool IsRunning(
        ulong cluster,
        IEnumerable<Uri> urls,
        PeerOptions peers,
        CancellationToken cancellation
    ) => AskAll(urls, peers, cancellation).Any(answer => answer.Facts?.ClusterId == cluster);

    internal static MemberIdentity Found(ServerOptions options)
    {
        var self = ClusterFounding.IdOf(Texts(options.InitialAdvertisePeerUrls), options.InitialClusterToken);
        return new(FoundingOf(options).ClusterId, self.Value, options.Name);
    }

    /// <summary>
    /// All founders compute the same configuration with the same addresses. So their first entry is the same, whichever
    /// of them becomes leader.
    /// </summary>
    internal static Membership Founders(ServerOptions options) => FoundingOf(options).Membership;

    private static ClusterFounding FoundingOf(ServerOptions options) =>
        new(
            options.InitialCluster.Count == 0
                ? [new(options.Name, Texts(options.InitialAdvertisePeerUrls))]
                : [.. options.InitialCluster.Select(member => new Founder(member.Name, Texts(member.PeerUrls)))],
            options.InitialClusterToken
        );

    private static Founding Again(MemberIdentity known, MemberIdentity founded, ServerOptions options)
    {
        if (options.InitialClusterState == "existing" || options.BootstrapsAutomatically)
        {
            return new(known, Membership.Empty, null);
        }

        var isSame = known.ClusterId == founded.ClusterId && known.MemberId == founded.MemberId;
        return new(
            known,
            Founders(options),
            isSame
                ? null
                : $"The data directory was set up for member {known.MemberId:x} of "
                    + $"cluster {known.ClusterId:x} and holds no entry yet, but the flags "
                    + $"describe member {founded.MemberId:x} of cluster {founded.ClusterId:x}. "
                    + $"Start with the --initial-cluster, --initial-advertise-peer-urls and "
                    + "--initial-cluster-token of the first start, "
                    + "or with --initial-cluster-state existing if it joined; or empty the directory."
        );
    }

    /// <summary>
    /// A founder that has lost its data would break promises that it has forgotten. The other members know that it has
    /// run before.
    /// </summary>
    private static void CheckNeverStarted(
        MemberIdentity self,
        ServerOptions options,
        PeerOptions peers,
        CancellationToken cancellation
    )
    {
        foreach (var url in OthersOf(options))
        {
            var (facts, _) = ClusterInfo.Ask(url, peers, cancellation);
            if (facts is not null && WhyNotAgain(self, facts, options.Backups.RestoreFrom.Length > 0) is { } reason)
            {
                throw new FoundingException($"{UrlText.Of(url)} says that member '{options.Name}' {reason}");
            }
        }
    }

    /// <summary>
    /// Why a founder must not found the cluster a second time. Null if the member that was asked knows no reason. If
    /// two of three founders were removed and lost their data, they would still have a majority of the first
    /// configuration.
    /// </summary>
    internal static string? WhyNotAgain(MemberIdentity self, ClusterInfo facts, bool restores = false)
    {
        // The id of a restored cluster does not follow from the flags. The ids of its founders do.
        var (id, directory) = (new MemberId(self.MemberId), MemberDirectory.Of(facts.Membership));
        return directory.Removed.Contains(id)
                ? "was removed from the cluster. "
                    + "Add it as a new member, and start it with --initial-cluster-state existing"
            : directory[id].HasStarted
                ? "has run before, but its data directory is empty. Put the data back; if it is lost, "
                    + "remove the member, add it as a new one, and start it with --initial-cluster-state existing"
            : facts.ClusterId != self.ClusterId && facts.Membership.Voters.Contains(id) && !restores
                ? "belongs to a cluster that was restored, or founded with another --initial-cluster. "
                    + "Start it like the other members, or with --initial-cluster-state existing"
            : null;
    }

    private static Founding Join(ServerOptions options, PeerOptions peers, CancellationToken cancellation)
    {
        var problems = new SortedDictionary<string, string>(StringComparer.Ordinal);
        for (var timeLimit = JoinTimeLimit; timeLimit > TimeSpan.Zero; timeLimit -= AskAgain)
        {
            var answers = AskAll(OthersOf(options), peers, cancellation);
            var known = answers
                .Select(static answer => answer.Facts)
                .OfType<ClusterInfo>()
                .Where(static facts => facts.Membership.Voters.Count > 0)
                .ToArray();
            if (Join(options, known, out var reason) is { } founding)
            {
                return founding;
            }

            foreach (var (url, facts, problem) in answers)
            {
                problems[UrlText.Of(url)] = problem
                    ?? (facts!.Membership.Voters.Count > 0 ? reason! : "it has not joined the cluster yet");
            }

            if (cancellation.WaitHandle.WaitOne(AskAgain))
            {
                cancellation.ThrowIfCancellationRequested();
            }
        }

        throw new FoundingException(
            "cannot join: " + string.Join("; ", problems.Select(pair => $"{pair.Key}: {pair.Value}"))
        );
    }

    /// <summary>Asks all members at the same time, because a host that is off does not answer for seconds.</summary>
    private static (Uri Url, ClusterInfo? Facts, string? Problem)[] AskAll(
        IEnumerable<Uri> others,
        PeerOptions peers,
        CancellationToken cancellation
    )
    {
        var questions = others.Select(url =>
            Task.Factory.StartNew(
                () =>
                {
                    var (facts, problem) = ClusterInfo.Ask(url, peers, cancellation);
                    return (url, facts, problem);
                },
                CancellationToken.None,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            )
        );
        return Task.WhenAll(questions).GetAwaiter().GetResult();
    }

    /// <summary>
    /// Finds out who this member is. A member of the cluster may not have applied everything yet: it may list an
    /// earlier member with this address, or may not know that this one has run. So the list of members comes from the
    /// one that has applied most, and any of them can report that this one has run.
    /// </summary>
    /// <returns>Null if this member cannot join. <paramref name="problem"/> has the reason.</returns>
    public static Founding? Join(ServerOptions options, IReadOnlyList<ClusterInfo> known, out string? problem)
    {
        var urls = Texts(options.InitialAdvertisePeerUrls).Order(StringComparer.Ordinal).ToArray();
        problem =
            $"the cluster has no member with the peer addresses {string.Join(',', urls)}; "
            + $"add it first (member add), or set --initial-advertise-peer-urls to the addresses that were added";
        foreach (var cluster in known.GroupBy(static facts => facts.ClusterId))
        {
            var directory = MemberDirectory.Of(cluster.MaxBy(static facts => facts.Applied)!.Membership);

            // The directory lists a removed member until the next change, and its successor may have its address.
            var self = directory
                .Without(directory.Removed)
                .Members.FirstOrDefault(member =>
                    member.Value.PeerUrls.Order(StringComparer.Ordinal).SequenceEqual(urls)
                )
                .Key;
            if (self.IsNone)
            {
                continue;
            }

            if (cluster.Any(facts => MemberDirectory.Of(facts.Membership)[self].HasStarted))
            {
                problem =
                    $"the member with the peer addresses {string.Join(',', urls)} has run before, but its data "
                    + $"directory is empty; put the data back, or remove the member and add it as a new one";
                return null;
            }

            problem = null;
            var identity = new MemberIdentity(cluster.Key, self.Value, options.Name)
            {
                HasDefaultRetention = cluster.All(static facts => facts.HasDefaultRetention),
            };
            return new(identity, Membership.Empty, null);
        }

        return null;
    }

    private static IEnumerable<Uri> OthersOf(ServerOptions options) =>
        options.InitialCluster.Where(member => member.Name != options.Name).SelectMany(member => member.PeerUrls);

    private static string[] Texts(IReadOnlyList<Uri> urls) => [.. urls.Select(UrlText.Of)];
}
