namespace Concord.Configuration.Bulk;

/// <summary>Disjoint sets (union-find). An item that was never joined is a group of its own.</summary>
internal sealed class Groups<T>
    where T : notnull
{
    private readonly Dictionary<T, T> _parents = [];

    /// <summary>The item that stands for the whole group.</summary>
    public T Of(T item)
    {
        while (_parents.TryGetValue(item, out var parent))
        {
            // Skipping a level keeps later searches short.
            item = _parents[item] = _parents.GetValueOrDefault(parent, parent);
        }

        return item;
    }

    public void Join(IEnumerable<T> items)
    {
        var roots = items.Select(Of).Distinct().ToList();
        foreach (var root in roots.Skip(1))
        {
            _parents[root] = roots[0];
        }
    }
}
