using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases.Impacts;

/// <summary>The instances that a change concerns, by their views.</summary>
internal sealed class FollowedViews
{
    private readonly ChangeContext _context;

    /// <param name="list">One of the lists of a census, or null.</param>
    public FollowedViews(ChangeContext context, Func<Func<ViewKey, bool>, IEnumerable<CountedInstance>>? list)
    {
        _context = context;
        var applications = list is null
            ? []
            : ReachedViews.ScopesOf(context).Select(static one => one.Application).ToHashSet();

        // A fixed release may have imports that its application has dropped since.
        var instances = list?.Invoke(view => view.Release != 0 || applications.Contains(view.Application)) ?? [];
        foreach (var family in instances.GroupBy(static one => one.View.WithStaged(0).With(Labels.Empty)))
        {
            context.Before.Checkpoint();
            if (family.Key.Release != 0)
            {
                Fixed.Add(family);
            }
            else
            {
                AddReached(family);
            }
        }
    }

    /// <summary>A key has only the labels that select an overlay, before the change or after it.</summary>
    public Dictionary<ViewKey, List<CountedInstance>> Reached { get; } = [];

    /// <summary>The clients of other systems, by the reached documents that they read.</summary>
    public Dictionary<ForeignView, List<CountedInstance>> Documents { get; } = [];

    /// <summary>All instances that follow a fixed release. A key has no labels.</summary>
    public List<IGrouping<ViewKey, CountedInstance>> Fixed { get; } = [];

    /// <summary>The view without labels and release, with the application's name for its environment.</summary>
    public ViewKey Newest(ViewKey asked) =>
        new(asked.Application, _context.After.Spelled(asked.Application, asked.Environment), asked.Names, Labels.Empty);

    private void AddDocuments(IGrouping<ViewKey, CountedInstance> view)
    {
        foreach (
            var same in view.Where(static one => !one.Parts.IsEmpty && !one.IsRefused).GroupBy(static one => one.Parts)
        )
        {
            foreach (var document in _context.Foreign.ReadBy(view.Key, same.Key))
            {
                Documents.TryAdd(document, []);
                Documents[document].AddRange(same);
            }
        }
    }

    private void AddReached(IGrouping<ViewKey, CountedInstance> family)
    {
        var plain = Newest(family.Key);
        var selectors = ((ConfigState[])[_context.Baseline, _context.After])
            .SelectMany(state => ViewLayers.Of(state, plain).Selectors)
            .Distinct()
            .ToList();
        foreach (var same in family.GroupBy(one => selectors.Count == 0 ? plain : ViewFor(one.View.Labels)))
        {
            AddDocuments(same);
            if (Reached.TryGetValue(same.Key, out var known))
            {
                known.AddRange(same);
            }
            else if (ReachedViews.IsReached(_context, same.Key))
            {
                Reached.Add(same.Key, [.. same]);
            }
        }

        ViewKey ViewFor(Labels labels) =>
            plain.With(
                labels.Only(
                    selectors
                        .Where(labels.Match)
                        .SelectMany(static one => one.Items)
                        .Select(static one => (one.Key, one.Value))
                        .ToHashSet()
                )
            );
    }
}
