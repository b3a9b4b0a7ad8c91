using Concord.Documents.Model;

namespace Concord.Configuration.Model;

/// <summary>An application may have any number of documents, so a call cannot keep all their texts.</summary>
public static class HeldTexts
{
    /// <summary>Like <c>ToList</c>, but it stops before the texts of the items fill the memory.</summary>
    /// <exception cref="ConfigException">They have more than <see cref="ConfigLimits.HeldCharacters"/>.</exception>
    public static List<T> ToBoundedList<T>(
        this IEnumerable<T> items,
        Func<T, int?> characters,
        string remedy = "Name fewer targets, or single configurations."
    )
    {
        var (list, sum) = (new List<T>(), 0L);
        foreach (var item in items)
        {
            sum += characters(item) ?? 0;
            if (sum > ConfigLimits.HeldCharacters)
            {
                throw new ConfigException(
                    new ConfigError(
                        ConfigErrorCode.TooLarge,
                        $"The documents together have more than {ConfigLimits.HeldCharacters} characters.",
                        "targets",
                        remedy
                    )
                );
            }

            list.Add(item);
        }

        return list;
    }
}
