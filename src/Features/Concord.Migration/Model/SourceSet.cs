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
);

/// <summary>A message about a part of the export.</summary>
public sealed record Remark(string Source, string Text);

/// <summary>The model that every reader fills.</summary>
public sealed class SourceSet
{
    private readonly OrderedDictionary<ConfigPath, SourceView> _views = [];
    private readonly List<Remark> _notes = [];
    private readonly List<Remark> _leftOut = [];

    public IReadOnlyCollection<SourceView> Views => _views.Values;

    public IEnumerable<Remark> Notes => _notes.Distinct();

    public IEnumerable<Remark> LeftOut => _leftOut.Distinct();

    internal void Note(string source, string text) => _notes.Add(new(source, text));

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
