using System.Text.Json;
using Concord.Configuration.Delivery;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Presence = Concord.Protocol.V1.ListInstancesResponse.Types.Presence;

namespace Concord.Configuration.Overview;

/// <summary>The worst comes first.</summary>
internal enum FleetState
{
    Rejected,
    Refused,
    Lost,
    Pending,
    RestartPending,
    NoSettings,
    Unknown,
    Delivered,
    Applied,
}

/// <summary>The subscribers of all members that one caller may see, for the time of one request.</summary>
internal sealed class FleetSnapshot
{
    private const int StoppedEarlyMax = 20;

    private readonly ConfigState _state;
    private readonly FleetInstances _fleet;
    private readonly Dictionary<ViewKey, bool> _isReadable = [];
    private readonly Dictionary<ViewKey, long> _releases = [];

    /// <param name="isWanted">Gets the applications that a subscriber follows or imports. Null wants all.</param>
    public FleetSnapshot(ConfigState state, FleetInstances fleet, Func<string, bool>? isWanted = null)
    {
        (_state, _fleet) = (state, fleet);
        var isVisible = new Dictionary<Scope, bool>();
        (var all, Silent) = fleet.WithAbsent(
            (view, imports) =>
                (isWanted is null || isWanted(view.Application) || imports.Any(one => isWanted(one.Application)))
                && (state.Rights.IsRoot || IsVisible(new(view.Application, view.Environment)))
        );

        All = all.ConvertAll(WithDueRelease);

        bool IsVisible(Scope scope) =>
            isVisible.TryGetValue(scope, out var known)
                ? known
                : isVisible[scope] = state.Rights.MayReadSome(scope.Application, scope.Environment);
    }

    public IReadOnlyList<ConnectedInstance> All { get; }

    public IReadOnlyList<string> Silent { get; }

    private Dictionary<ConnectedInstance, int> ProcessNumbers => field ??= Processes.Number(All);

    private ILookup<string, ConnectedInstance> Own => field ??= All.ToLookup(static one => one.Status.View.Application);

    private ILookup<string, ConnectedInstance> Importers =>
        field ??= All.SelectMany(
                static one => one.Status.Imports.Select(static import => import.Application).Distinct(),
                static (one, application) => (one, application)
            )
            .ToLookup(static pair => pair.application, static pair => pair.one);

    public static FleetState StateOf(ConnectedInstance one) =>
        one.Status switch
        {
            { Presence: Presence.Refused } => FleetState.Refused,
            { Presence: Presence.Lost } => FleetState.Lost,
            { RejectedRelease: > 0 } => FleetState.Rejected,

            // People who watch never report.
            { ReportedUnixMs: 0 } status => status.SentRelease < status.DueRelease
                ? FleetState.Pending
                : FleetState.Delivered,
            var status when status.AppliedVersion != status.SentVersion || status.AppliedRelease < status.DueRelease =>
                FleetState.Pending,
            { RestartKeys.Count: > 0 } => FleetState.RestartPending,
            _ => FleetState.Applied,
        };

    public static string WordOf(FleetState state) => JsonNamingPolicy.KebabCaseLower.ConvertName(state.ToString());

    /// <summary>The same number for all subscribers of one process.</summary>
    public int ProcessOf(ConnectedInstance one) => ProcessNumbers[one];

    public FleetCounts Count(IEnumerable<ConnectedInstance> subscribers) =>
        Count(subscribers.Select(static one => (one, StateOf(one))));

    /// <summary>Each process counts once, with its worst state.</summary>
    public FleetCounts Count(IEnumerable<(ConnectedInstance Instance, FleetState State)> subscribers)
    {
        var worst = new Dictionary<int, FleetState>();
        foreach (var (one, state) in subscribers)
        {
            var process = ProcessOf(one);
            if (!worst.TryGetValue(process, out var known) || state < known)
            {
                worst[process] = state;
            }
        }

        var counts = new int[(int)FleetState.Applied + 1];
        foreach (var state in worst.Values)
        {
            counts[(int)state]++;
        }

        return new()
        {
            Total = counts.Sum(),
            Applied = counts[(int)FleetState.Applied],
            Delivered = counts[(int)FleetState.Delivered],
            Pending = counts[(int)FleetState.Pending],
            Rejected = counts[(int)FleetState.Rejected],
            RestartPending = counts[(int)FleetState.RestartPending],
            Lost = counts[(int)FleetState.Lost],
            Refused = counts[(int)FleetState.Refused],
        };
    }

    /// <param name="environment">Empty means any.</param>
    public IEnumerable<ConnectedInstance> In(string application, string environment, bool withImporters) =>
        (application.Length == 0 ? All : Own[application].Concat(withImporters ? Importers[application] : [])).Where(
            one => environment.Length == 0 || Reach.AreSame(one.Status.View.Environment, environment)
        );

