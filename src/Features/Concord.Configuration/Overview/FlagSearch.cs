using Concord.Configuration.Approvals;
using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Releases;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Shared.Conventions;
using Cell = Concord.Protocol.V1.SearchFlagsResponse.Types.Cell;
using Row = Concord.Protocol.V1.SearchFlagsResponse.Types.Row;

namespace Concord.Configuration.Overview;

/// <summary>Lists the flags of many applications, and says who may switch them.</summary>
internal sealed class FlagSearch(ConfigState state, ViewResolver resolver)
{
    private const int EnvironmentsMax = 50;
    private const int OverlaysMax = 20;
    private const int UnreadableMax = 10;

    private static readonly TimeSpan SettlesAfter = TimeSpan.FromDays(30);

    /// <summary>The documents that the flags of each application come from.</summary>
    private readonly Dictionary<string, HashSet<PublishedHead>> _sources = [];

    /// <summary>The flags that some users or instances of an environment get, and others do not.</summary>
    private readonly HashSet<string> _divided = new(KeyText.Identity);
    private readonly List<ConfigPath> _staged =
    [
        .. state.StagedPaths().Where(static path => path.Name == FlagDocuments.Name),
    ];
    private readonly List<string> _unreadable = [];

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

    public SearchFlagsResponse Read(SearchFlagsRequest request, DateTimeOffset now)
    {
        var matches = OverviewFields.Words(request.Text, "text");
        var first = request.After.Split(' ')[0];
        var all = state
            .Items(ConfigKeys.AllHeads)
            .Select(ConfigKeys.PathOfHead)
            .OfType<ConfigPath>()
            .Concat(_staged)
            .Where(path => path.Name == FlagDocuments.Name && state.Rights.MayRead(path))
            .GroupBy(static path => path.Application)
            .Where(documents => string.CompareOrdinal(documents.Key, first) >= 0)
            .OrderBy(static documents => documents.Key, StringComparer.Ordinal)
            .Where(MayMatch)
            .SelectMany(documents => RowsOf(documents.Key))
            .Where(row => matches($"{row.Application} {row.Name} {row.Description} {row.Owner}"));
        var page = new Page(OverviewFields.Limit(request.Limit, 100, 500), request.After);
        var (rows, next) = page.Of(all, static row => $"{row.Application} {row.Name}");
        var ages = new FlagAges(state);
        foreach (var row in rows)
        {
            var sources = _sources[row.Application];
            row.Created = ages.Created(sources, row.Name);
            row.Changed = ages.Changed(sources, row.Name);
            if (
                !_divided.Contains($"{row.Application} {row.Name}")
                && ages.RulesChanged(sources, row.Name) is { } since
                && since.TimeUnixMs <= (now - SettlesAfter).ToUnixTimeMilliseconds()
            )
            {
                row.Settled = since;
            }
        }

        return new()
        {
            Rows = { rows },
            Next = next,
            Unreadable = { _unreadable.Take(UnreadableMax) },
        };

        // Comparing the texts is far cheaper than resolving each environment.
        bool MayMatch(IGrouping<string, ConfigPath> documents) =>
            request.Text.Length == 0
            || documents.Any(_staged.Contains)
            || matches(
                $"{documents.Key} {string.Concat(documents.Select(one => state.PublishedDocument(one)?.Content))}"
            );
    }

    private IEnumerable<Row> RowsOf(string application) =>
        AffectedScopes
            .Environments(state, application)
            .Union(
                _staged
                    .Where(path =>
                        path.Application == application && path.Environment != ConfigNames.DefaultEnvironment
                    )
                    .Select(static path => path.Environment)
            )
            .Take(EnvironmentsMax)
            .Where(environment => state.Rights.MayReadSome(application, environment))
            .SelectMany(environment => CellsOf(application, environment))
            .GroupBy(static one => one.Flag.Name, KeyText.Identity)
            .OrderBy(static same => same.Key, StringComparer.Ordinal)
            .Select(same => new Row
            {
                Application = application,
                Name = same.Key,
                Description = OverviewFields.Cut(same.Max(static one => one.Flag.Description)!),
                Owner = OverviewFields.Cut(same.Max(static one => one.Flag.Owner)!),
                Cells = { same.Select(static one => one.Cell) },
            });

