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

    /// <param name="mayShow">False for a value that must be hidden.</param>
    /// <returns>Also whether Concord's answer has secrets that could not be compared.</returns>
    public (List<Difference> Differences, bool HasMasks) Compare(
        string path,
        Func<string, bool> mayShow,
        Func<string?, bool> hasMask
    )
    {
        if (Old is null || Now is null)
        {
            var reason = Now is null ? "Only the old server has this name." : $"Only Concord has this name.{Cause}";
            return (Old is null && Now is null ? [] : [new(path, "", null, null, reason)], false);
        }

        if (Old.Text is not null && Old.Text == Now.Text)
        {
            return ([], false);
        }

        var hasMasks = Now.Values.Any(one => hasMask(one.Text));
        if (Old.Text is null || Now.Text is null)
        {
            return (Keys(Old.Values, Now.Values), hasMasks);
        }

        var keys = Parsed(Old.Text) is { } before && Parsed(Now.Text) is { } after ? Keys(before, after) : [];
        return (
            keys.Count > 0 || hasMasks
                ? keys
                : [new(path, "", null, null, $"The old server sends another text.{Cause}")],
            hasMasks
        );

        List<Difference> Keys(IReadOnlyList<ForeignValue> oldValues, IReadOnlyList<ForeignValue> newValues)
        {
            var (old, now) = (ByKey(oldValues), ByKey(newValues));
            var differences = new List<Difference>();
            foreach (var key in old.Keys.Union(now.Keys))
            {
                var (was, current) = (old.GetValueOrDefault(key), now.GetValueOrDefault(key));
                if (AreEqual(was, current) || (was is not null && hasMask(current?.Text)))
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
            && (!mayShow(text) || MayHoldSecret().IsMatch(text) || ValueCheck.IsSensitive(new([new(key)], text)));
    }

    private static Dictionary<string, ForeignValue?> ByKey(IEnumerable<ForeignValue> values) =>
        values
            .GroupBy(static one => one.Key)
            .ToDictionary(static one => one.Key, static ForeignValue? (one) => one.Last());

    /// <summary>Java writes the number 1.10 as 1.1.</summary>
    private static bool AreEqual(ForeignValue? old, ForeignValue? now) =>
        old?.Text == now?.Text || (NumberOf(old) is { } number && number == NumberOf(now));

    private static decimal? NumberOf(ForeignValue? value) =>
        value is { Kind: ScalarKind.Number, Text: var text }
        && decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
        && (number != 0 || !text.Any(static digit => digit is >= '1' and <= '9'))
            ? number
            : null;

    /// <summary>A document within a value can have credentials under keys of its own.</summary>
    [GeneratedRegex(@"\n|passw|pwd|secret|token|key", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex MayHoldSecret();

    /// <summary>Only to name the keys that differ. Null for a text without keys.</summary>
    private List<ForeignValue>? Parsed(string text)
    {
        // A single line may be a password with '=' in it, and keys are printed.
        var format = Contents.FormatOf(Path.GetExtension(Name))
            ?? (text.Trim().Contains('\n', StringComparison.Ordinal) ? Contents.Guess(text) : ConfigFormat.Text);
        try
        {
            return format is ConfigFormat.Yaml or ConfigFormat.Json or ConfigFormat.Properties
                ? ForeignValues.Of(Name, text, format)
                : null;
        }
        catch (MigrationException)
        {
            return null;
        }
    }
}
