using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Input;
using Concord.Migration.Model;

namespace Concord.Migration.Planning;

/// <summary>
/// Makes the documents that give each service its old values. A layer gets its own settings, and a copy of each value
/// that Concord's precedence would get wrong.
/// </summary>
public sealed class Planner
{
    private const int KeysShown = 5;

    private const string WithoutNames =
        "The clients of the old system get merged settings, not their documents. For those, you must be an owner of "
        + $"{NameList.Application}.";

    private const string StaysMerged =
        "The settings are here already, merged by an earlier migration, and stay so. "
        + "Add --force to give the clients of the old system their own documents.";

    private static readonly ConfigDocument Empty = new(ConfigFormat.Yaml, "") { KeepsReferences = true };

    private readonly List<PlannedDocument> _documents = [];
    private readonly List<Remark> _notes = [];
    private readonly TargetState _state;

    /// <summary>Why a layer is too large to store. That is one difference, instead of one for each key.</summary>
    private readonly Dictionary<ConfigPath, string> _tooLarge = [];

    private Planner(TargetState state) => _state = state;

    /// <param name="state">What Concord has already. The planned documents are put into it.</param>
    /// <param name="progress">Gets the number of finished views. It can cancel by throwing.</param>
    /// <exception cref="MigrationException">A document cannot be written.</exception>
    public static MigrationPlan Plan(SourceSet source, TargetState state, Action<int>? progress = null) =>
        Plan(source, state, keepsMerged: false, progress);

    /// <summary>
    /// As <see cref="Plan(SourceSet, TargetState, Action{int})"/>, but it repeats a migration that has no foreign
    /// names: each layer is one merged document.
    /// </summary>
    public static MigrationPlan PlanMerged(SourceSet source, TargetState state, Action<int>? progress = null) =>
        Plan(source, state, keepsMerged: true, progress);

    private static MigrationPlan Plan(SourceSet source, TargetState state, bool keepsMerged, Action<int>? progress)
    {
        Placement.AvoidOtherNames(source, state);
        Placement.RemoveNestedImports(source, state);
        var planner = new Planner(state);
        var imported = source.Views.SelectMany(static view => view.Imports).ToHashSet();
        var lowestFirst = source
            .Views.OrderBy(view => !imported.Contains(new(view.Path.Application, view.Path.Name)))
            .ThenBy(static view => (view.Path.IsOverlay, view.Path.Environment != ConfigNames.DefaultEnvironment));
        var migrated = source.Views.Select(static view => view.Path.Application).ToHashSet();
        foreach (var importer in state.ImportersOf(migrated).Except(migrated))
        {
            planner._notes.Add(new(importer, "It is not in the export, but imports settings that the export changes."));
        }

        if (keepsMerged)
        {
            planner._notes.Add(new(NameList.Application, StaysMerged));
        }

        var needsNames = source.Sections.Count > 0 && !keepsMerged;
        if (needsNames && state.AcceptsForeignNames)
        {
            NameDetails.Decide(source, state);
        }

        var (names, layout) =
            needsNames && state.AcceptsForeignNames
                ? (new NamePlanner(source, state), new SectionLayout(source, state))
                : (null, null);
        planner.AddImports(source.Views);
        var expected = new List<(SourceView View, List<Setting> Settings)>();
        foreach (var view in lowestFirst)
        {
            expected.Add((view, Precedence.Resolve(Named(view.Stack, view.Path))));
            if (layout is null)
            {
                planner.AddDocument(view, expected[^1].Settings);
            }
            else
            {
                planner.AddSections(view, expected[^1].Settings, layout);
            }

            progress?.Invoke(expected.Count);
        }

        planner.AddEnvironments(source.Views);
        planner.AddMissingImports(source.Views);
        List<Difference> differences =
        [
            .. source.Doubts.Select(static one => new Difference(one.Source, "", null, null, one.Text)),
            .. planner._tooLarge.Select(static one => new Difference(one.Key.Text, "", null, null, one.Value)),
            .. expected
                .Where(one => !planner._tooLarge.ContainsKey(one.View.Path))
                .SelectMany(one => ValueCheck.Differences(one.View, one.Settings, state)),
            .. layout is not null ? planner.AddNames(source, layout, names!)
            : needsNames ? [new(NameList.Application, "", null, null, WithoutNames)]
            : [],
        ];
        return new(
            planner._documents,
            expected.Sum(static one => one.Settings.Count),
            differences,
            [.. source.Notes, .. planner._notes]
        )
        {
            Names = [.. layout?.Names().Select(static one => one.Name) ?? []],
            Earlier = names,
        };
    }

