using System.Globalization;
using System.Security.Cryptography;
using Concord.Mvcc;
using Concord.Node;
using Concord.Raft;
using Concord.Replica;
using Concord.Settings;
using Concord.Store;

namespace Concord.Operations;

/// <summary>A member to add.</summary>
/// <param name="IsLearner">The member stays without a vote. Others get one as soon as they have caught up.</param>
/// <param name="Replaces">The voter that is removed when this member gets its vote; 0 for none.</param>
public sealed record MemberAddition(IReadOnlyList<string> PeerUrls, bool IsLearner = false, ulong Replaces = 0)
{
    /// <summary>The id that a joining server has chosen; null for a new random one.</summary>
    public ulong? Id { get; init; }
}

/// <summary>Changes the members when an operator asks for it. Every member accepts these calls.</summary>
public sealed class MemberEditor(LocalReplica replica, ServerOptions options, RescueAudit auditLog)
{
    /// <summary>
    /// After each check of its quorum, the leader starts to count again which members it hears. It knows this again
    /// within a few heartbeats.
    /// </summary>
    private const int HeartbeatsUntilHeard = 5;

    /// <summary>The members that the majority had agreed on before this call.</summary>
    public async Task<IReadOnlyList<ClusterMember>> ListAsync(CancellationToken cancellation)
    {
        // The list is that of this member. A linearizable read proves that this member is up to date.
        await replica.ReadAsync(cancellation).ConfigureAwait(false);
        return replica.Members;
    }

    /// <summary>Adds and removes members in one step. Returns the ids of the new ones, in their order.</summary>
    /// <exception cref="MembershipException">The request contradicts itself or is not valid.</exception>
    /// <exception cref="StoreException">The change is not possible now, or its result is unknown.</exception>
    public async Task<IReadOnlyList<ulong>> ReconfigureAsync(
        IReadOnlyList<MemberAddition> add,
        IReadOnlyList<ulong> remove,
        RequestContext? request,
        CancellationToken cancellation
    )
    {
        if (add.Count == 0 && remove.Count == 0)
        {
            throw new MembershipException(
                MembershipProblem.BadChange,
                "There is nothing to change: name members to add or to remove."
            );
        }

        // The leader checks the exact limit last. Its other checks would take minutes for thousands of members.
        if (add.Count > MembershipCodec.MaxMembers)
        {
            throw new MembershipException(
                MembershipProblem.BadChange,
                $"The change adds {add.Count} members; a cluster may have at most {RaftOptions.UsualMembersMax}."
            );
        }

        var members = await ListAsync(cancellation).ConfigureAwait(false);
        CheckLeaving(members, [.. remove, .. add.Where(one => one.Replaces != 0).Select(one => one.Replaces)]);

        // Two members cannot share an address, so one that is replaced at its own address leaves at once.
        var displaced = add.Where(one =>
                one.Replaces != 0 && Find(members, one.Replaces).PeerUrls.Intersect(one.PeerUrls.Select(Checked)).Any()
            )
            .ToArray();
        remove = [.. remove, .. displaced.Select(static one => one.Replaces)];
        add = [.. add.Select(one => displaced.Contains(one) ? one with { Replaces = 0 } : one)];
        CheckLearners(members.Where(member => !remove.Contains(member.Id)), add);
        var changes = remove.Select(id => new MemberChange(MemberChangeKind.Remove, new(id))).ToList();
        var info = new Dictionary<MemberId, MemberInfo>();
        var taken = members
            .Where(member => !remove.Contains(member.Id))
            .SelectMany(member => member.PeerUrls)
            .ToHashSet();
        foreach (var one in add)
        {
            var urls = Checked(one.PeerUrls, taken);
            var id = one.Id is { } chosen ? new(chosen) : NewId(urls);

            // Each member begins as a learner. A voter that has not caught up, or was never started, would raise the
            // majority without being part of it.
            changes.Add(new(MemberChangeKind.AddLearner, id));
            info.Add(id, new("", urls, [], BecomesVoter: !one.IsLearner, new(one.Replaces)));
        }

        var audit = Describe([.. info.Values], [.. remove.Select(id => Find(members, id))]);
        await ChangeAsync(audit.By(request), changes, info, [], cancellation).ConfigureAwait(false);
        return [.. info.Keys.Select(id => id.Value)];
    }

