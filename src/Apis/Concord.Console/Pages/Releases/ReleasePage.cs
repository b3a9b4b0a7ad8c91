using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;

namespace Concord.WebConsole.Pages.Releases;

/// <param name="Fleet">The instances that it reaches, and the first of those that lack it. Null for a failed or active
/// rollout.</param>
/// <param name="IsCurrent">No later release has changed the same environments.</param>
public sealed record ReleaseModel(
    Release Release,
    IReadOnlyList<KeyChange> Changes,
    ListFleetResponse? Fleet,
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
    private const int InstancesShown = 50;

    /// <summary>Each environment costs a call.</summary>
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
        var isCurrent = places.Count > 0;
        foreach (var (application, environment) in places)
        {
            isCurrent = isCurrent && await NewestAsync(visit, application, environment) == number;
        }

        var behind = new ListFleetRequest
        {
            Release = number,
            BehindOnly = true,
            ByProcess = true,
            WorstFirst = true,
            Limit = InstancesShown,
        };
        await visit.ShowAsync<ReleaseView>(
            new ReleaseModel(
                found.Release,
                found.Changes,
                found.Release.Status is "rolling out" or "aborted"
                    ? null
                    : await visit.Overview.ListFleetAsync(behind, cancellationToken: visit.Aborted),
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
}