    private static IEnumerable<SourceDocument> Named(IEnumerable<SourceDocument> documents, ConfigPath path) =>
        documents.Select(one => one.IsText ? one.Select(text => text with { Parts = [new(path.Name)] }) : one);

    /// <summary>An environment needs its own list only if it imports more than the defaults.</summary>
    private void AddImports(IEnumerable<SourceView> views)
    {
        var lists = views.GroupBy(static view =>
            view.Path with
            {
                Name = ConfigNames.ImportsName,
                Selector = Labels.Empty,
            }
        );
        foreach (var list in lists.OrderBy(static list => list.Key.Environment != ConfigNames.DefaultEnvironment))
        {
            var (needed, present) = (list.SelectMany(static view => view.Imports).ToList(), _state.ImportsOf(list.Key));
            if (needed.Except(present).Any() || (needed.Count > 0 && _state.Has(list.Key)))
            {
                AddList(list.Key, present.Union(needed));
            }
        }
    }

    /// <summary>
    /// If an application has settings in some environments but no defaults, the server takes any other environment for
    /// a mistake. One that has only shared settings therefore gets its own list of imports.
    /// </summary>
    private void AddEnvironments(IEnumerable<SourceView> views)
    {
        var withSettings = _state.ApplicationsWith(ConfigNames.DefaultName);
        foreach (
            var view in views.Where(static one =>
                one is { Path: { Name: ConfigNames.DefaultName, IsOverlay: false }, Imports.Count: > 0 }
            )
        )
        {
            var (path, list) = (view.Path, view.Path with { Name = ConfigNames.ImportsName });
            ConfigPath[] serving = [path, list, path with { Environment = ConfigNames.DefaultEnvironment }];
            if (
                withSettings.Contains(path.Application)
                && !Array.Exists(serving, one => _state.Has(one) || _state.SectionsOf(one).Count > 0)
            )
            {
                AddList(list, _state.ImportsOf(list));
            }
        }
    }

    /// <summary>A release refuses an import that has nothing in an environment, as with only other profiles.</summary>
    private void AddMissingImports(IEnumerable<SourceView> views)
    {
        var imported = views.SelectMany(
            static view => view.Imports,
            static (view, import) =>
                new ConfigPath(import.Application, view.Path.Environment, import.Name, Labels.Empty)
        );
        foreach (var path in imported.Where(path => !_state.LayersOf(path).Any(_state.Has)))
        {
            Add(new(path, Empty, []));
        }
    }

    private void AddList(ConfigPath path, IEnumerable<Import> imports) =>
        Add(new(path, new(ConfigFormat.Yaml, string.Concat(imports.Select(static import => $"- {import}\n"))), []));

    private void AddDocument(SourceView view, List<Setting> expected)
    {
        var written = Named(view.Own, view.Path)
            .SelectMany(static one => one.Settings)
            .Select(static one => one.Key)
            .ToHashSet(KeyText.Identity);
        var settings = Select(view.Path, view.Path, expected, written);
        if (settings.Count > 0 || view.Own.Count > 0)
        {
            Write(view, settings, written);
        }
    }

    /// <summary>
    /// Copies go into a section of their own, because the clients of the old system must not get them.
    /// </summary>
    private void AddSections(SourceView view, List<Setting> expected, SectionLayout layout)
    {
        var (path, hadMain) = (Sections.CopiesOf(view.Path), _state.Has(view.Path));
        var hasOwn = layout.Arrange(view, hasMain: true);
        if (hadMain && !hasOwn && !layout.IsOfOtherName(view.Path) && RepeatsOnly(view.Path, expected))
        {
            // The document has only copies from an earlier migration. They would hide all later edits.
            Add(new(view.Path, Empty, []));
        }

        var (copies, wrong) = Copies();

        // A copy cannot correct the main document, which lies above it.
        var hasMain = wrong == 0 || !hasOwn || !(layout.Arrange(view, hasMain: false) && Copies().Wrong < wrong);
        if (wrong > 0)
        {
            layout.Arrange(view, hasMain);
            copies = Copies().Settings;
        }

        _state.Remove(path);
        if (copies.Count > 0)
        {
            Write(view with { Path = path, Own = [] }, copies, []);
        }

        // An empty document replaces that of an earlier migration, or shows that an environment exists.
        if (
            hadMain
                ? !hasMain
                : view.Own.Count > 0
                    && !_state.Has(view.Path)
                    && _state.SectionsOf(view.Path).TrueForAll(static one => one.IsConditional)
        )
        {
            Add(new(view.Path, Empty, []));
        }

        (List<Setting> Settings, int Wrong) Copies()
        {
            _state.Put(path, Empty);
            var settings = Select(view.Path, path, expected, []);
            var actual = _state.Effective(view.Path, (path, DocumentWriter.TreeOf(settings)));
            return (settings, expected.Count(one => !ValueCheck.IsIn(one, actual)));
        }
    }

