using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Overview;

/// <summary>An instance in the registry that the caller may see.</summary>
/// <param name="Hosts">The names by which a subscriber on its host may call that host.</param>
public sealed record FleetRegistration(FleetInstance.Types.Registered Instance, IEnumerable<string> Hosts)
{
    internal bool IsCritical => Instance.Health == "critical";

    internal bool Serves(string environment) =>
        environment.Length == 0 || Instance.Environment.Length == 0 || Reach.AreSame(Instance.Environment, environment);
}

/// <summary>Joins subscribers and registrations. Only the name of the service and the host link the two.</summary>
internal static class FleetList
{
    /// <param name="registered">The instances of a service, or of all for an empty name.</param>
    public static ListFleetResponse Of(
        ConfigStore store,
        ConfigState state,
        FleetInstances instances,
        Func<string, IEnumerable<FleetRegistration>> registered,
        ListFleetRequest request
    )
    {
        var (application, environment, _) = Reach.Of(state, request.Application, request.Environment);
        var (matches, limit) = (OverviewFields.Words(request.Text, "text"), Page.From(request.Limit, "").Limit);
        if (application.Length > 0)
        {
            state.Rights.RequireSome(
                application,
                environment.Length == 0 ? null : state.Spelled(application, environment)
            );
        }

        var fleet = new FleetSnapshot(state, instances, application.Length == 0 ? null : name => name == application);
        var rows = Subscribers(
            state,
            fleet,
            request.Release,
            fleet.In(application, environment, request.WithImporters)
        );
        var counts = fleet.Count(rows.Select(static row => (row.Subscriber!, row.State)));
        if (request.ByProcess)
        {
            rows = [.. rows.GroupBy(row => fleet.ProcessOf(row.Subscriber!)).Select(Merge)];
        }

        if (request.WithRegistry)
        {
            var services = rows.Select(static row => row.Subscriber!.Status.View.Application).Append(application);
            var all = (application.Length == 0 ? registered("") : services.Distinct().SelectMany(registered)).ToList();
            var alone = Join(state, rows, all.FindAll(one => one.Serves(environment)));
            rows.AddRange(request.Release == 0 ? alone : []);
        }

        if (rows.Count == 0 && application.Length > 0)
        {
            RequireKnown(state, application, environment);
        }

        var found = rows.FindAll(row =>
            (!request.BehindOnly || row.State <= FleetState.RestartPending)
            && (request.Text.Length == 0 || matches(TextOf(fleet, row)))
        );
        var page = found
            .OrderBy(row => request.WorstFirst ? (row.Registered?.IsCritical == true ? 0 : 1 + (int)row.State) : 0)
            .ThenBy(
                static row => row.Subscriber?.Place ?? $"{row.Registered!.Instance.Service}/",
                StringComparer.Ordinal
            )
            .Skip(request.Skip)
            .Take(limit == 0 ? int.MaxValue : limit);
        return new()
        {
            Instances =
            {
                store.Retain(page, static row => row.Subscriber?.AnswerBytes ?? 512).Select(row => Message(fleet, row)),
            },
            Found = found.Count,
            Counts = counts,
            StoppedEarly = { request.Release == 0 ? fleet.StoppedEarly(application, environment) : [] },
            Silent = { fleet.Silent },
        };
    }

    private static List<Row> Subscribers(
        ConfigState state,
        FleetSnapshot fleet,
        long release,
        IEnumerable<ConnectedInstance> wanted
    )
    {
        if (release == 0)
        {
            return [.. wanted.Select(static one => new Row(one, FleetSnapshot.StateOf(one)))];
        }

        var paths = Existence.RequireRecord(state, release, "release").Items.Select(static item => item.ConfigPath);
        var isWanted = wanted.ToHashSet<ConnectedInstance>(ReferenceEqualityComparer.Instance);
        return
        [
            .. fleet
                .Of(release, paths.Where(state.Rights.MayRead))
                .Where(one => isWanted.Contains(one.Instance))
                .Select(static one => new Row(one.Instance, one.State)),
        ];
    }

