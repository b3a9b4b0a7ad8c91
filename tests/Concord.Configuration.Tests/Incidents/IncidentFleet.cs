using Concord.Configuration.Delivery;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Tests.Configs;

namespace Concord.Tests.Incidents;

/// <summary>The lock-outs that somebody was told of, and has confirmed or asked for.</summary>
/// <param name="Users">Null if the names were hidden.</param>
internal sealed record LockOutWarning(int Instances, IReadOnlyList<string>? Users)
{
    public static IEnumerable<LockOutWarning> Of(ChangeImpact? impact) =>
        from one in impact?.LockOuts ?? []
        where one.IsNew && impact!.Warnings.Any()
        select new LockOutWarning(
            one.Instances.Count,
            one.Users.Names.Count == one.Users.Count ? one.Users.Names : null
        );

    public static LockOutWarning Of(SetShareResponse effect) =>
        new(
            effect.LockedOutInstances,
            effect.LockedOut.Sum(static one => one.Instances) == effect.LockedOutInstances
                ? [.. effect.LockedOut.Select(static one => one.User)]
                : null
        );
}

/// <summary>The subscribers of an <see cref="IncidentModel"/>. They try again after a refusal.</summary>
internal sealed class IncidentFleet(
    ConfigCentre centre,
    IncidentRights rights,
    IncidentReads reads,
    Func<string, Exception> violation
)
{
    private readonly Subscriber[] _subscribers =
    [
        new("web", "stable", ""),
        new("web", Incident.Canary, ""),
        new("zone", "zone-1", "zone=a"),
        new("test", "test-1", ""),
    ];

    /// <summary>The warnings since the active rollouts began. Their ends lock out whom these have named.</summary>
    private readonly List<LockOutWarning> _earlier = [];
    private (Observed?, int) _seen;

    public FleetInstances Instances { get; } =
        new(
            centre.Hub,
            centre.Store,
            new(
                static _ => Task.FromResult<IReadOnlyList<(string, ReadOnlyMemory<byte>?)>>([]),
                static _ => { },
                static () => 0
            ),
            centre.Time
        );

    /// <summary>Delivers what a step has changed.</summary>
    /// <returns>True if it has locked somebody out, and a warning was needed for that.</returns>
    public async Task<bool> FollowAsync(StepFacts step, Observed now, int rolloutsBefore)
    {
        if (_seen == (now, rights.Changes))
        {
            return false;
        }

        _seen = (now, rights.Changes);
        await centre.RefreshAsync();
        var rollouts = centre.Store.State().ActiveRollouts().Count;
        var hasEnded = rollouts < rolloutsBefore;
        var lockedOut = new List<Subscriber>();
        foreach (var one in _subscribers)
        {
            var wasServed = one.Subscription is not null;
            var isServed = await ReceiveAsync(one);
            if (isServed != IsAllowed(one))
            {
                throw violation(
                    isServed ? $"sharing reveals a view to {one.User}" : $"{one.User} is refused despite its rights"
                );
            }

            // Revoking a grant is no change of settings, and has no impact.
            var isRevoked = step.Revoked == one.User;
            if (wasServed && !isServed && !isRevoked && !(hasEnded && one.IsUnforeseen))
            {
                lockedOut.Add(one);
            }

            one.IsUnforeseen = rollouts > 0 && (one.IsUnforeseen || isRevoked || !wasServed);
        }

        _earlier.AddRange(step.Warnings);
        CheckWarned(lockedOut, hasEnded ? _earlier : step.Warnings);
        if (rollouts == 0)
        {
            _earlier.Clear();
        }

        return lockedOut.Count > 0;
    }

    private void CheckWarned(List<Subscriber> lockedOut, List<LockOutWarning> warnings)
    {
        if (
            lockedOut.Count > warnings.Sum(static one => one.Instances)
            || !lockedOut.TrueForAll(one => warnings.Exists(warning => warning.Users?.Contains(one.User) != false))
        )
        {
            var names = lockedOut.Select(static one => one.Query.Instance!.Id);
            throw violation($"a subscriber is locked out without a confirmation: {string.Join(", ", names)}");
        }
    }

    private async Task<bool> ReceiveAsync(Subscriber one)
    {
        if (one.Connection is null)
        {
            centre.Hub.Add(one.Connection = new());
        }

        try
        {
            one.Subscription ??= await centre
                .Reader.For(IncidentRights.Request(centre, one.User))
                .SubscribeAsync(one.Connection, 0, one.Query, new(0, "held"), default);
        }
        catch (ConfigException refusal) when (refusal.Error.Code == ConfigErrorCode.PermissionDenied)
        {
            return false;
        }

        var next = one.Subscription.Next();
        if (next is WatchEvent.Refusal)
        {
            centre.Hub.Unsubscribe(one.Subscription, isGoodbye: false);
            one.Subscription = null;
        }
        else if (((next as WatchEvent.Full)?.View ?? (next as WatchEvent.Delta)?.View) is { } view)
        {
            reads.Check(one.User, view.Settings.Select(static setting => setting.Value), one.Query);
        }

        return one.Subscription is not null;
    }

    private bool IsAllowed(Subscriber one)
    {
        var state = centre.Store.State();
        var view = ResolvedView.Of(state, new ViewSelection(state, one.Query));
        var withSecrets = view
            .Settings.Where(static setting => SecretMask.IsIn(setting.Value))
            .Select(static setting => setting.Raw.Layer)
            .ToHashSet();
        return view.Layers.Layers.Index().All(layer => MayGet(layer.Item.Head.Path, withSecrets.Contains(layer.Index)));

        bool MayGet(ConfigPath path, bool isSecret) =>
            rights.Holds(one.User, path.Application, path.Environment, isSecret)
            || rights.IsSharedIn(one.User, one.Query.Key.Environment, path, isSecret);
    }

    private sealed class Subscriber(string user, string id, string labels)
    {
        public string User => user;

        public ConfigQuery Query { get; } =
            new(ConfigCentre.Key("shop", IncidentRights.Services[user], labels), new(id, "", 0, ""));

        public MuteConnection? Connection { get; set; }

        /// <summary>Null while it is refused.</summary>
        public ViewSubscription? Subscription { get; set; }

        /// <summary>Since a rollout began, it was refused or has lost a grant. So no impact could count it.</summary>
        public bool IsUnforeseen { get; set; }
    }
}