    private bool RepeatsOnly(ConfigPath path, List<Setting> expected)
    {
        var values = expected.ToLookup(static one => one.Key, static one => one.Text, KeyText.Identity);
        return Contents.SettingsOf(_state.Document(path)!.Parse(path.Name), []).ToList() is [_, ..] own
            && own.TrueForAll(one => values[one.Key].Contains(one.Text));
    }

    /// <returns>What the clients of the old system get differently.</returns>
    private List<Difference> AddNames(SourceSet source, SectionLayout layout, NamePlanner names)
    {
        var named = layout.Names().ToList();
        _documents.AddRange(layout.Documents());
        _notes.AddRange(
            layout.Unreadable.Select(static one => new Remark(
                one.Source.Origin,
                "Concord cannot read these keys as they are written. "
                    + "The text is kept for the old clients, and Concord's own get a copy. Edit both."
            ))
        );
        foreach (
            var document in layout
                .Replaced.Where(path => !_state.Has(path))
                .Select(static path => new PlannedDocument(path, Empty, []))
                .Concat(names.Lists(named))
                .ToList()
        )
        {
            Add(document);
        }

        var check = new ClientCheck(_state);
        return
        [
            .. named.SelectMany(one => check.OfName(one.Name, one.Sections)),
            .. source.System == ForeignSystems.Spring
                ? source.Views.SelectMany(view => check.OfSpringService(view, source.Base))
                : [],
            .. PublicNamespaces.Undecided(source, check.Names),
            .. PublicNamespaces.WithoutOwner(source, check.Names, _state),
            .. names.Differences(),
        ];
    }

    private void Write(SourceView view, List<Setting> settings, HashSet<string> written)
    {
        var copied = settings
            .Where(one => !written.Contains(one.Key))
            .Select(static one => $"'{one.ListOrKey}'")
            .Distinct()
            .ToList();
        if (copied.Count > 0)
        {
            var keys =
                string.Join(", ", copied.Take(KeysShown))
                + (copied.Count > KeysShown ? $" and {copied.Count - KeysShown} more" : "");
            _notes.Add(new(view.Path.Text, $"It repeats {keys} from other layers, to keep the old precedence."));
        }

        ConfigDocument document;
        bool losesComments;
        try
        {
            document = DocumentWriter.Write(view, settings, out losesComments);
        }
        catch (MigrationException e) when (e.InnerException is ConfigException { Error.Code: ConfigErrorCode.TooLarge })
        {
            _tooLarge[view.Path.Main] = e.Message;
            return;
        }

        if (losesComments)
        {
            _notes.Add(new(view.Path.Text, "It is written anew, without the comments of its source."));
        }

        var sensitive = settings
            .Where(ValueCheck.IsSensitive)
            .ToLookup(static one => one.IsSecret, static one => one.Key);
        Add(
            new(view.Path, document, [.. view.Own.Select(static one => one.Origin).Distinct()])
            {
                Secrets = [.. sensitive[true]],
                Credentials = [.. sensitive[false]],
            }
        );
    }

    /// <summary>Adds the values that come out wrong, until none is left. A copied value can hide another one.</summary>
    /// <param name="layer">The document of the view that gets them.</param>
    private List<Setting> Select(ConfigPath path, ConfigPath layer, List<Setting> expected, HashSet<string> written)
    {
        var storable = expected
            .GroupBy(static one => one.Key, static (_, same) => same.Last(), KeyText.Identity)
            .ToList();
        var lists = storable
            .Where(static one => one.Parts.Any(static part => part.IsIndex))
            .Select(static one => one.ListOrKey)
            .ToHashSet(KeyText.Identity);
        var units = storable.ConvertAll(one =>
            (Setting: one, Unit: one.Groups().FirstOrDefault(lists.Contains, one.Key))
        );
        var chosen = units
            .Where(one => written.Contains(one.Setting.Key))
            .Select(static one => one.Unit)
            .ToHashSet(KeyText.Identity);
        while (true)
        {
            var settings = units.Where(one => chosen.Contains(one.Unit)).Select(static one => one.Setting).ToList();
            var (actual, before) = (_state.Effective(path, (layer, DocumentWriter.TreeOf(settings))), chosen.Count);
            chosen.UnionWith(units.Where(one => !ValueCheck.IsIn(one.Setting, actual)).Select(static one => one.Unit));
            if (chosen.Count == before)
            {
                return settings;
            }
        }
    }

    private void Add(PlannedDocument planned)
    {
        _documents.Add(planned);
        _state.Put(planned.Path, planned.Document);
    }
}
