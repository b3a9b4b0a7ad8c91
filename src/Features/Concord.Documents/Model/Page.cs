namespace Concord.Documents.Model;

/// <summary>Which part of a list is asked for.</summary>
/// <param name="Limit">The maximum number of items. 0 means all remaining items.</param>
/// <param name="After">Where the previous page ended. Empty for the first page.</param>
public readonly record struct Page(int Limit, string After)
{
    public static Page All => new(0, "");

    /// <summary>How many items are read for the page. The one after it shows that more follow.</summary>
    public int Needed => Limit is 0 or int.MaxValue ? int.MaxValue : Limit + 1;

    /// <exception cref="ConfigException">The limit is not a number of items.</exception>
    public static Page From(int limit, string after) =>
        limit >= 0
            ? new(limit, after)
            : throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.InvalidRequest,
                    $"{limit} is not a number of items.",
                    "limit",
                    "Give the maximum number of items, or leave it out to get all."
                )
            );

    /// <param name="items">Sorted by their places (ordinal).</param>
    /// <param name="place">A text that is unique to an item, and stays the same when the list changes.</param>
    /// <returns>The page, and where it ends: empty when nothing follows.</returns>
    public (IReadOnlyList<T> Items, string Next) Of<T>(IEnumerable<T> items, Func<T, string> place)
    {
        var after = After;
        var rest = after.Length == 0 ? items : items.SkipWhile(item => string.CompareOrdinal(place(item), after) <= 0);
        if (Limit == 0)
        {
            return (rest.ToList(), "");
        }

        var page = rest.Take(Needed).ToList();
        if (page.Count <= Limit)
        {
            return (page, "");
        }

        page.RemoveAt(Limit);
        return (page, place(page[^1]));
    }
}
