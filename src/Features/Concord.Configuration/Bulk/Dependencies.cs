using System.Text.RegularExpressions;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Bulk;

/// <summary>
/// Finds the changed documents that must be published together: those that decide the same key of some view, directly
/// or through references, and those that a schema accepts only together. Each key then depends on one group at most, so
/// it has its old or its new value in whichever order the groups are published.
/// </summary>
internal sealed partial class Dependencies
{
    private readonly ChangeContext _context;
    private readonly Groups<ConfigPath> _groups = new();
    private readonly ILookup<Scope, DocumentChange> _byScope;
    private readonly Dictionary<ConfigPath, TouchedKeys> _touched = [];
    private readonly Dictionary<Scope, List<Reference>> _references = [];

    /// <param name="context">Has all changes of the files.</param>
    /// <param name="outdated">Other changes of the same documents, which a review may still publish.</param>
    public Dependencies(ChangeContext context, IReadOnlyDictionary<ConfigPath, DocumentChange> outdated)
    {
        _context = context;
        foreach (var change in context.Change.Documents.Where(one => outdated.ContainsKey(one.Path)))
        {
            _touched[change.Path] = TouchedKeys.Of(change).Or(TouchedKeys.Of(outdated[change.Path]));
        }

        _byScope = context.Change.Documents.ToLookup(static one => ScopeOf(one.Path));
        if (context.Change.Documents.Count < 2)
        {
            return;
        }

        var views = ReachedViews.ScopesOf(context).Select(scope => (scope, Changes: JoinIn(scope))).ToList();
        JoinForeignNames();

        // A schema judges the parts that the groups will become, so it comes last.
        var parts = context
            .Change.Paths.GroupBy(GroupOf)
            .GroupBy(static group => string.Join(' ', group.Select(ScopeOf).Distinct()))
            .SelectMany(static (part, number) => part.SelectMany(static group => group, (_, path) => (path, number)))
            .ToDictionary();
        views.ForEach(view => JoinBySchema(view.scope, [.. view.Changes.GroupBy(one => parts[one.Path])]));
    }

    private ConfigState[] States => [_context.Baseline, _context.After];

    public static Scope ScopeOf(ConfigPath path) => new(path.Application, path.Environment);

    /// <summary>The same path for all documents that depend on each other.</summary>
    public ConfigPath GroupOf(ConfigPath path) => _groups.Of(path);

    /// <summary>The name in <c>${name}</c>. If a reference is nested in it, the part before that.</summary>
    [GeneratedRegex(@"(?<!\$)\$\{(?<name>[^${}]*)(?=(?<nested>\$)?)")]
    private static partial Regex ReferenceStart();

    private static IEnumerable<string> AtOrAbove(string key) => KeyText.Upwards(key).Append(TouchedKeys.Everything);

    /// <summary>
    /// True if the first document is the higher layer in every view of the application that has both.
    /// </summary>
    private static bool IsAbove(ConfigPath upper, ConfigPath lower, string application) =>
        upper.Application != lower.Application
            ? upper.Application == application
            : upper.Name == lower.Name
                && upper.Environment != ConfigNames.DefaultEnvironment
                && lower is { Environment: ConfigNames.DefaultEnvironment, IsOverlay: false };

