using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Delivery;

/// <summary>A published setting that a search has found.</summary>
public sealed record FoundSetting(PublishedHead Head, string Key, string Value);

/// <summary>
/// Finds published settings that contain every word in their key, value or path, and at least one of them in the key or
/// the value. It reads everything that the caller may read. It parses only the documents whose text may match.
/// </summary>
internal sealed class ConfigSearch(string[] words, int most)
{
    /// <exception cref="ConfigException">The search is not valid.</exception>
    public static ConfigSearch From(string text, int limit)
    {
        var words =
            text.Length > ConfigLimits.KeyCharacters
                ? []
                : text.Split(' ', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (words.Length is 0 or > ConfigLimits.SearchWords || limit is < 0 or > ConfigLimits.SearchResults)
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.InvalidRequest,
                    "The search is not valid.",
                    limit is < 0 or > ConfigLimits.SearchResults ? "limit" : "text",
                    $"Give 1 to {ConfigLimits.SearchWords} words with at most {ConfigLimits.KeyCharacters} characters, "
                        + $"and a limit of at most {ConfigLimits.SearchResults}."
                )
            );
        }

        return new(words, limit == 0 ? ConfigLimits.SearchResultsDefault : limit);
    }

    public (IReadOnlyList<FoundSetting> Found, bool More) Run(ConfigState state)
    {
        var found = new List<FoundSetting>();
        var characters = 0L;
        foreach (
            var head in state
                .AllHeads()
                .Where(head => !head.Removed && !head.Path.IsImports && state.Rights.MayRead(head.Path))
        )
        {
            state.Checkpoint();
            var elsewhere = words.Where(word => !Holds(head.Path.Text, word)).ToList();
            if (state.Document(head) is { } document && !MayHave(document, elsewhere))
            {
                continue;
            }

            var asWritten = WrittenValues.Of(state, head);
            foreach (var setting in FlatSettings.Of(state.Tree(head), one => IsFound(one, elsewhere)))
            {
                var value = setting.Value.Text;
                if (found.Count == most || characters > ConfigLimits.HeldCharacters)
                {
                    return (found, true);
                }

                characters += value.Length;
                found.Add(new(head, setting.Key, asWritten(value)));
            }
        }

        return (found, false);

        bool MayHave(ConfigDocument document, List<string> elsewhere) =>
            elsewhere.Count > 0
                ? elsewhere.TrueForAll(word => TextSearch.MayMatch(document, word))
                : Array.Exists(words, word => TextSearch.MayMatch(document, word));

        bool IsFound(FlatSetting setting, List<string> elsewhere)
        {
            // A long word that nearly matches everywhere takes seconds in one document.
            state.Checkpoint();

            var value = setting.Value.Text;
            state.ValueRead?.Invoke(value);
            return elsewhere.Count > 0
                ? elsewhere.TrueForAll(word => KeySearch.Matches(setting.Key, value, word))
                : Array.Exists(words, word => KeySearch.Matches(setting.Key, value, word));
        }

        static bool Holds(string text, string word) => text.Contains(word, StringComparison.OrdinalIgnoreCase);
    }
}