    /// <summary>Gives a learner its vote. The member that it replaces is removed in the same step.</summary>
    public async Task PromoteAsync(ulong id, RequestContext request, CancellationToken cancellation)
    {
        var member = Find(await ListAsync(cancellation).ConfigureAwait(false), id);
        if (!member.IsLearner)
        {
            throw new MembershipException(MembershipProblem.NotALearner, $"Member {Hex(id)} has a vote already.");
        }

        var changes = new List<MemberChange> { new(MemberChangeKind.AddVoter, new(id)) };
        if (member.Replaces != 0)
        {
            changes.Add(new(MemberChangeKind.Remove, new(member.Replaces)));
        }

        // The member announces its name and its client URLs at the moment when it has caught up. The list may not have
        // them yet.
        var known = InfoOf(member);
        await ChangeAsync(
                new AuditEvent("member.promote", NameOf(member)).By(request),
                changes,
                new() { [new(id)] = known with { BecomesVoter = false, Replaces = MemberId.None } },
                new() { [new(id)] = known },
                cancellation
            )
            .ConfigureAwait(false);
    }

    /// <summary>Changes the peer addresses of a member.</summary>
    public async Task UpdateAsync(
        ulong id,
        IReadOnlyList<string> peerUrls,
        RequestContext request,
        CancellationToken cancellation
    )
    {
        var members = await ListAsync(cancellation).ConfigureAwait(false);
        var member = Find(members, id);
        var urls = Checked(
            peerUrls,
            members.Where(other => other.Id != id).SelectMany(other => other.PeerUrls).ToHashSet()
        );
        var known = InfoOf(member);
        await ChangeAsync(
                new AuditEvent("member.update", NameOf(member)) { Detail = string.Join(", ", urls) }.By(request),
                [],
                new() { [new(id)] = known with { PeerUrls = urls } },
                new() { [new(id)] = known },
                cancellation
            )
            .ConfigureAwait(false);
    }

    public static MemberId NewId(IReadOnlyList<string> peerUrls) =>
        ClusterFounding.IdOf(peerUrls, RandomNumberGenerator.GetBytes(sizeof(ulong)));

    private static MemberInfo InfoOf(ClusterMember member) =>
        new(member.Name, member.PeerUrls, member.ClientUrls, member.BecomesVoter, new(member.Replaces));

    private static string NameOf(ClusterMember member) => $"{member.Name} {Hex(member.Id)}".TrimStart();

    private static AuditEvent Describe(MemberInfo[] added, ClusterMember[] removed)
    {
        var replaced = added
            .Where(static one => one.Replaces != MemberId.None)
            .Select(static one => Hex(one.Replaces.Value));
        var leaving = string.Join(", ", removed.Select(NameOf).Concat(replaced));
        return added.Length == 0
            ? new("member.remove", leaving)
            : new("member.add", string.Join(", ", added.SelectMany(static one => one.PeerUrls)))
            {
                Detail = leaving.Length > 0 ? $"instead of {leaving}" : "",
            };
    }

    /// <summary>
    /// A change of members is no command, so it cannot carry its audit entry. The entry commits first: then no change
    /// lacks one, not even the removal of this member.
    /// </summary>
    private async Task ChangeAsync(
        AuditEvent audit,
        List<MemberChange> changes,
        Dictionary<MemberId, MemberInfo> info,
        Dictionary<MemberId, MemberInfo> known,
        CancellationToken cancellation
    )
    {
        await auditLog.RecordChangeAsync(audit, cancellation).ConfigureAwait(false);
        try
        {
            await ChangeAsync(changes, info, known, cancellation).ConfigureAwait(false);
        }
        catch (StoreException error) when (IsAboutHeard(error.Failure) || error.Failure == StoreFailure.InvalidChange)
        {
            var refusal = audit with { Action = "member.refuse", Detail = error.Message };
            await auditLog.RecordChangeAsync(refusal, cancellation).ConfigureAwait(false);
            throw;
        }
    }

