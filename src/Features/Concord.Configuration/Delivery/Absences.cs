using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Presence = Concord.Protocol.V1.ListInstancesResponse.Types.Presence;

namespace Concord.Configuration.Delivery;

/// <summary>
/// The subscribers that have ended at this member. Their processes may still run with old settings, so they stay listed
/// for a while. They may also have moved to another member, which only <see cref="Among"/> can tell. Thread-safe.
/// </summary>
internal sealed class Absences(ConfigStore store, TimeProvider time, InstanceChangeSignal news)
{
    /// <summary>A goodbye is dated this much later, because it may overtake the end of its connection.</summary>
    private const long GoodbyeLeadMs = 2_000;

    /// <summary>A service that cannot start with its settings has ended within this time.</summary>
    private const long EarlyStopMs = 30_000;

    /// <summary>Marks the end of a client that cannot say goodbye. Only a rollout waits for it.</summary>
    public const Presence Unmissed = Presence.Connected;

    private static readonly TimeSpan ListedFor = TimeSpan.FromMinutes(10);

    private readonly RecentSubscribers<ConnectedInstance> _entries = new(time, _ => news.Tell());

    private long Now => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>The absences that still hold: the instance is at no member, and has said no goodbye.</summary>
    public static IEnumerable<ConnectedInstance> Among(List<ConnectedInstance> absent, List<ConnectedInstance> present)
    {
        if (absent.Count == 0)
        {
            return [];
        }

        var ids = absent.Select(static one => one.Status.Instance.Id).ToHashSet();
        var back = present.Where(one => ids.Contains(one.Status.Instance.Id)).Select(static one => one.Key).ToHashSet();
        back.UnionWith([.. back.Select(BeforeSignIn)]);
        return from one in absent
            group one by one.Key into same
            where !back.Contains(same.Key)
            let last = same.MaxBy(static one => one.Status.LastContactUnixMs)!
            where last.Status.Presence is Presence.Lost or Presence.Refused
            // A member that has only refused the instance does not know what it has.
            select last.Status.AppliedRelease > 0
                ? last
                : last.With(last.Status with { AppliedRelease = same.Max(static one => one.Status.AppliedRelease) });
    }

    /// <summary>The instances that have ended and are not missed, each with what it had reported before.</summary>
    /// <param name="others">The instances that are connected, lost or refused.</param>
    public static IEnumerable<ConnectedInstance> Stopped(List<ConnectedInstance> absent, List<ConnectedInstance> others)
    {
        var staying = others.Select(static one => one.Key).ToHashSet();
        return from one in absent
            group one by one.Key into same
            let last = same.MaxBy(static one => one.Status.LastContactUnixMs)!.Status
            where last.Presence is Presence.Left or Unmissed && !staying.Contains(same.Key)
            // A member that has only taken the goodbye knows nothing else of the instance.
            let known = same.MaxBy(static one => (one.Status.ReportedUnixMs, one.Status.AppliedRelease))!
            select new ConnectedInstance(
                known.Status with
                {
                    Presence = last.Presence,
                    LastContactUnixMs = last.LastContactUnixMs - (last.Presence == Presence.Left ? GoodbyeLeadMs : 0),
                },
                known.Labels,
                same.Min(static one => one.ConnectedUnixMs),
                known.Number,
                known.Server
            );
    }

    /// <summary>True if a lost or <see cref="Stopped"/> instance has ended just after its start.</summary>
    public static bool WasBrief(ConnectedInstance one) =>
        one.Status.LastContactUnixMs - one.ConnectedUnixMs < EarlyStopMs;

    /// <summary>
    /// The instances that have said goodbye just after their start, and have no successor on their host. A service
    /// that fails to start does that when it closes its client. A short job looks the same, so they count nowhere.
    /// </summary>
    public static IEnumerable<ConnectedInstance> StoppedEarly(
        List<ConnectedInstance> absent,
        List<ConnectedInstance> present
    )
    {
        var early = (
            from one in absent
            group one by one.Key into same
            let last = same.MaxBy(static one => one.Status.LastContactUnixMs)!.Status
            let first = same.Where(static one => one.Status.AppliedRelease > 0).MinBy(static one => one.ConnectedUnixMs)
            where last.Presence == Presence.Left && first is not null
            let endUnixMs = Math.Max(first.ConnectedUnixMs, last.LastContactUnixMs - GoodbyeLeadMs)
            where endUnixMs - first.ConnectedUnixMs < EarlyStopMs
            orderby endUnixMs descending
            select first.With(
                first.Status with
                {
                    Presence = Presence.Left,
                    AbsenceReason = "",
                    LastContactUnixMs = endUnixMs,
                }
            )
        )
            .DistinctBy(PlaceOf)
            .ToList();
        var running = early.Count > 0 ? present.ToLookup(PlaceOf) : null;
        return early.Where(one =>
            !running![PlaceOf(one)].Any(other => other.ConnectedUnixMs > one.Status.LastContactUnixMs)
        );

        static (string, string, string) PlaceOf(ConnectedInstance one) =>
            (one.Status.Instance.Host, one.Status.View.Application, one.Status.View.Environment);
    }

    public List<ConnectedInstance> All() => _entries.All();

    public List<ConnectedInstance> Lost() => All().FindAll(static one => one.Status.Presence == Presence.Lost);