    /// <summary>The subscribers of the changed configurations, each with its state for this release.</summary>
    public IEnumerable<(ConnectedInstance Instance, FleetState State)> Of(long release, IEnumerable<ConfigPath> paths)
    {
        var canaries = _state.Rollout(release) is { IsActive: true } ? _state.Canaries(release) : (CanarySet?)null;
        var seen = new HashSet<ConnectedInstance>(ReferenceEqualityComparer.Instance);
        foreach (var changed in paths.GroupBy(static path => path.Application))
        {
            _state.Checkpoint();
            var (application, list) = (changed.Key, changed.ToList());
            foreach (var one in Own[application].Concat(Importers[application]))
            {
                var (status, state) = (one.Status, StateOf(one));
                var hasIt =
                    status.AppliedRelease >= release
                    || (state == FleetState.Delivered && status.SentRelease >= release);

                // An instance that is up to date without the release does not get it after all.
                if (
                    (hasIt || state < FleetState.RestartPending)
                    && (canaries is null || status.Instance.IsAmong(canaries.Value, release, status.View))
                    && Follows(one, list)
                    && seen.Add(one)
                )
                {
                    yield return (
                        one,
                        !hasIt
                        || canaries is not null
                        || (state == FleetState.RestartPending && status.AppliedRelease == release)
                            ? state
                        : status.ReportedUnixMs == 0 ? FleetState.Delivered
                        : FleetState.Applied
                    );
                }
            }
        }
    }

    /// <summary>
    /// A lost instance that has the newest release may have been stopped without a goodbye. A client that only reads
    /// is not expected to fetch each release.
    /// </summary>
    public static bool NeedsAttention(ConnectedInstance one) =>
        StateOf(one) switch
        {
            FleetState.Lost => one.Status.AppliedRelease < one.Status.DueRelease,
            FleetState.Pending => one.Status.ReportedUnixMs > 0,
            FleetState.RestartPending => true,
            var state => state < FleetState.Lost,
        };

    /// <summary>Hides the versions and the reasons of a view that the caller may not read.</summary>
    public ConnectedInstance Shown(ConnectedInstance one)
    {
        var view = one.Status.View;
        if (!_state.Rights.IsRoot && !_isReadable.ContainsKey(view))
        {
            // Another member does not say which of its instances have the layers of a rollout.
            _isReadable[view] =
                MayRead(view) && (RolloutOf(one) is not (> 0 and var rollout) || MayRead(view.WithStaged(rollout)));
        }

        return _isReadable.GetValueOrDefault(view, true) ? one : one.With(one.Status.WithoutContent(_state.Rights));
    }

    public FleetInstance Message(ConnectedInstance one)
    {
        var entry = Messages.Instance(Shown(one));
        return new()
        {
            State = WordOf(StateOf(one)),
            Subscriber = entry,
            IsCanary = IsCanary(one),
        };
    }

    /// <summary>The newest of <see cref="Absences.StoppedEarly"/>. An empty name means any.</summary>
    public IEnumerable<ListInstancesResponse.Types.Entry> StoppedEarly(string application, string environment) =>
        (
            from one in _fleet.StoppedEarly(All)
            let view = one.Status.View
            where application.Length == 0 || view.Application == application
            where environment.Length == 0 || Reach.AreSame(view.Environment, environment)
            where _state.Rights.MayReadSome(view.Application, view.Environment)
            select Messages.Instance(Shown(one))
        ).Take(StoppedEarlyMax);

    public bool IsCanary(ConnectedInstance one) =>
        RolloutOf(one) is > 0 and var rollout
        && one.Status.Instance.IsAmong(_state.Canaries(rollout), rollout, one.Status.View);

    private static bool Follows(ConnectedInstance one, List<ConfigPath> paths)
    {
        var (view, imports) = (one.Status.View, one.Status.Imports);
        return view.Release == 0
            && paths.Exists(path =>
                (
                    path.Environment == ConfigNames.DefaultEnvironment
                    || Reach.AreSame(path.Environment, view.Environment)
                )
                && (
                    path.Application == view.Application
                        ? path.IsImports || view.Names.Contains(path.Name)
                        : imports.Contains(new Import(path.Application, path.Name))
                )
                && (!path.IsOverlay || one.Labels.Match(path.Audience))
            );
    }

    /// <summary>The active rollout that changes a scope of its view, or 0.</summary>
    private long RolloutOf(ConnectedInstance one) =>
        (
            from application in one
                .Status.Imports.Select(static import => import.Application)
                .Prepend(one.Status.View.Application)
            from environment in (string[])[one.Status.View.Environment, ConfigNames.DefaultEnvironment]
            select _state.StagedIn(new(application, _state.Spelled(application, environment)))?.Release ?? 0
        ).FirstOrDefault(static release => release > 0);

    private bool MayRead(ViewKey view) => ViewLayers.Find(_state, view)?.Access.IsGrantedTo(_state.Rights) == true;

    /// <summary>Releases go on while an instance is absent, and after a client has read without subscribing.</summary>
    private ConnectedInstance WithDueRelease(ConnectedInstance one)
    {
        var (status, view) = (one.Status, one.Status.View);
        if (status.Presence == Presence.Connected && (status.DueRelease > 0 || status.SentRelease == 0))
        {
            return one;
        }

        if (!_releases.TryGetValue(view, out var newest))
        {
            _releases[view] = newest = ViewLayers.Find(_state, view.WithStaged(0))?.Release ?? 0;
        }

        return newest > status.DueRelease ? one.With(status with { DueRelease = newest }) : one;
    }
}