    /// <summary>
    /// It takes all configurations and overlays as one view, because an instance may combine any of them.
    /// </summary>
    /// <returns>The changes that reach the scope.</returns>
    private List<DocumentChange> JoinIn(Scope scope)
    {
        _context.Before.Checkpoint();
        var key = new ViewKey(scope.Application, scope.Environment, [ConfigNames.DefaultName], Labels.Empty);
        var sides = States.Select(state => ViewLayers.Find(state, key)).OfType<ViewLayers>().ToList();
        var imports = sides.SelectMany(static side => side.FoundImports).ToHashSet();
        var sources = sides.SelectMany(static side => side.Scopes).Distinct().ToList();
        var changes = sources.SelectMany(source => _byScope[source]).Where(one => IsLayer(one.Path)).ToList();
        if (changes.Count < 2)
        {
            return changes;
        }

        // A new environment has no old values to run on while its new defaults and imports wait.
        var isNew = _context.Baseline.Heads(scope.Application, scope.Environment).All(static head => head.Removed);
        Join(changes.Where(one => isNew && one.Before is null));

        var byKey = (
            from change in changes
            from touched in change.Path.IsImports ? KeysOfImports(sides, sources) : Touched(change).Changed
            select (touched, change)
        ).ToLookup(static one => one.touched, static one => one.change);
        JoinByKeys(scope, byKey);
        JoinByReferences([.. sources.SelectMany(ReferencesIn).Where(one => IsLayer(one.Path))], byKey);

        // A list of imports replaces that of the defaults, and needs the documents that it names.
        var moved = MovedImports(sides);
        var lists = changes.FindAll(static one => one.Path.IsImports);
        Join(
            lists.Count == 0
                ? []
                : lists.Concat(changes.Where(one => moved.Contains(new(one.Path.Application, one.Path.Name))))
        );
        return changes;

        bool IsLayer(ConfigPath path) =>
            path.Application == scope.Application || imports.Contains(new(path.Application, path.Name));
    }

    private void JoinByKeys(Scope scope, ILookup<string, DocumentChange> byKey)
    {
        var pairs =
            from changes in byKey
            from above in AtOrAbove(changes.Key)
            from one in changes
            from other in byKey[above]
            where above != changes.Key || !(Hides(one, other, above) || Hides(other, one, above))
            select (one.Path, Other: other.Path);
        foreach (var (one, other) in pairs)
        {
            _groups.Join([one, other]);
        }

        bool Hides(DocumentChange upper, DocumentChange lower, string key) =>
            IsAbove(upper.Path, lower.Path, scope.Application) && Touched(upper).Overridden.Contains(key);
    }

    /// <summary>A key with references is decided by all keys that it leads to, in any version of any layer.</summary>
    private void JoinByReferences(List<Reference> references, ILookup<string, DocumentChange> byKey)
    {
        var targets = references.ToLookup(static one => one.Key);
        var keys = byKey.Select(static one => one.Key).Union(targets.Select(static one => one.Key)).ToList();
        foreach (var start in targets)
        {
            _context.Before.Checkpoint();
            var (reached, waiting) = (new HashSet<string> { start.Key }, new Stack<string>([start.Key]));
            while (waiting.TryPop(out var key))
            {
                foreach (var next in targets[key].SelectMany(Candidates).Where(reached.Add))
                {
                    waiting.Push(next);
                }
            }

            Join(reached.SelectMany(AtOrAbove).SelectMany(key => byKey[key]));
        }

        IEnumerable<string> Candidates(Reference one) =>
            one.IsPrefix ? keys.Where(key => key.StartsWith(one.Target, StringComparison.Ordinal)) : [one.Target];
    }

    /// <summary>Joins all changes of a view if one part of them alone would violate the schema there.</summary>
    private void JoinBySchema(Scope scope, List<IEnumerable<DocumentChange>> batches)
    {
        var changes = batches.SelectMany(static one => one).ToList();
        if (batches.Count < 2 || changes.DistinctBy(one => GroupOf(one.Path)).Count() < 2)
        {
            return;
        }

        // A view or a schema that cannot be read joins nothing. The validation of each part reports it.
        _ = Attempt.Of(() =>
        {
            var isProposed = _context.Change.Schemas.TryGetValue(scope.Application, out var proposed);
            if ((isProposed ? proposed : StoredSchema.Find(_context.Before, scope.Application)) is not { } schema)
            {
                return;
            }

            var check = new SchemaCheck(schema.Compile(), static _ => false);
            var views = ReachedViews.In(scope, States).ToList();
            var partial = batches
                .Select(batch =>
                    _context.Before.With(batch.Select(static one => new PlannedChange(one.Path, one.After)))
                )
                .Where(state => state.Heads(scope.Application, scope.Environment).Count > 0)
                .SelectMany(Violations)
                .ToList();
            Join(partial.Count > 0 && partial.Except(Violations(_context.After)).Any() ? changes : []);

            IEnumerable<(ViewKey, string, string)> Violations(ConfigState state) =>
                from view in views
                where ViewLayers.Find(state, view) is not null
                from one in check.Of(state, ResolvedView.Of(state, view))
                select (view, one.Violation.Key, one.Violation.Demand);
        });
    }