    /// <summary>Forgets the losses that were none. Only another member knows that, and it may restart.</summary>
    public void Correct(List<ConnectedInstance> lost, FleetInstances.Others others)
    {
        // A poll that lingers from before the loss proves nothing.
        var lostAt = lost.ToDictionary(static one => one.Key, static one => one.Status.LastContactUnixMs);
        var present = others.Instances.Where(one =>
            one.Status.PolledUntilUnixMs == 0 || one.Status.LastContactUnixMs > lostAt.GetValueOrDefault(one.Key)
        );
        var holding = Among([.. lost, .. others.Absent], [.. present]).Select(static one => one.Key).ToHashSet();
        foreach (var one in lost.Where(one => !holding.Contains(one.Key)))
        {
            _entries.Drop(one.Key, onlyIf: one);
        }
    }

    public void Expire() => _entries.Expire();

    public void Returned(SubscriberKey key)
    {
        _entries.Drop(key);
        _entries.Drop(BeforeSignIn(key));
    }

    /// <summary>
    /// Clients that do not report cannot say goodbye either, and people who watch are no instances. So without a
    /// report, a subscriber is missed only if a release was waiting for it.
    /// </summary>
    /// <param name="reason">Null if it has said goodbye.</param>
    public void Ended(ViewSubscription subscription, string? reason)
    {
        if (subscription.Query.Instance is null)
        {
            return;
        }

        var one = ConnectedInstance.Of(subscription, store.MemberName(), null);
        var status = one.Status;
        var wasAwaited = subscription.IsSilent && status.AppliedRelease != status.DueRelease;
        var isMissed = subscription.Report is not null || subscription.IsRefused || wasAwaited;
        if (isMissed || subscription.IsSilent)
        {
            Keep(
                one,
                reason is null ? Presence.Left
                    : !isMissed ? Unmissed
                    : subscription.IsRefused ? Presence.Refused
                    : Presence.Lost,
                subscription.Refusal ?? reason ?? "",
                reason is null || status.LastContactUnixMs == 0 ? Now : status.LastContactUnixMs
            );
        }
    }

    public void Left(string user, ConfigQuery query) => Keep(Unknown(user, query), Presence.Left, "", Now);

    /// <param name="polled">Its last poll, if that is still listed.</param>
    /// <param name="mayBeNew">Otherwise any user could add instances to the lists of other teams.</param>
    public void Refused(string user, ConfigQuery query, string reason, ViewSubscription? polled, bool mayBeNew)
    {
        var known = polled is null
            ? _entries.Find(new(user, query.Instance!.Id, query.Key))
            : ConnectedInstance.Of(polled, store.MemberName(), null);
        if (known is not null || mayBeNew)
        {
            known ??= Unknown(user, query);
            Keep(known.With(known.Status with { LockedOutBy = StagedFor(query) }), Presence.Refused, reason, Now);
        }
    }

    /// <summary>The canaries whose users may not read the release of this rollout.</summary>
    public IEnumerable<ConnectedInstance> LockedOutBy(long release) =>
        All().Where(one => one.Status.Presence == Presence.Refused && one.Status.LockedOutBy == release);

    /// <summary>The instances that have rejected this release, and then ended.</summary>
    public IEnumerable<ConnectedInstance> Rejecting(long release) =>
        All().Where(one => one.Status.Presence != Presence.Refused && one.Status.RejectedRelease == release);

    /// <summary>The rollout whose release a query gets, or 0. Most refused callers cost no selection.</summary>
    private long StagedFor(ConfigQuery query)
    {
        var state = store.State();
        return state.ActiveRollouts().Any(one => query.Instance!.IsAmong(state.Canaries(one), one, query.Key))
            ? new ViewSelection(state, query).Key.Staged
            : 0;
    }

    private ConnectedInstance Unknown(string user, ConfigQuery query) =>
        new(
            new(query.Instance!, query.Key, "", 0, "", 0, 0, "", 0) { User = user },
            query.Key.Labels,
            Now,
            0,
            store.MemberName()
        );

    private void Keep(ConnectedInstance one, Presence presence, string reason, long contactUnixMs)
    {
        contactUnixMs += presence == Presence.Left ? GoodbyeLeadMs : 0;
        var key = one.Key;
        var earlier = _entries.Find(key);
        if (earlier?.Status is { } newer && newer.LastContactUnixMs > contactUnixMs)
        {
            if (newer is not { Presence: Presence.Left, AppliedRelease: 0 })
            {
                return;
            }

            // A goodbye over HTTP has overtaken the end of its poll, which knows what the instance had.
            (presence, reason, contactUnixMs) = (Presence.Left, "", newer.LastContactUnixMs);
        }
        else if (presence == Presence.Left && one.Status.AppliedRelease == 0)
        {
            one = earlier ?? one;
        }

        one = one.With(
            one.Status with
            {
                Presence = presence,
                AbsenceReason = reason,
                LastContactUnixMs = contactUnixMs,
            }
        );
        _entries.Keep(key, one, one.AnswerBytes, ListedFor);

        news.Tell();
    }

    /// <summary>When access control is switched on, an anonymous instance returns as a user.</summary>
    private static SubscriberKey BeforeSignIn(SubscriberKey key) => key with { User = "" };
}
