using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Migration.Model;

/// <summary>What one service got from the old system, in one environment.</summary>
/// <param name="Stack">All documents that it got, lowest first.</param>
/// <param name="Own">Those that belong at this path. The others are defaults or imports.</param>
public sealed record SourceView(
    ConfigPath Path,
    IReadOnlyList<SourceDocument> Stack,
    IReadOnlyList<SourceDocument> Own,
    IReadOnlyList<Import> Imports
)
{
    /// <summary>The application names and the profiles that its service sent. Null for shared settings.</summary>
    public (string[] Applications, string[] Profiles)? Request { get; init; }
}

/// <summary>A message about a part of the export.</summary>
public sealed record Remark(string Source, string Text)
{
    /// <summary>It says that some services may get other settings than before.</summary>
    public bool IsDifference { get; init; }
}

/// <summary>The model that every reader fills.</summary>
public sealed class SourceSet
{
    private readonly OrderedDictionary<ConfigPath, SourceView> _views = [];
    private readonly List<Remark> _notes = [];
    private readonly List<Remark> _leftOut = [];
    private readonly List<Remark> _doubts = [];
    private readonly List<SourceSection> _sections = [];

    /// <summary>The names in Concord, by those of the old system.</summary>
    private readonly Dictionary<string, string> _applications = new(Names.Comparer);
    private readonly HashSet<string> _takenApplications = [];

    /// <summary>The views whose path another one has.</summary>
    private readonly List<SourceView> _colliding = [];

    public string System { get; init; } = "";

    /// <summary>The environment of the settings that name none.</summary>
    public string Base { get; init; } = ConfigNames.DefaultEnvironment;

    /// <summary>In the order of their files.</summary>
    public IReadOnlyList<SourceSection> Sections => _sections;

    /// <summary>What the export does not decide. A wrong guess would give services other values.</summary>
    public IEnumerable<Remark> Doubts => _doubts.Distinct();

    public IReadOnlyCollection<SourceView> Views => _views.Values;

    public IEnumerable<Remark> Notes => _notes.Distinct();

    public IEnumerable<Remark> LeftOut => _leftOut.Distinct();

    /// <summary>Earlier names whose documents must go, because the export has their content elsewhere.</summary>
    internal HashSet<string> Superseded { get; } = [];

    /// <summary>The names that the export replaces or removes.</summary>
    internal IEnumerable<string> OwnNames => _sections.Select(static one => one.File.Name).Concat(Superseded);

    internal void Note(string source, string text) => _notes.Add(new(source, text));

    internal void NoteDifference(string source, string text) => _notes.Add(new(source, text) { IsDifference = true });

    internal void Doubt(string source, string text) => _doubts.Add(new(source, text));

    /// <summary>Records that clients read a document as a part of this file.</summary>
    /// <param name="text">Null if it is the document's original.</param>
    internal SourceDocument Name(
        SourceFile file,
        SourceDocument document,
        string profiles = "",
        ConfigDocument? text = null
    )
    {
        _sections.Add(new(file, document, text ?? document.Original!, profiles));
        return document with { Section = _sections[^1] };
    }

    internal void LeaveOut(string source, string reason, bool isDifference = false) =>
        _leftOut.Add(new(source, reason) { IsDifference = isDifference });

    internal void Add(SourceView view)
    {
        if (_views.TryAdd(view.Path, view))
        {
            return;
        }

        // Without foreign names, the path is all that a service has to find its settings.
        _colliding.Add(
            _sections.Count > 0
                ? view
                : throw new MigrationException(
                    $"{_views[view.Path].Stack[^1].Origin} and {view.Stack[^1].Origin} would both become {view.Path}.",
                    "Rename one of them, or leave it out with --exclude of 'concord migrate'."
                )
        );
    }

    /// <summary>Call it after the reader, when each section has its home.</summary>
    internal void Complete()
    {
        foreach (var view in _colliding.Where(static one => one.Own.Count > 0))
        {
            var path = view.Path with
            {
                Name = Names.Apart(view.Path.Name, view.Own[^1].Section?.File.Name ?? view.Own[^1].Origin),
            };
            var staying = _views[view.Path].Own.Select(static one => one.Section);
            foreach (
                var section in view
                    .Own.Select(static one => one.Section)
                    .Except(staying)
                    .Where(one => one?.Home == view.Path)
            )
            {
                section!.Home = path;
            }

            _views.TryAdd(path, view with { Path = path });
            Note(view.Own[^1].Origin, $"Another document has {view.Path}, so this one is {path}.");
        }

        _colliding.Clear();
        RemoveTooLarge();
    }

    /// <summary>Changes all views, also their paths. Null removes one.</summary>
    internal void ChangeViews(Func<SourceView, SourceView?> change)
    {
        var changed = _views.Values.Select(change).OfType<SourceView>().ToList();
        _views.Clear();
        changed.ForEach(view => _views.Add(view.Path, view));
    }

    /// <summary>The name of an application in Concord. A change other than case gets a note.</summary>
    internal string Application(string name)
    {
        if (_applications.TryGetValue(name, out var known))
        {
            return known;
        }

        var valid = Names.Application(name);
        if (!_takenApplications.Add(valid) && ForeignSystems.All.Contains(System))
        {
            valid = Names.Apart(valid, name);
        }

        _applications[name] = valid;
        if (!valid.Equals(name, StringComparison.OrdinalIgnoreCase))
        {
            Note(name, $"This name is reserved or not valid in Concord. Services must ask for '{valid}'.");
        }

        return valid;
    }

    /// <summary>Clients must not get half a file, so all its sections go.</summary>
    private void RemoveTooLarge()
    {
        var large = _sections.FindAll(static one => KeyText.Bytes(one.Text.Content) > ConfigLimits.DocumentBytes);
        if (large.Count == 0)
        {
            return;
        }

        large.ForEach(one =>
            Doubt(
                one.Source.Origin,
                $"It is not migrated, because it has more than {ConfigLimits.DocumentBytes} bytes. Divide it."
            )
        );
        var files = large.Select(static one => one.File.Name).ToHashSet();
        var origins = _sections
            .Where(one => files.Contains(one.File.Name))
            .Select(static one => one.Source.Origin)
            .ToHashSet();
        _sections.RemoveAll(one => files.Contains(one.File.Name));
        ChangeViews(view =>
            Rest(view.Stack) is [_, ..] stack ? view with { Stack = stack, Own = Rest(view.Own) } : null
        );

        List<SourceDocument> Rest(IEnumerable<SourceDocument> documents) =>
            [.. documents.Where(one => !origins.Contains(one.Origin))];
    }
}
