using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Environments;

/// <param name="IsRestricted">The caller may not read it, so it is not compared.</param>
public sealed record ComparedColumn(Scope Scope, long Release, bool IsRestricted, bool HasOverlays);

/// <param name="Value">Null if the key is not set.</param>
public readonly record struct ComparedCell(string? Value, bool IsNull, bool IsInherited, bool HoldsSecret)
{
    public ScalarKind Type { get; init; }

    /// <summary>Each environment has its own masks, and only decrypting could tell whether they are equal.</summary>
    internal (string?, ScalarKind) Compared =>
        (SecretMask.IsIn(Value) ? SecretMask.Replace(Value!, static _ => SecretMask.Hidden) : Value, Type);
}

public sealed record ComparedRow(
    string Name,
    string Key,
    ComparedCell[] Cells,
    bool Differs,
    StayReason Stays = StayReason.None
);

/// <param name="Name">Null compares all configurations.</param>
public sealed record ComparisonQuery(
    IReadOnlyList<Scope> Columns,
    string? Name,
    Labels Labels,
    SettingsPage Page,
    bool OnlyDifferent
);

/// <summary>The effective values of several environments, side by side.</summary>
public sealed record EnvironmentComparison(
    IReadOnlyList<ComparedColumn> Columns,
    IReadOnlyList<ComparedRow> Rows,
    int Found,
    int Total,
    int Different
)
{
    private const int ColumnsMax = 32;
    private const int CellBytes = 100;

    internal static EnvironmentComparison Of(ConfigStore store, ConfigState state, ComparisonQuery query)
    {
        if (query.Columns.Count is 0 or > ColumnsMax)
        {
            throw Refusal.Invalid(
                $"{query.Columns.Count} environments cannot be compared.",
                "columns",
                $"Name 1 to {ColumnsMax}."
            );
        }

        var columns = query.Columns.Select(scope => Column(state, scope, query)).ToList();
        var readable = columns.Where(static one => !one.IsRestricted).Select(static one => one.Scope).ToList();
        var marked = readable
            .Select(static one => one.Application)
            .Distinct()
            .Select(name => EnvironmentKeys.Of(state, name).Patterns())
            .ToList();
        var (page, found, total, different) = (query.Page, 0, 0, 0);
        var rows = NamesOf(state, readable, query.Name)
            .SelectMany(name => RowsOf(state, columns, name, query.Labels))
            .Where(CountAndFilter)
            .Select(row =>
                row with
                {
                    Stays =
                        row.Cells.Any(static cell => cell.HoldsSecret) ? StayReason.Secret
                        : marked.Exists(one => one.Includes(row.Key)) ? StayReason.EnvironmentKey
                        : StayReason.None,
                }
            );
        var listed = store
            .Retain(rows, static row => row.Cells.Sum(static cell => CellBytes + (2L * cell.Value?.Length ?? 0)))
            .ToList();
        return new(columns, listed, found, total, different);

        bool CountAndFilter(ComparedRow row)
        {
            (total, different) = (total + 1, different + (row.Differs ? 1 : 0));
            return (row.Differs || !query.OnlyDifferent)
                && (
                    page.Contains.Length == 0
                    || row.Cells.Any(cell => page.Includes(new(row.Key, cell.Value ?? "", default), state.Checkpoint))
                )
                && ++found > page.Skip
                && (page.Limit == 0 || found - page.Skip <= page.Limit);
        }
    }

    /// <summary>The default configuration has the imports, so it always counts.</summary>
    internal static List<string> NamesOf(ConfigState state, IReadOnlyList<Scope> scopes, string? only)
    {
        var names = scopes
            .SelectMany(one => ViewKey.OfAll(state, one.Application, one.Environment).Names)
            .Order(StringComparer.Ordinal)
            .Prepend(ConfigNames.DefaultName)
            .Distinct()
            .ToList();
        return only is null ? names
            : names.Contains(only) || scopes.Count == 0 ? [only]
            : throw Existence.UnknownConfiguration(
                state,
                new(scopes[0].Application, scopes[0].Environment, only, Labels.Empty),
                ""
            );
    }

    /// <summary>A configuration is read above the default one, because its references may lead there.</summary>
    private static ViewKey KeyOf(Scope scope, string name, Labels labels) =>
        new(
            scope.Application,
            scope.Environment,
            name == ConfigNames.DefaultName ? [name] : [ConfigNames.DefaultName, name],
            labels
        );

    private static ComparedColumn Column(ConfigState state, Scope asked, ComparisonQuery query)
    {
        state.Rights.RequireSome(asked.Application, null);
        var scope = asked with { Environment = state.Spelled(asked.Application, asked.Environment) };
        var layers = ViewLayers.Of(
            state,
            query.Name is { } name
                ? KeyOf(scope, name, query.Labels)
                : ViewKey.OfAll(state, scope.Application, scope.Environment).With(query.Labels)
        );
        if (!state.Rights.MayReadSome(scope.Application, scope.Environment) || !layers.Access.IsGrantedTo(state.Rights))
        {
            return new(asked, 0, IsRestricted: true, HasOverlays: false);
        }

        // The defaults serve any name, so a misspelt one would seem to be an environment.
        if (!layers.Layers.Any(static one => one.Kind == LayerKind.ImportedEnvironment))
        {
            Existence.RequireEnvironment(state, scope.Application, scope.Environment, "columns");
        }

        return new(scope, layers.Release, IsRestricted: false, layers.Selectors.Count > 0);
    }

    private static IEnumerable<ComparedRow> RowsOf(
        ConfigState state,
        List<ComparedColumn> columns,
        string name,
        Labels labels
    )
    {
        var cells = new Dictionary<string, ComparedCell[]>(KeyText.Identity);
        var readable = Enumerable.Range(0, columns.Count).Where(index => !columns[index].IsRestricted).ToList();
        foreach (var index in readable)
        {
            var scope = columns[index].Scope;
            var view = ResolvedView.Of(state, KeyOf(scope, name, labels));
            foreach (var setting in view.Settings)
            {
                var source = view.Layers.Layers[setting.Raw.Layer].Head.Path;
                if (name == ConfigNames.DefaultName || (source.Application, source.Name) == (scope.Application, name))
                {
                    var row = cells[setting.Key] = cells.GetValueOrDefault(setting.Key)
                        ?? new ComparedCell[columns.Count];
                    row[index] = new(
                        setting.Value,
                        setting.IsNull,
                        new Scope(source.Application, source.Environment) != scope,
                        SecretMask.IsIn(setting.Raw.Text)
                    )
                    {
                        Type = view.TypeOf(setting),
                    };
                }
            }
        }

        return cells
            .OrderBy(static one => one.Key, KeyText.ByteOrder)
            .Select(one => new ComparedRow(
                name,
                one.Key,
                one.Value,
                readable.Exists(index => one.Value[index].Compared != one.Value[readable[0]].Compared)
            ));
    }
}