    /// <summary>A flag that only an overlay or the canaries have is off for everybody else.</summary>
    private IEnumerable<(FlagInfo Flag, Cell Cell)> CellsOf(string application, string environment)
    {
        var key = FlagSet.KeyOf(new(application, environment, FlagDocuments.Name, Labels.Empty));
        var selection = new ViewSelection(state, new(key));
        if (!selection.Layers.Access.IsGrantedTo(state.Rights))
        {
            _unreadable.Add($"{application}/{environment}");
            return [];
        }

        var (usual, others) = (FlagSet.Of(resolver.Inspect(state, selection)), OthersOf(selection).ToList());
        AddSources(application, selection.Layers);
        var all = others.SelectMany(static one => one.Flags.All).Concat(usual.All).Select(static one => one.Name);
        _divided.UnionWith(
            from name in all
            let result = FlagSummary.ResultForAll(usual.Find(name))
            where result is null || others.Exists(one => FlagSummary.ResultForAll(one.Flags.Find(name)) != result)
            select $"{application} {name}"
        );
        return from flag in usual
                .All.Concat(others.SelectMany(static one => one.Flags.All))
                .DistinctBy(static one => one.Name, KeyText.Identity)
            let info = FlagSummary.Of(flag)
            let isOn = usual.Find(flag.Name)?.IsEnabled == true
            select (
                info,
                new Cell
                {
                    Environment = environment,
                    Enabled = isOn,
                    Audience = OverviewFields.Cut(info.Audience),
                    Exceptions =
                    {
                        others
                            .Where(one => (one.Flags.Find(flag.Name)?.IsEnabled ?? false) != isOn)
                            .Select(static one => one.Who),
                    },
                }
            );
    }

    /// <summary>A removed document has changed its flags too. A share gives no history.</summary>
    private void AddSources(string application, ViewLayers view)
    {
        var removed = view
            .Scopes.Where(scope => scope.Application == application)
            .SelectMany(scope => state.Heads(application, scope.Environment))
            .Where(static head => head.Removed);
        _sources.TryAdd(application, []);
        _sources[application]
            .UnionWith(
                view.Layers.Select(static layer => layer.Head)
                    .Concat(removed)
                    .Where(head => head.Path.Name == FlagDocuments.Name && state.Rights.MayRead(head.Path))
            );
    }

    /// <summary>The instances of an environment that may have other flags than the rest.</summary>
    private IEnumerable<(string Who, FlagSet Flags)> OthersOf(ViewSelection usual)
    {
        foreach (var labels in usual.Layers.Selectors.Distinct().Take(OverlaysMax))
        {
            var labelled = new ViewSelection(state, new(usual.Key.With(labels)));
            if (labelled.Layers.Access.IsGrantedTo(state.Rights))
            {
                AddSources(usual.Key.Application, labelled.Layers);
                yield return (labels.Text, FlagSet.Of(resolver.Inspect(state, labelled)));
            }
        }

        if (
            !_staged.Exists(path => usual.Layers.Scopes.Contains(new(path.Application, path.Environment)))
            || usual.Layers.Scopes.Select(state.StagedIn).FirstOrDefault(static one => one is not null)
                is not { } rollout
        )
        {
            yield break;
        }

        var canaries = state.ForCanaries(rollout.Release);
        foreach (
            var labels in ViewLayers
                .Of(canaries, usual.Key)
                .Selectors.Distinct()
                .Take(OverlaysMax)
                .Prepend(Labels.Empty)
        )
        {
            if (
                ResolvedView.Of(canaries, usual.Key.With(labels)) is var staged
                && staged.Access.IsGrantedTo(state.Rights)
            )
            {
                var with = labels.IsEmpty ? "" : $" with {labels.Text}";
                yield return ($"the canaries of rollout {rollout.Release}{with}", FlagSet.Of(staged));
            }
        }
    }
}
