using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Cell = Concord.Protocol.V1.ListMatrixResponse.Types.Cell;

namespace Concord.Configuration.Overview;

/// <summary>One page of applications with their environments. It reads only the applications up to its end.</summary>
internal sealed class ApplicationMatrix(
    ConfigState state,
    ActivityReport activity,
    Func<string, IEnumerable<FleetRegistration>> registered
)
{
    private const int CellsMax = 50;

    private readonly ReleaseTimes _times = new(state);

    public ListMatrixResponse Read(FleetInstances instances, ListMatrixRequest request)
    {
        var matches = OverviewFields.Words(request.Text, "text");
        var all =
            from application in state.VisibleApplications(request.After)
            let environments = ConfigLists
                .Environments(state, application, withDeleted: true)
                .Where(one => one is { Configurations: 0, Drafts: 0 } == request.Deleted)
                .Where(one => matches($"{application}/{one.Name}"))
                .Take(CellsMax)
                .ToList()
            where environments.Count > 0
            select new ApplicationEntry(application, environments);
        var (rows, next) = new Page(OverviewFields.Limit(request.Limit, 100, 500), "").Of(all, static one => one.Name);
        var fleet = new FleetSnapshot(state, instances, rows.Select(static one => one.Name).ToHashSet().Contains);
        return new()
        {
            Rows = { rows.Select(row => Row(row, fleet, name => !request.Deleted && matches($"{row.Name}/{name}"))) },
            Next = next,
            Silent = { fleet.Silent },
        };
    }

    /// <param name="mayAdd">Instances also follow environments that have only defaults and imports.</param>
    private ListMatrixResponse.Types.Row Row(ApplicationEntry row, FleetSnapshot fleet, Func<string, bool> mayAdd)
    {
        var critical = registered(row.Name).Where(static one => one.IsCritical).ToList();
        var followed = fleet
            .In(row.Name, "", withImporters: false)
            .Select(static one => one.Status.View.Environment)
            .Distinct()
            .Where(name => mayAdd(name) && !row.Environments.Any(one => Reach.AreSame(one.Name, name)))
            .Select(static name => new EnvironmentEntry(name, 0, 0, 0));
        return new()
        {
            Application = row.Name,
            Cells = { row.Environments.Concat(followed).Take(CellsMax).Select(CellOf) },
        };

        Cell CellOf(EnvironmentEntry environment)
        {
            var going = activity.In(Reach.Of(state, row.Name, environment.Name));
            var key = new ViewKey(row.Name, environment.Name, [ConfigNames.DefaultName], Labels.Empty);
            var isDefault = environment.Name == ConfigNames.DefaultEnvironment;
            var release = Math.Max(environment.Release, ViewLayers.Find(state, key)?.Release ?? 0);
            return new()
            {
                Environment = environment.Name,
                Release = release,
                TimeUnixMs = _times.TimeOf(release),
                Drafts = environment.Drafts,
                Instances = fleet.Count(fleet.In(row.Name, environment.Name, withImporters: true)),
                Critical = isDefault ? 0 : critical.Count(one => one.Serves(environment.Name)),
                Rollout = going.Rollouts.FirstOrDefault()?.Number ?? 0,
                Review = going.Reviews.FirstOrDefault()?.Number ?? 0,
            };
        }
    }
}