    /// <summary>The view in the worst state stands for the process. Among equal ones, the newest does.</summary>
    private static Row Merge(IGrouping<int, Row> views)
    {
        if (!views.Skip(1).Any())
        {
            return views.First();
        }

        var worst = views.MinBy(static row => (row.State, -row.Subscriber!.Status.SentRelease))!;
        var names = views.SelectMany(static row => row.Subscriber!.Status.View.Names);
        return worst with { Names = [.. names.Distinct().Order(StringComparer.Ordinal)] };
    }

    /// <summary>Gives each subscriber its registration, and returns the registrations without one.</summary>
    private static List<Row> Join(ConfigState state, List<Row> rows, List<FleetRegistration> registered)
    {
        var byHost = registered
            .SelectMany(static one => one.Hosts, static (one, host) => (one, host))
            .ToLookup(
                static pair => $"{pair.one.Instance.Service}/{pair.host}",
                static pair => pair.one,
                StringComparer.OrdinalIgnoreCase
            );
        var joined = new HashSet<FleetRegistration>(ReferenceEqualityComparer.Instance);
        var unplaced = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        foreach (var same in rows.GroupBy(static row => KeyOf(row.Subscriber!.Status)))
        {
            // Several instances on one host cannot be told apart, so each shows the worst of them.
            var own = same.Select(static row => row.Subscriber!.Status)
                .SelectMany(static one => one.Pods?.Hosts.Select(pod => $"{one.View.Application}/{pod}") ?? [])
                .Prepend(same.Key.Host)
                .SelectMany(host => byHost[host])
                .Where(one => one.Serves(same.Key.Environment))
                .ToList();
            var shown = own.Find(static one => one.IsCritical) ?? own.FirstOrDefault();
            joined.UnionWith(own);
            foreach (var row in same)
            {
                row.Registered = shown;
                if (shown is null && row.State != FleetState.Lost)
                {
                    unplaced.Add(row.Subscriber!.Status.View.Application);
                }
            }
        }

        return
        [
            .. from one in registered
            where !joined.Contains(one)
            let isKnown = !unplaced.Contains(one.Instance.Service) && MayRead(one.Instance)
            select new Row(null, isKnown ? FleetState.NoSettings : FleetState.Unknown) { Registered = one },
        ];

        static (string Host, string Environment) KeyOf(InstanceStatus one) =>
            ($"{one.View.Application}/{one.Instance.Host}", one.View.Environment);

        // Without this right, the caller would not see its subscriber.
        bool MayRead(FleetInstance.Types.Registered one) =>
            state.Rights.MayReadSome(
                one.Service.ToLowerInvariant(),
                one.Environment.Length == 0 ? null : one.Environment
            );
    }

    private static void RequireKnown(ConfigState state, string application, string environment)
    {
        if (environment.Length == 0)
        {
            Existence.RequireApplication(state, application, "");
        }
        else
        {
            Existence.RequireServed(state, application, state.Spelled(application, environment));
        }
    }

    private static string TextOf(FleetSnapshot fleet, Row row)
    {
        var registered = row.Registered?.Instance;
        var text = $"{FleetSnapshot.WordOf(row.State)} {registered?.Service} {registered?.Id} {registered?.Health}";
        if (row.Subscriber is not { } one)
        {
            return $"{text} {registered!.Environment}";
        }

        // A filter must not tell what a hidden reason contains.
        var status = (one.Status is { Reason: "", AbsenceReason: "" } ? one : fleet.Shown(one)).Status;
        var (instance, view) = (status.Instance, status.View);
        return $"{text} {instance.Host} {instance.Id} {view.Application}/{view.Environment} "
            + $"{one.Labels.Text} {instance.Client} {one.Server} {status.Reason} {status.AbsenceReason}";
    }

    private static FleetInstance Message(FleetSnapshot fleet, Row row)
    {
        var message = row.Subscriber is null ? new() : fleet.Message(row.Subscriber);
        (message.State, message.Registered) = (FleetSnapshot.WordOf(row.State), row.Registered?.Instance);
        message.Names.AddRange(row.Names);
        return message;
    }

    private sealed record Row(ConnectedInstance? Subscriber, FleetState State)
    {
        public FleetRegistration? Registered { get; set; }

        public IReadOnlyList<string> Names { get; init; } = [];
    }
}
