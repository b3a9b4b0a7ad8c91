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
public sealed record Remark(string Source, string Text);

/// <summary>The model that every reader fills.</summary>
public sealed class SourceSet
{
    private readonly OrderedDictionary<ConfigPath, SourceView> _views = [];
    private readonly List<Remark> _notes = [];
    private readonly List<Remark> _leftOut = [];
    private readonly List<Remark> _doubts = [];
    private readonly List<SourceSection> _sections = [];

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

    internal void Note(string source, string text) => _notes.Add(new(source, text));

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

    internal void LeaveOut(string source, string reason) => _leftOut.Add(new(source, reason));

    internal void Add(SourceView view)
    {
        if (!_views.TryAdd(view.Path, view))
        {
            throw new MigrationException(
                $"{_views[view.Path].Stack[^1].Origin} and {view.Stack[^1].Origin} would both become {view.Path}.",
                "Rename one of them, or leave it out with --exclude of 'concord migrate'."
            );
        }
    }

    /// <summary>The name of an application in Concord. A change other than case gets a note.</summary>
    internal string Application(string name)
    {
        var valid = Names.Application(name);
        if (!valid.Equals(name, StringComparison.OrdinalIgnoreCase))
        {
            Note(name, $"This name is reserved or not valid in Concord. Services must ask for '{valid}'.");
        }

        return valid;
    }
}