    /// <param name="known">What the list of members showed for the members in <paramref name="info"/>.</param>
    private async Task ChangeAsync(
        List<MemberChange> changes,
        Dictionary<MemberId, MemberInfo> info,
        Dictionary<MemberId, MemberInfo> known,
        CancellationToken cancellation
    )
    {
        var leaves = changes.Contains(new(MemberChangeKind.Remove, new(replica.Status.MemberId)));
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                if (leaves)
                {
                    await LeaveAsync(changes, info, cancellation).ConfigureAwait(false);
                    return;
                }

                await replica.ChangeMembershipAsync(changes, info, known, cancellation).ConfigureAwait(false);
                await FollowAsync(cancellation).ConfigureAwait(false);
                return;
            }
            catch (StoreException error) when (IsAboutHeard(error.Failure) && attempt < HeartbeatsUntilHeard)
            {
                await Task.Delay(options.HeartbeatInterval, replica.Time, cancellation).ConfigureAwait(false);
            }
            catch (StoreException error) when (error.IsOutcomeUnknown && !leaves)
            {
                // A leader that removes itself has often stopped before its answer arrives. The list of members shows
                // whether the change was made.
                try
                {
                    if (await HasHappenedAsync(changes, info, cancellation).ConfigureAwait(false))
                    {
                        return;
                    }
                }
                catch (StoreException)
                {
                    // The client gets the first error. This one could wrongly say that the change was not made.
                }

                throw;
            }
        }
    }

    /// <summary>
    /// The leader has committed a change, but this member may not have applied it yet. The next list must contain it.
    /// </summary>
    private async Task FollowAsync(CancellationToken cancellation)
    {
        try
        {
            await replica.ReadAsync(cancellation).ConfigureAwait(false);
        }
        catch (StoreException)
        {
            // The change was made. "Too many requests" would mean that it was not, and clients would repeat it.
        }
    }

    /// <summary>
    /// Makes a change that removes this member. The answer of the leader cannot reach it, because it is no longer a
    /// member.
    /// </summary>
    private async Task LeaveAsync(
        List<MemberChange> changes,
        Dictionary<MemberId, MemberInfo> info,
        CancellationToken cancellation
    )
    {
        var (known, others) = (
            replica.Status.AppliedIndex,
            replica.Members.Where(member => member.Id != replica.Status.MemberId).ToArray()
        );
        using var answered = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var seen = SeenFromOutsideAsync();
        try
        {
            await (
                await Task.WhenAny(replica.ChangeMembershipAsync(changes, info, cancellation), seen)
                    .ConfigureAwait(false)
            ).ConfigureAwait(false);
        }
        catch (StoreException error) when (error.IsOutcomeUnknown)
        {
            // The others may have closed the connection because of the change, or for another reason.
            var timeLimit = Task.Delay(2 * options.ElectionTimeout, replica.Time, cancellation);
            if (await Task.WhenAny(seen, timeLimit).ConfigureAwait(false) == timeLimit)
            {
                throw;
            }

            await seen.ConfigureAwait(false);
        }
        finally
        {
            await answered.CancelAsync().ConfigureAwait(false);
        }

        async Task SeenFromOutsideAsync()
        {
            do
            {
                await Task.Delay(options.HeartbeatInterval, replica.Time, answered.Token).ConfigureAwait(false);
            } while (!await replica.HasLeftAsync(others, known, answered.Token).ConfigureAwait(false));
        }
    }

    /// <summary>
    /// Whether a change was made. A linearizable read decides this for the entries of earlier leaders. A joint
    /// configuration ends by itself within a few heartbeats.
    /// </summary>
    private async Task<bool> HasHappenedAsync(
        List<MemberChange> changes,
        Dictionary<MemberId, MemberInfo> info,
        CancellationToken cancellation
    )
    {
        for (var attempt = 1; ; attempt++)
        {
            var members = (await ListAsync(cancellation).ConfigureAwait(false)).ToDictionary(member => new MemberId(
                member.Id
            ));
            var holds =
                changes.All(change =>
                    members.TryGetValue(change.Member, out var member)
                        ? change.Kind == MemberChangeKind.AddLearner
                            || (change.Kind == MemberChangeKind.AddVoter && !member.IsLearner)
                        : change.Kind == MemberChangeKind.Remove
                )
                && info.All(pair =>
                    members.TryGetValue(pair.Key, out var member) && member.PeerUrls.SequenceEqual(pair.Value.PeerUrls)
                );
            if (holds || attempt == HeartbeatsUntilHeard)
            {
                return holds;
            }

            await Task.Delay(options.HeartbeatInterval, replica.Time, cancellation).ConfigureAwait(false);
        }
    }

    private static bool IsAboutHeard(StoreFailure failure) =>
        failure is StoreFailure.Unhealthy or StoreFailure.NotEnoughStarted or StoreFailure.LearnerNotReady;

    /// <summary>
    /// Counts the learners that stay learners. The other learners soon get a vote. If two are added at the same moment,
    /// both may pass the check. That does no harm: the limit only protects the leader from sending data to many
    /// learners.
    /// </summary>
    private void CheckLearners(IEnumerable<ClusterMember> staying, IReadOnlyList<MemberAddition> add)
    {
        var added = add.Count(one => one.IsLearner);
        var present = staying.Count(member => member is { IsLearner: true, BecomesVoter: false });
        if (added > 0 && present + added > options.MaxLearners)
        {
            throw new MembershipException(
                MembershipProblem.TooManyLearners,
                $"With this change {present + added} members would be learners; "
                    + $"--max-learners allows {options.MaxLearners}."
            );
        }
    }

    private static void CheckLeaving(IReadOnlyList<ClusterMember> members, ulong[] leaving)
    {
        foreach (var id in leaving)
        {
            Find(members, id);
        }

        if (leaving.Distinct().Count() != leaving.Length)
        {
            throw new MembershipException(MembershipProblem.BadChange, "A member is removed or replaced twice.");
        }
    }

    private static ClusterMember Find(IReadOnlyList<ClusterMember> members, ulong id) =>
        members.FirstOrDefault(member => member.Id == id)
        ?? throw new MembershipException(MembershipProblem.NotFound, $"There is no member {Hex(id)}.");

    private static string[] Checked(IReadOnlyList<string> urls, HashSet<string> taken)
    {
        string[] parsed = [.. urls.Select(Checked)];
        if (parsed.Length == 0)
        {
            throw new MembershipException(
                MembershipProblem.BadUrls,
                "A member needs an address that the others can reach: http://HOST:PORT."
            );
        }

        return Array.Find(parsed, url => !taken.Add(url)) is { } twice
            ? throw new MembershipException(MembershipProblem.UrlTaken, $"Another member has the address {twice}.")
            : parsed;
    }

    private static string Checked(string url) =>
        Uri.TryCreate(url, UriKind.Absolute, out var parsed)
        && parsed.Scheme is "http" or "https"
        && parsed.PathAndQuery == "/"
        && parsed.Port > 0
            ? UrlText.Of(parsed)
            : throw new MembershipException(
                MembershipProblem.BadUrls,
                $"'{url}' is not a valid peer address; write http://HOST:PORT."
            );

    private static string Hex(ulong id) => id.ToString("x", CultureInfo.InvariantCulture);
}
