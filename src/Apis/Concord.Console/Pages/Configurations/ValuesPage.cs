using Concord.Documents.Formats;
using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Grpc.Core;

namespace Concord.WebConsole.Pages.Configurations;

/// <param name="Name">The configuration that is shown; an application may have several.</param>
/// <param name="Labels">The page shows what an instance with these labels gets: <c>zone=eu-1,version=2</c>.</param>
/// <param name="Entries">The entries of this page.</param>
/// <param name="Total">Entries that match the filter.</param>
/// <param name="Problem">Why there are no values.</param>
public sealed record ValuesModel(
    EnvironmentHead Head,
    string Name,
    string Labels,
    string Filter,
    int Page,
    IReadOnlyList<ExplainResponse.Types.Entry> Entries,
    int Total,
    int All,
    PageProblem? Problem
)
{
    public const int EntriesPerPage = 200;

    /// <summary>The published values must stay visible. The page of the changes has all new keys.</summary>
    public const int AddedShown = 20;

    /// <summary>What the drafts of this environment change, by key, as far as they are for these labels.</summary>
    public ILookup<string, KeyChange>? Drafted { get; init; }

    /// <summary>The rollout that changes these values, or 0.</summary>
    public long Rollout { get; init; }

    /// <summary>What its canaries get instead, by key.</summary>
    public ILookup<string, KeyChange>? Canaries { get; init; }

    /// <summary>What the schema says about the keys of this page.</summary>
    public IReadOnlyList<DescribeKeysResponse.Types.Field> Fields { get; init; } = [];

    /// <summary>Keys that drafts add and that have no row yet. They are shown at the top of the first page.</summary>
    public IReadOnlyList<KeyChange> Added => field ??= All == 0 ? [] : WithoutRow(Drafted);

    /// <summary>The same for the keys that only canaries have.</summary>
    public IReadOnlyList<KeyChange> AddedForCanaries => field ??= WithoutRow(Canaries);

    private List<KeyChange> WithoutRow(ILookup<string, KeyChange>? byKey) =>
        byKey is null || Page > 1
            ? []
            :
            [
                .. byKey
                    .SelectMany(static changes => changes)
                    .Where(one =>
                        one.Kind == KeyChange.Types.Kind.Added
                        && (KeySearch.Matches(one.Key, Filter.Trim()) || Matches(one.NewValue))
                    )
                    .Where(one => !Entries.Any(entry => entry.Key.Equals(one.Key, StringComparison.OrdinalIgnoreCase)))
                    .Take(AddedShown),
            ];

    private bool Matches(string text) => Shared.Filters.Has(text, Filter.Trim());

    /// <summary>The names of the configurations. Lists of imports are left out, because they have no values.</summary>
    public IReadOnlyList<string> Names =>
        [
            .. Head
                .Configurations.Select(static one => one.Id.Name)
                .Where(static name => name != "imports")
                .Distinct()
                .DefaultIfEmpty(Name),
        ];

    /// <summary>The labels that some document of the environment asks for.</summary>
    public IReadOnlyList<string> Selectors =>
        [
            .. Head
                .Configurations.Where(static one => one.Id.Selector.Count > 0)
                .Select(static one => Shared.Link.Selector(one.Id))
                .Distinct(),
        ];
}

/// <summary>The values that instances get, and where each one is set.</summary>
internal static class ValuesPage
{
    public static void Map(PageRoutes pages) => pages.Get("apps/{app}/{env}", ShowAsync);

    private static async Task ShowAsync(Visit visit)
    {
        var head = await EnvironmentHead.ReadAsync(visit);
        var names = head
            .Configurations.Select(static one => one.Id.Name)
            .Where(static name => name != "imports")
            .ToList();
        var name =
            visit.Query("name") is { Length: > 0 } asked ? asked
            : names.Contains("application") ? "application"
            : names.FirstOrDefault("application");
        var (labels, filter) = (visit.Query("label"), visit.Query("q"));
        var model = new ValuesModel(head, name, labels, filter, 1, [], 0, 0, null);
        var view = new ViewId
        {
            Application = head.Application,
            Environment = head.Environment,
            Names = { name },
        };
        foreach (var label in labels.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            var parts = label.Split('=', 2);
            if (parts.Length < 2 || !view.Labels.TryAdd(parts[0], parts[1]))
            {
                await visit.ShowAsync<Values>(
                    model with
                    {
                        Problem = new(
                            ProblemKind.Refused,
                            $"'{label}' is not a label, or is given twice.",
                            "Write labels as name=value, such as zone=eu-1, with commas between them."
                        ),
                    }
                );
                return;
            }
        }

        try
        {
            var page = Shared.Paging.Clamp(visit.Number("page"), int.MaxValue, ValuesModel.EntriesPerPage);
            var request = new ExplainRequest
            {
                View = view,
                Contains = filter.Trim(),
                Skip = (page - 1) * ValuesModel.EntriesPerPage,
                Limit = ValuesModel.EntriesPerPage,
                WithDetails = true,
            };
            var found = await visit.Configs.ExplainAsync(request, cancellationToken: visit.Aborted);
            model = model with
            {
                Page = page,
                Entries = found.Entries,
                Fields = await Shared.SchemaFields.ReadAsync(visit, found.Entries.Select(static entry => entry.Key)),
                Total = found.Found,
                All = found.Total,
                Rollout = found.Rollout,
                Canaries = found.CanaryChanges.ToLookup(static one => one.Key, StringComparer.OrdinalIgnoreCase),
                Drafted = head.Drafts > 0 ? await DraftedAsync(visit, view) : null,
            };
        }
        catch (RpcException e)
            when (e.StatusCode is StatusCode.PermissionDenied or StatusCode.NotFound or StatusCode.InvalidArgument)
        {
            // The rest of the page is still useful: drafts, and which instances are connected.
            model = model with { Problem = PageProblem.Of(e) };
        }

        await visit.ShowAsync<Values>(model);
    }

    /// <summary>Null if the visitor may not see the drafts, or if they have just been published.</summary>
    private static async Task<ILookup<string, KeyChange>?> DraftedAsync(Visit visit, ViewId view)
    {
        var target = new Target { Application = view.Application, Environment = view.Environment };
        try
        {
            var difference = await visit.Configs.DiffAsync(
                new() { Targets = { target } },
                cancellationToken: visit.Aborted
            );
            return difference
                .Changes.Where(one => view.Names.Contains(one.Id.Name) && one.Id.Selector.All(view.Labels.Contains))
                .ToLookup(static one => one.Key, StringComparer.OrdinalIgnoreCase);
        }
        catch (RpcException e)
            when (PageProblem.Of(e).Kind is ProblemKind.NotAllowed or ProblemKind.NotThere or ProblemKind.Refused)
        {
            // The published values are still shown. The page of the changes gives the reason.
            return null;
        }
    }
}
