using System.Text.RegularExpressions;
using Concord.Server.Configs.Documents;
using Concord.Server.Configs.Editing;
using Concord.Server.Configs.Model;
using Concord.Server.Configs.Releases;

namespace Concord.Server.Configs.Edits;

/// <summary>
/// Merges two edits of one text, key by key. A list counts as one value, because a mix of two edits would be a list
/// that nobody wrote. The result is the text of the second writer, with the first writer's keys set in it. If only the
/// first writer has changed comments, the first writer's text gets the keys of the second.
/// </summary>
internal static partial class DocumentMerge
{
    /// <param name="Document">Null if the configuration stays withdrawn.</param>
    /// <param name="Kept">The keys that were taken over from the other person.</param>
    /// <param name="Collisions">Keys that both changed. If there are any, nothing was merged.</param>
    public sealed record Result(
        ConfigDocument? Document,
        IReadOnlyList<string> Kept,
        IReadOnlyList<KeyCollision> Collisions
    );

    /// <param name="before">The document that both started from. Null if there was none.</param>
    /// <param name="settled">What the second writer has decided about collisions.</param>
    /// <param name="keepsTheirText">
    /// The second writer has only set keys. So the format and the order of the first writer's text stay.
    /// </param>
    public static Result Merge(
        ConfigPath path,
        ConfigDocument? before,
        ConfigDocument? theirs,
        ConfigDocument? yours,
        ConflictResolution? settled = null,
        bool keepsTheirText = false
    )
    {
        settled ??= ConflictResolution.None;
        if (settled.Mine.Contains(""))
        {
            return new(yours, [], []);
        }

        if (settled.Theirs.Contains(""))
        {
            return new(theirs, [], []);
        }

        if (theirs == before || theirs == yours)
        {
            return new(yours, [], []);
        }

        if (theirs is null || yours is null)
        {
            return yours == before
                ? new(theirs, [], [])
                : new(null, [], [new("", Whole(before), Whole(theirs), Whole(yours))]);
        }

        var settings = new ComparedSettings(path, before, theirs, yours);
        Dictionary<string, Written> old,
            their,
            your;
        try
        {
            (old, their, your) = (settings.Of(before), settings.Of(theirs), settings.Of(yours));
        }
        catch (ConfigException)
        {
            // Another version of the server stored a text that this one cannot read.
            return new(null, [], [new("", Whole(before), Whole(theirs), Whole(yours))]);
        }

        var (theirChanges, yourChanges) = (Changes(old, their), Changes(old, your));
        if (theirChanges.Count == 0 && yours == before)
        {
            return new(theirs, [], []);
        }

        if (ChangesOnlyXmlText(before, theirs, theirChanges) || ChangesOnlyXmlText(before, yours, yourChanges))
        {
            return new(null, [], [new("", Whole(before), Whole(theirs), Whole(yours))]);
        }

        var different = theirChanges
            .Union(yourChanges, KeyText.Identity)
            .Where(key => !ComparedSettings.Agree(key, old, their, your))
            .ToList();
        var disputed = different.Select(UnitOf).ToHashSet(KeyText.Identity);
        theirChanges.RemoveAll(key => !disputed.Contains(UnitOf(key)));
        yourChanges.RemoveAll(key => !disputed.Contains(UnitOf(key)));
        theirChanges = theirChanges.Except(Colliding(settled.Mine, theirChanges), KeyText.Identity).ToList();
        yourChanges = yourChanges.Except(Colliding(settled.Theirs, yourChanges), KeyText.Identity).ToList();
        var colliding = Colliding(theirChanges, yourChanges);
        if (colliding.Count > 0)
        {
            return new(null, [], colliding.Select(Collision).ToList());
        }

        var kept = different.Intersect(theirChanges.Concat(GivenUp(settled, different)), KeyText.Identity).ToList();
        var merged =
            keepsTheirText || OnlyTheyCommented(before, theirs, yours)
                ? InTheirs() ?? InYours()
                : InYours() ?? InTheirs();
        return merged is null ? new(null, [], different.ConvertAll(Collision)) : new(merged, kept, []);

        ConfigDocument? InYours() => Apply(path, settings, yours, theirs, kept);

        ConfigDocument? InTheirs() =>
            Apply(path, settings, theirs, yours, different.Except(kept, KeyText.Identity).ToList());

        KeyCollision Collision(string key) => new(key, Shown(old, key), Shown(their, key), Shown(your, key));

        // Without the remark, a new override would look like no change.
        static string? Shown(Dictionary<string, Written> side, string key) =>
            IsInherited(side, key) ? $"{side[key].Text} (inherited)" : side.GetValueOrDefault(key).Text;
    }

