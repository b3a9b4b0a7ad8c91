using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Shared;
using Grpc.Core;

namespace Concord.WebConsole.Pages.Configurations;

/// <summary>What every page about an application in an environment shows on top.</summary>
/// <param name="Configurations">Published or drafted there, as far as the visitor may see them.</param>
/// <param name="Instances">The instances that get settings from this environment, those of importers included.</param>
/// <param name="Silent">Servers that did not report which instances are connected to them.</param>
/// <param name="Others">The other environments of the application, as far as the visitor may see them.</param>
public sealed record EnvironmentHead(
    string Application,
    string Environment,
    IReadOnlyList<ListConfigurationsResponse.Types.Entry> Configurations,
    FleetCounts Instances,
    IReadOnlyList<string> Silent,
    IReadOnlyList<string> Others
)
{
    public const string Default = "default";

    /// <summary>An application may have more configurations in all its environments than a page has room for.</summary>
    private const int ListedMax = 2_000;

    /// <summary>True if the application may have environments that are not in <see cref="Others"/>.</summary>
    public bool HasMore { get; init; }

    /// <summary>The active rollouts and the open reviews that reach it.</summary>
    public Activity Activity { get; init; } = new();

    public bool MayEdit { get; init; }

    /// <summary>What the visitor lacks unless <see cref="MayEdit"/>.</summary>
    public string EditRight => $"the right edit on {Application}/{Environment}";

    public int Connected => Instances.Total - Instances.Lost - Instances.Refused;

    public string Place => Link.Environment(Application, Environment);

    /// <summary>The newest release of its history, which may come from the defaults or an import.</summary>
    public long Release { get; init; }

    public long OwnRelease => Configurations.Select(static one => one.Release).DefaultIfEmpty().Max();

    public int Drafts => Configurations.Count(static one => one.HasDraft);

    /// <param name="mayBeMissing">For pages on which somebody writes. Their text must not be lost if somebody else
    /// removes the application meanwhile.</param>
    public static async Task<EnvironmentHead> ReadAsync(Visit visit, bool mayBeMissing = false)
    {
        var (application, environment) = (visit.Route("app"), visit.Route("env"));
        var activity = await visit.Overview.GetActivityAsync(
            new() { Application = application, Environment = environment },
            cancellationToken: visit.Aborted
        );

        // An environment whose first release is being rolled out has nothing stable yet.
        mayBeMissing |= activity.Rollouts.Count > 0;
        var connected = await InstancesAsync(visit, application, environment, mayBeMissing);
        var listed = await ConfigurationsAsync(visit, application);
        var (all, hasMore) = (listed.Entries, listed.Next.Length > 0);
        var others = all.Select(static one => one.Id.Environment)
            .Distinct()
            .Where(one => !IsSame(one))
            .OrderBy(Environments.Stage)
            .ToList();
        var own = hasMore ? [] : all.Where(one => IsSame(one.Id.Environment)).ToList();
        if (hasMore)
        {
            // The next call lists this environment, and needs the room.
            visit.Server.Forget(visit.Http, listed);
            all.Clear();
        }

        try
        {
            // Without a document here, the server says whether there is no such environment or no right to see it.
            IReadOnlyList<ListConfigurationsResponse.Types.Entry> found =
                own.Count > 0
                    ? own
                    : (
                        await visit.Configs.ListConfigurationsAsync(
                            new() { Application = application, Environment = environment },
                            cancellationToken: visit.Aborted
                        )
                    ).Entries;
            return new(application, environment, found, connected.Counts, connected.Silent, others)
            {
                MayEdit = visit.Rights.May(ConfigurationRight.Edit, application, environment),
                HasMore = hasMore,
                Activity = activity,
                Release = await NewestAsync(visit, application, environment),
            };
        }
        catch (RpcException e)
            when (e.StatusCode == StatusCode.NotFound && (mayBeMissing || connected.Counts.Total > 0))
        {
            // An environment without documents of its own: its instances get the defaults.
            return new(application, environment, [], connected.Counts, connected.Silent, others)
            {
                MayEdit = visit.Rights.May(ConfigurationRight.Edit, application, environment),
                HasMore = hasMore,
                Activity = activity,
            };
        }

        bool IsSame(string other) => other.Equals(environment, StringComparison.OrdinalIgnoreCase);
    }

    private static async Task<long> NewestAsync(Visit visit, string application, string environment)
    {
        var newest = await visit.Configs.ListReleasesAsync(
            new()
            {
                Application = application,
                Environment = environment,
                Inherited = true,
                Limit = 1,
            },
            cancellationToken: visit.Aborted
        );
        visit.Server.Forget(visit.Http, newest);
        return newest.Releases.FirstOrDefault()?.Number ?? 0;
    }

    private static async Task<ListConfigurationsResponse> ConfigurationsAsync(Visit visit, string application)
    {
        try
        {
            return await visit.Configs.ListConfigurationsAsync(
                new() { Application = application, Limit = ListedMax },
                cancellationToken: visit.Aborted
            );
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.NotFound or StatusCode.PermissionDenied)
        {
            return new();
        }
    }

    /// <summary>The defaults reach the instances of all environments.</summary>
    internal static ListFleetRequest FleetOf(string application, string environment) =>
        new()
        {
            Application = application,
            Environment = environment == Default ? "" : environment,
            WithImporters = true,
            ByProcess = true,
        };

    private static async Task<ListFleetResponse> InstancesAsync(
        Visit visit,
        string application,
        string environment,
        bool mayBeMissing
    )
    {
        try
        {
            var request = FleetOf(application, environment);
            request.Limit = 1;
            return await visit.Overview.ListFleetAsync(request, cancellationToken: visit.Aborted);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound && mayBeMissing)
        {
            return new() { Counts = new() };
        }
    }
}
