using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Model;

namespace Concord.Migration.Planning;

/// <summary>Writes the lists of foreign names, and looks after the names of earlier migrations.</summary>
internal sealed class NamePlanner
{
    public const string ChangesEarlier = "An earlier migration made it, and this one changes it.";

    private readonly SourceSet _source;
    private readonly TargetState _state;
    private readonly Dictionary<ConfigPath, List<ForeignDocument>> _lists;

    /// <summary>What services got before, in the layers that earlier migrations have named.</summary>
    private readonly Dictionary<ConfigPath, Dictionary<string, Setting>> _before;

    /// <summary>The documents that other names have, before this migration.</summary>
    private readonly Dictionary<ConfigPath, ConfigDocument?> _texts;

    private readonly List<ForeignDocument> _lost = [];

    /// <summary>Call it before the state gets any planned document.</summary>
    public NamePlanner(SourceSet source, TargetState state)
    {
        var (applications, own) = (
            source.Views.Select(static view => view.Path.Application).ToHashSet(),
            source.OwnNames.ToHashSet()
        );
        (_state, _lists) = (state, state.NameLists());
        _source = source;
        _texts = _lists
            .Values.SelectMany(static names => names)
            .Where(name => name.System != source.System || !own.Contains(name.Name))
            .SelectMany(static name => name.Parts, static (_, part) => part.Path)
            .Where(path => applications.Contains(path.Application))
            .Distinct()
            .ToDictionary(static path => path, state.Document);
        _before = _texts
            .Keys.Select(static path => path.Main)
            .Distinct()
            .ToDictionary(static path => path, path => state.Effective(path));
    }

    /// <summary>The lists that change. A name leaves the list in which an earlier migration has put it.</summary>
    public IEnumerable<PlannedDocument> Lists(IReadOnlyList<(ForeignDocument Name, List<SourceSection> Sections)> named)
    {
        var index = new ForeignIndex(named.Select(static one => one.Name));

        // Only the administrator's export says that a namespace of Apollo is public, and it never becomes private.
        var earlier = new ForeignIndex(_lists.Values.SelectMany(static names => names));
        var added = named.ToLookup(
            static one => NameList.PathFor(one.Name.System, one.Sections[0].Home!.Application, one.Sections[0].Base!),
            one =>
                earlier.Find(one.Name.System, one.Name.Name) is { IsPublic: true }
                    ? one.Name with
                    {
                        IsPublic = true,
                    }
                    : one.Name
        );
        foreach (var path in _lists.Keys.Union(added.Select(static one => one.Key)))
        {
            var present = _lists.GetValueOrDefault(path) ?? [];
            var others = present.FindAll(one => index.Find(one.System, one.Name) is null);
            others.RemoveAll(one => one.System == _source.System && _source.Superseded.Contains(one.Name));

            // Its clients would get the settings of another namespace.
            _lost.AddRange(others.Where(IsReplaced));
            others.RemoveAll(IsReplaced);
            if (added.Contains(path) || others.Count < present.Count)
            {
                yield return new(
                    path,
                    NameList.Write(others.Concat(added[path]).OrderBy(static one => one.Name, StringComparer.Ordinal)),
                    []
                );
            }
        }
    }

    /// <summary>The other system keeps its exports apart. In Concord, one may be a layer of another.</summary>
    public IEnumerable<Difference> Differences() =>
        _lost
            .Select(static name => new Difference(
                name.ToString(),
                "",
                null,
                null,
                "Its document is replaced, so the name is removed. "
                    + "Add it to the export, or choose another --environment."
            ))
            .Concat(ChangedViews(_state));

    private bool IsReplaced(ForeignDocument name) =>
        name.Parts.Any(part =>
            _texts.TryGetValue(part.Path, out var before) && before?.Content != _state.Document(part.Path)?.Content
        );

    public IEnumerable<Difference> ChangedViews(TargetState state) =>
        from view in _before
        let after = state.Effective(view.Key)
        from key in view.Value.Keys.Union(after.Keys, KeyText.Identity)
        let old = view.Value.GetValueOrDefault(key)
        let now = after.GetValueOrDefault(key)
        where old?.Text != now?.Text
        select new Difference(view.Key.Text, key, ValueCheck.Shown(old), ValueCheck.Shown(now), ChangesEarlier);
}
