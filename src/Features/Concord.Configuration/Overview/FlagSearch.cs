using Concord.Configuration.Approvals;
using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Releases;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Routing;
using Row = Concord.Protocol.V1.SearchFlagsResponse.Types.Row;

namespace Concord.Configuration.Overview;

/// <summary>Lists the flags of many applications, and says who may switch them.</summary>
internal static class FlagSearch
{
    private const int EnvironmentsMax = 50;
    private const int OverlaysMax = 20;

    public static SearchFlagsResponse Of(ConfigState state, ViewResolver resolver, SearchFlagsRequest request)
    {
        var matches = Asked.Words(request.Text, "text");
        var first = request.After.Split(' ')[0];
        var all = state
            .Items(ConfigKeys.AllHeads)
            .Select(ConfigKeys.PathOfHead)
            .Where(path => path is { Name: FlagDocuments.Name } && state.Rights.MayRead(path))
            .GroupBy(static path => path!.Application)
            .Where(documents => string.CompareOrdinal(documents.Key, first) >= 0)
            .OrderBy(static documents => documents.Key, StringComparer.Ordinal)
            // Comparing the texts is far cheaper than resolving each environment.
            .Where(documents =>
                request.Text.Length == 0
                || matches(
                    $"{documents.Key} {string.Concat(documents.Select(one => state.PublishedDocument(one!)?.Content))}"
                )
            )
            .SelectMany(documents => RowsOf(state, resolver, documents.Key))
            .Where(row => matches($"{row.Application} {row.Name} {row.Description}"));
        var page = new Page(Asked.Limit(request.Limit, 100, 500), request.After);
        var (rows, next) = page.Of(all, static row => $"{row.Application} {row.Name}");
        return new() { Rows = { rows }, Next = next };
    }

    public static FlagRules RulesOf(ConfigState state, ConfigPath path, DateTimeOffset now)
    {
        var rights = state.Rights;
        path = state.Spelled(path);
        rights.RequireSome(path.Application, path.Environment);
        var protections = Protection.Of(state, [path]);
        var holding = protections.FindAll(one =>
            one.Policy.Approvals > 0 || one.Policy.Strategy.Length > 0 || one.Policy.FreezeAt(now) is not null
        );
        return new()
        {
            MayEdit = rights.MayEdit(path),
            MayPublish = rights.MayEdit(path) && rights.MayPublish(path),
            HoldsOn = holding.Count > 0,
            HoldsOff = holding.Exists(static one => !one.Policy.AllowsFlagOff),
            MaySkip = protections.TrueForAll(one => one.Grants(rights, ConfigurationRight.Emergency)),
        };
    }

    private static IEnumerable<Row> RowsOf(ConfigState state, ViewResolver resolver, string application) =>
        (
            from environment in AffectedScopes.Environments(state, application).Take(EnvironmentsMax)
            let key = FlagSet.KeyOf(new(application, environment, FlagDocuments.Name, Labels.Empty))
            let selection = new ViewSelection(state, new(key))
            where
                state.Rights.MayReadSome(application, environment) && selection.Layers.Access.IsGrantedTo(state.Rights)
            let overlays = (
                from labels in selection.Layers.Selectors.Distinct().Take(OverlaysMax)
                let labelled = new ViewSelection(state, new(key.With(labels)))
                where labelled.Layers.Access.IsGrantedTo(state.Rights)
                select (labels.Text, Flags: FlagSet.Of(resolver.Inspect(state, labelled)))
            ).ToList()
            from flag in FlagSet.Of(resolver.Inspect(state, selection)).All
            select (
                Environment: environment,
                Flag: FlagSummary.Of(flag),
                Exceptions: overlays
                    .Where(one => one.Flags.Find(flag.Name)?.IsEnabled != flag.IsEnabled)
                    .Select(static one => one.Text)
            )
        )
            .GroupBy(static one => one.Flag.Name, KeyText.Identity)
            .OrderBy(static same => same.Key, StringComparer.Ordinal)
            .Select(same => new Row
            {
                Application = application,
                Name = same.Key,
                Description = Asked.Cut(same.Max(static one => one.Flag.Description)!),
                Cells =
                {
                    same.Select(static one => new SearchFlagsResponse.Types.Cell
                    {
                        Environment = one.Environment,
                        Enabled = one.Flag.Enabled,
                        Audience = Asked.Cut(one.Flag.Audience),
                        Exceptions = { one.Exceptions },
                    }),
                },
            });
}
