using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Grpc.Core;

namespace Concord.WebConsole.Pages.Releases;

/// <param name="Instances">The instances that the release reached. Empty if a later release has replaced it.</param>
/// <param name="Silent">Servers that did not report which instances are connected to them.</param>
/// <param name="IsCurrent">No later release has changed the same environments.</param>
public sealed record ReleaseModel(
    Release Release,
    IReadOnlyList<KeyChange> Changes,
    IReadOnlyList<ListInstancesResponse.Types.Entry> Instances,
    IReadOnlyList<string> Silent,
    bool IsCurrent
)
{
    public bool ChangesPruned { get; init; }

    /// <summary>A production environment if the release touched one, otherwise its first environment.</summary>
    public string Environment =>
        Release
            .Items.Select(static item => item.Id.Environment)
            .OrderByDescending(Shared.Environments.IsProduction)
            .FirstOrDefault("");
}

/// <summary>One release: what it changed, who published it and why, and which instances have it.</summary>
internal static class ReleasePage
{
    /// <summary>Each environment costs two calls.</summary>
    private const int PlacesFollowed = 8;

    public static void Map(PageRoutes pages) => pages.Get("releases/{number:long}", ShowAsync);

    private static async Task ShowAsync(Visit visit)
    {
        var number = long.Parse(visit.Route("number"), System.Globalization.CultureInfo.InvariantCulture);
        var found = await visit.Configs.GetReleaseAsync(new() { Number = number }, cancellationToken: visit.Aborted);
        var places = found
            .Release.Items.Select(static item => (item.Id.Application, item.Id.Environment))
            .Distinct()
            .Take(PlacesFollowed)
            .ToList();
        var (isCurrent, connected) = (places.Count > 0, new ListInstancesResponse());
        foreach (var (application, environment) in places)
        {
            if (await NewestAsync(visit, application, environment) != number)
            {
                (isCurrent, connected) = (false, new());
                break;
            }

            connected.MergeFrom(await InstancesAsync(visit, application, environment));
        }

        await visit.ShowAsync<ReleaseView>(
            new ReleaseModel(
                found.Release,
                found.Changes,
                [.. connected.Entries.DistinctBy(static one => (one.Instance.Id, one.ConnectedUnixMs, one.View))],
                [.. connected.Silent.Distinct()],
                isCurrent
            )
            {
                ChangesPruned = found.ChangesPruned,
            }
        );
    }

    private static async Task<long> NewestAsync(Visit visit, string application, string environment) => (
            await visit.Configs.ListReleasesAsync(
                new()
                {
                    Application = application,
                    Environment = environment,
                    Limit = 1,
                },
                cancellationToken: visit.Aborted
            )
        ).Releases.FirstOrDefault()?.Number ?? 0;

    private static async Task<ListInstancesResponse> InstancesAsync(Visit visit, string application, string environment)
    {
        try
        {
            return await Shared.ConnectedInstances.ReadAsync(visit, application, environment);
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.NotFound or StatusCode.PermissionDenied)
        {
            // The application has been removed since, or the visitor may not see its instances.
            return new();
        }
    }
}