    /// <summary>The keys whose values differ, in byte order.</summary>
    public static List<string> Changes(Dictionary<string, Written> before, Dictionary<string, Written> after) =>
        before
            .Keys.Union(after.Keys, KeyText.Identity)
            .Where(key => before.GetValueOrDefault(key) != after.GetValueOrDefault(key))
            .Order(KeyText.ByteOrder)
            .ToList();

    /// <summary>The comments that a document has, and the one that it was made from does not have.</summary>
    public static IEnumerable<string> NewComments(ConfigDocument? before, ConfigDocument? after) =>
        Comments(after).Except(Comments(before), StringComparer.Ordinal);

    /// <summary>
    /// True for a change of XML that no key shows. It cannot be set in another text, and it may matter to the program
    /// that reads the file, as the order of logging rules does.
    /// </summary>
    private static bool ChangesOnlyXmlText(ConfigDocument? before, ConfigDocument after, List<string> changes) =>
        before is not null && after != before && after.Format == ConfigFormat.Xml && changes.Count == 0;

    /// <summary>
    /// The keys that the second writer leaves to the first one. If the choices within one list differ, each choice
    /// applies only to its own key.
    /// </summary>
    private static IEnumerable<string> GivenUp(ConflictResolution settled, List<string> keys) =>
        Colliding(settled.Theirs, keys).Except(Colliding(settled.Mine, keys), KeyText.Identity).Concat(settled.Theirs);

    private static bool OnlyTheyCommented(ConfigDocument? before, ConfigDocument theirs, ConfigDocument yours) =>
        theirs.Format == yours.Format
        && theirs.KeepsReferences == yours.KeepsReferences
        && !Comments(theirs).SequenceEqual(Comments(before))
        && Comments(yours).SequenceEqual(Comments(before));

    private static IEnumerable<string> Comments(ConfigDocument? document) =>
        Comment().Matches(document?.Text ?? "").Select(static found => found.Value.Trim());

    /// <summary>
    /// What looks like a comment in any format. A value that looks like one does no harm: the keys of the result are
    /// the same in both texts.
    /// </summary>
    [GeneratedRegex(@"(?<!\S)(?:[#;!]|//|/\*|<!--).*")]
    private static partial Regex Comment();

    private static string? Whole(ConfigDocument? document) => document is null ? null : $"({document.Format.Word()})";

    /// <summary>The list that the key is in; otherwise the key itself.</summary>
    public static string UnitOf(string key)
    {
        var at = 0;
        foreach (var part in key.Split(KeyText.Separator))
        {
            if (at > 0 && part.Length > 0 && part.All(char.IsAsciiDigit))
            {
                return key[..(at - 1)];
            }

            at += part.Length + 1;
        }

        return key;
    }

    /// <summary>The keys of the second list that equal a key of the first, or lie above or below one.</summary>
    private static List<string> Colliding(IEnumerable<string> theirs, List<string> yours)
    {
        var units = theirs.Select(UnitOf).ToHashSet(KeyText.Identity);
        var holders = units.SelectMany(Holders).ToHashSet(KeyText.Identity);
        return yours.FindAll(key =>
            UnitOf(key) is var unit
            && (units.Contains(unit) || holders.Contains(unit) || Holders(unit).Any(units.Contains))
        );
    }

    private static IEnumerable<string> Holders(string key)
    {
        for (var at = key.LastIndexOf(KeyText.Separator); at > 0; at = key.LastIndexOf(KeyText.Separator, at - 1))
        {
            yield return key[..at];
        }
    }

    /// <summary>
    /// The document with the changes. Null if its format does not allow them, or if another key would change too.
    /// </summary>
    private static ConfigDocument? Apply(
        ConfigPath path,
        ComparedSettings settings,
        ConfigDocument document,
        ConfigDocument source,
        List<string> changes
    )
    {
        var values = settings.Of(source);
        var expected = settings.Of(document);
        // Only what somebody wrote is copied. An inherited value has to follow from that.
        var inherited = changes.FindAll(key => IsInherited(values, key) || IsInherited(expected, key));
        var removed = changes.FindAll(key => !values.ContainsKey(key) && !IsInherited(expected, key));
        var set = changes
            .FindAll(key => values.ContainsKey(key) && !IsInherited(values, key))
            .ConvertAll(key => KeyValuePair.Create(key, values[key].Text!));
        foreach (var key in changes)
        {
            expected[key] = values.GetValueOrDefault(key);
        }

        try
        {
            var edited =
                changes.Count == 0 ? document
                : path.IsImports ? DocumentEditor.Edit(document, path.Name, set, removed)
                : CopiedValues.Edit(document, source, path.Name, set, removed, inherited);
            return Changes(expected, settings.Of(edited)).Count == 0 ? edited : null;
        }
        catch (ConfigException)
        {
            return null;
        }
    }

    private static bool IsInherited(Dictionary<string, Written> settings, string key) =>
        settings.GetValueOrDefault(key).IsInherited;
}