    /// <summary>The name that another system's clients ask for comes and goes together with its documents.</summary>
    private void JoinForeignNames()
    {
        var changes = _context.Change.Documents;
        var byMain = changes.ToLookup(static one => one.Path.Main);
        foreach (var list in changes.Where(static one => NameList.IsList(one.Path)))
        {
            var (before, after) = (PartsOf(list.Path, list.Before), PartsOf(list.Path, list.After));
            before.SymmetricExceptWith(after);
            Join(before.SelectMany(one => byMain[one.Part.Main]).Append(list));
        }

        // A list that cannot be read names nothing, and is refused by its own validation.
        static HashSet<(string Name, ConfigPath Part)> PartsOf(ConfigPath path, ConfigDocument? list)
        {
            List<ForeignDocument> names = [];
            _ = Attempt.Of(() => names = list is null ? [] : NameList.Parse(path, list.Parse(path.Name)));
            return [.. names.SelectMany(static name => name.Parts, static (name, part) => (name.Name, part.Path))];
        }
    }

    /// <summary>The imports that come or go. If the order of the others changes, all.</summary>
    private static HashSet<Import> MovedImports(List<ViewLayers> sides)
    {
        var (before, after) = (sides[0].FoundImports, sides[^1].FoundImports);
        var staying = before.Intersect(after).ToList();
        return [.. before.Union(after).Except(staying.SequenceEqual(after.Intersect(before)) ? staying : [])];
    }

    /// <summary>A changed list of imports touches all keys of the documents that it moves.</summary>
    private IEnumerable<string> KeysOfImports(List<ViewLayers> sides, List<Scope> sources)
    {
        var moved = MovedImports(sides);
        return (
            from source in sources
            from state in States
            from head in state.Heads(source.Application, source.Environment)
            where moved.Contains(new(source.Application, head.Path.Name))
            from key in KeyHistory.Settings(head.Path, state.Document(head)).Keys
            select TouchedKeys.Fold(key)
        ).Distinct();
    }

    private TouchedKeys Touched(DocumentChange change) =>
        _touched.GetValueOrDefault(change.Path) ?? (_touched[change.Path] = TouchedKeys.Of(change));

    /// <summary>Those of the published documents and of the files.</summary>
    private List<Reference> ReferencesIn(Scope scope) =>
        _references.GetValueOrDefault(scope)
        ?? (
            _references[scope] = [
                .. from version in States
                    .SelectMany(
                        state => state.Heads(scope.Application, scope.Environment),
                        static (state, head) => (head.Path, Document: state.Document(head))
                    )
                    .Distinct()
                where version.Document is { KeepsReferences: not true }
                where version.Document!.Content.Contains("${", StringComparison.Ordinal)
                from setting in KeyHistory.Settings(version.Path, version.Document)
                from match in ReferenceStart().Matches(setting.Value.Text ?? "")
                select new Reference(
                    version.Path,
                    TouchedKeys.Fold(setting.Key),
                    TouchedKeys.Fold(match.Groups["name"].Value),
                    match.Groups["nested"].Success
                ),
            ]
        );

    private void Join(IEnumerable<DocumentChange> changes) => _groups.Join(changes.Select(static one => one.Path));

    /// <param name="IsPrefix">The rest of the target's name is another reference.</param>
    private sealed record Reference(ConfigPath Path, string Key, string Target, bool IsPrefix);
}
