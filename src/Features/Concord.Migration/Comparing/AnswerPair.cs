using System.Globalization;
using System.Text.RegularExpressions;
using Concord.Documents.Formats;
using Concord.Migration.Input;
using Concord.Migration.Model;
using Concord.Migration.Planning;
using Concord.Migration.Serving;

namespace Concord.Migration.Comparing;

/// <summary>What a client gets under one name: keys, or a text.</summary>
internal sealed record ClientAnswer(IReadOnlyList<ForeignValue> Values, string? Text = null)
{
    /// <summary>Apollo sends a text as the key 'content'.</summary>
    public const string TextKey = "content";

    public static ClientAnswer? OfText(string? text) => text is null ? null : new([new(TextKey, text)], text);
}

/// <summary>The answers of the old server and of Concord for one name. Null is "not found".</summary>
internal sealed partial record AnswerPair(string Name, ClientAnswer? Old, ClientAnswer? Now)
{
    /// <summary>Why the old server may have other values than its export.</summary>
    public string Cause { get; init; } = "";

    /// <summary>A difference outside the values, such as in the type.</summary>
    public string? OtherDifference { get; init; }

    /// <summary>Why Concord may lack the name, and what to do.</summary>
    public string IfMissing { get; init; } = "Migrate it, or leave it out with --exclude.";

    /// <param name="mayShow">False for a value that must be hidden.</param>
    /// <returns>Also whether Concord's answer has secrets that could not be compared.</returns>
    public (List<Difference> Differences, bool HasMasks) Compare(
        string path,
        Func<string, bool> mayShow,
        IStoredSecrets secrets
    )
    {
        if (Old is null || Now is null)
        {
            var reason = Now is null
                ? $"Only the old server has this name. {IfMissing}"
                : $"Only Concord has this name.{Cause}";
            return ([new(path, "", null, null, reason)], false);
        }

        if (Old.Text is not null && Now.Text is not null && Old.Text == secrets.Reveal(Now.Text))
        {
            return ([], false);
        }

        var hasMasks = Now.Values.Any(one => secrets.HasMask(secrets.Reveal(one.Text)));
        if (Old.Text is null || Now.Text is null)
        {
            return (Keys(Old.Values, Now.Values), hasMasks);
        }

        // A secret has quotes of its own, so only the keys of such a text can be equal.
        var keys =
            Parsed(Old.Text) is { } before && Parsed(Now.Text) is { } after && before.Count == after.Count
                ? before.Zip(after, Keys).SelectMany(static found => found).ToList()
                : null;
        var isDecided = keys is [_, ..] || hasMasks || (keys is not null && secrets.HasMask(Now.Text));
        return (
            isDecided ? keys ?? [] : [new(path, "", null, null, $"The old server sends another text.{Cause}")],
            hasMasks
        );

        List<Difference> Keys(IReadOnlyList<ForeignValue> oldValues, IReadOnlyList<ForeignValue> newValues)
        {
            var (old, now) = (ByKey(oldValues), ByKey(newValues));
            var differences = new List<Difference>();
            foreach (var key in old.Keys.Union(now.Keys))
            {
                var (was, current) = (old.GetValueOrDefault(key), now.GetValueOrDefault(key));
                var clear = current is { } stored ? stored with { Text = secrets.Reveal(stored.Text) } : current;
                if (AreEqual(was, clear) || (was is not null && clear is { } unknown && secrets.HasMask(unknown.Text)))
                {
                    continue;
                }

                var isHidden = IsSecret(key, was?.Text) || IsSecret(key, current?.Text);
                differences.Add(
                    new(path, key, Shown(was), Shown(current), $"The old server sends another value.{Cause}")
                );

                string? Shown(ForeignValue? value) => value is not null && isHidden ? ValueCheck.Hidden : value?.Text;
            }

            return differences;
        }

        bool IsSecret(string key, string? text) =>
            text is not null
            && (
                !mayShow(text)
                || secrets.HasMask(text)
                || MayHoldSecret().IsMatch(text)
                || ValueCheck.IsSensitive(new([new(key)], text))
            );
    }

    private static Dictionary<string, ForeignValue?> ByKey(IEnumerable<ForeignValue> values) =>
        values
            .GroupBy(static one => one.Key)
            .ToDictionary(static one => one.Key, static ForeignValue? (one) => one.Last());

    /// <summary>
    /// Concord sends a decimal as a number only if it has the shortest spelling. Then a client reads 0.0001 as it has
    /// read Java's 1.0E-4. It gets 1.10 as a text, which is not 1.1.
    /// </summary>
    private static bool AreEqual(ForeignValue? old, ForeignValue? now) =>
        old?.Text == now?.Text
        || (
            (old, now) is ({ Kind: ScalarKind.Number, Text: var before }, { Kind: ScalarKind.Number, Text: var after })
            && after.Contains('.', StringComparison.Ordinal)
            && double.TryParse(before, CultureInfo.InvariantCulture, out var number)
            && number.ToString(CultureInfo.InvariantCulture) == after
        );

    /// <summary>A document within a value can have credentials under keys of its own.</summary>
    [GeneratedRegex(@"\n|passw|pwd|secret|token|key", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex MayHoldSecret();

    /// <summary>The keys of each document, because a client may use only some. Null for a text without keys.</summary>
    private List<List<ForeignValue>>? Parsed(string text)
    {
        // A single line may be a password with '=' in it, and keys are printed.
        var format = Contents.FormatOf(Path.GetExtension(Name))
            ?? (text.Trim().Contains('\n', StringComparison.Ordinal) ? Contents.Guess(text) : ConfigFormat.Text);
        var documents = format switch
        {
            ConfigFormat.Yaml => ForeignYaml.Split(text),
            ConfigFormat.Properties => JavaProperties.Split(text),
            ConfigFormat.Json => [text],
            _ => null,
        };
        try
        {
            return documents?.Select(one => ForeignValues.Of(Name, one, format)).ToList();
        }
        catch (MigrationException)
        {
            return null;
        }
    }
}
