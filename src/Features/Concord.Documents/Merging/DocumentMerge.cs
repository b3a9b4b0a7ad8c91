using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Documents.Merging;

/// <summary>
/// Merges two edits of one text, key by key. A list counts as one value, because a mix of two edits would be a list
/// that nobody wrote. The keys decide what the result must mean. Its text is a merge of the lines if that has these
/// keys. Otherwise it is the text of one writer with the keys of the other, and <see cref="TextLoss"/> checks it.
/// </summary>
public static class DocumentMerge
{
    /// <param name="Document">Null if the configuration stays withdrawn.</param>
    /// <param name="Kept">The keys that were taken over from the other person.</param>
    /// <param name="Collisions">Keys that both changed. If there are any, nothing was merged.</param>
    public sealed record Result(
        ConfigDocument? Document,
        IReadOnlyList<string> Kept,
        IReadOnlyList<KeyCollision> Collisions
    )
    {
        /// <summary>A change of comments or spacing that the document lacks. The caller must tell the writer.</summary>
        public TextLoss? Loss { get; init; }
    }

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
        bool keepsTheirText = false,
        Action? checkpoint = null
    )
    {
        settled = settled?.WithoutSplitLists() ?? ConflictResolution.None;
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
            old = settings.Of(before, ConfigLimits.MergedKeyCharacters);
            their = settings.Of(theirs, ConfigLimits.MergedKeyCharacters);
            your = settings.Of(yours, ConfigLimits.MergedKeyCharacters);
        }
        catch (ConfigException)
        {
            // Another version of the server stored a text that this one cannot read, or the keys are too long.
            return new(null, [], [new("", Whole(before), Whole(theirs), Whole(yours))]);
        }

        var (theirChanges, yourChanges) = (Changes(old, their), Changes(old, your));
        if (theirChanges.Count == 0 && yours == before)
        {
            return new(theirs, [], []);
        }

        // The lines of both could have such a key twice.
        var isKeyShared = theirChanges.Intersect(yourChanges, KeyText.Identity).Any();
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
            // A choice for one key of a branch decides all of it. So the changes of both writers are shown.
            // The second writer's keys come first, because an error lists only so many and they need a choice.
            var shown = colliding.Union(Colliding(yourChanges, theirChanges), KeyText.Identity);
            return new(null, [], Collisions(shown, old, their, your));
        }

        var kept = different.Intersect(theirChanges.Concat(GivenUp(settled, different)), KeyText.Identity).ToList();
        if (!isKeyShared && !keepsTheirText && ByLines(path, settings, before, theirs, yours, kept) is { } whole)
        {
            return new(whole, kept, []);
        }

        var (first, second) = (TextLoss.Side.Of(theirs, old, their), TextLoss.Side.Of(yours, old, your));
        var best = keepsTheirText ? InTheirs() : InYours();
        if (best is not { Loss: null })
        {
            Result?[] both = [best, keepsTheirText ? InYours() : InTheirs()];
            best = both.OfType<Result>().MinBy(static one => (int?)one.Loss?.Kind ?? -1);
        }

        return best switch
        {
            null => new(null, [], Collisions(different, old, their, your)),
            { Loss: { Kind: LossKind.Content } loss } => Refused(before, theirs, yours, loss),
            _ => best,
        };

        Result? InYours() => Checked(second, first, Apply(path, settings, yours, theirs, kept, checkpoint));

        // A writer who has only set keys has no text of their own that could be lost.
        Result? InTheirs() =>
            Checked(
                first,
                keepsTheirText ? second with { Document = before ?? theirs } : second,
                Apply(path, settings, theirs, yours, different.Except(kept, KeyText.Identity).ToList(), checkpoint)
            );

        Result? Checked(TextLoss.Side host, TextLoss.Side guest, ConfigDocument? merged) =>
            merged is null
                ? null
                : new(merged, kept, [])
                {
                    Loss = TextLoss.Find(before, host, guest, merged, settled.Mine.Concat(settled.Theirs), checkpoint),
                };
    }

    /// <summary>A list is one collision, because an index may mean another element on each side.</summary>
    public static List<KeyCollision> Collisions(
        IEnumerable<string> keys,
        Dictionary<string, Written> before,
        Dictionary<string, Written> theirs,
        Dictionary<string, Written> yours
    )
    {
        var sides = Array.ConvertAll([before, theirs, yours], static one =>
            one.Keys.ToLookup(UnitOf, KeyText.Identity)
        );
        return
        [
            .. from unit in keys.Select(UnitOf).Distinct(KeyText.Identity)
            select sides.All(side => side[unit].All(key => key.Length == unit.Length))
                ? Of(unit)
                : new KeyCollision(
                    unit,
                    ListText.Of(unit, sides[0][unit], before, key => Of(key).Before),
                    ListText.Of(unit, sides[1][unit], theirs, key => Of(key).Theirs),
                    ListText.Of(unit, sides[2][unit], yours, key => Of(key).Yours)
                ),
        ];

        KeyCollision Of(string key) =>
            CollisionOf(
                key,
                before.GetValueOrDefault(key),
                theirs.GetValueOrDefault(key),
                yours.GetValueOrDefault(key)
            );
    }

    /// <summary>Marks the differences that the texts do not show: a type, and a new override in YAML.</summary>
    public static KeyCollision CollisionOf(string key, Written before, Written theirs, Written yours)
    {
        Written[] sides = [before, theirs, yours];
        return new(key, Shown(before), Shown(theirs), Shown(yours));

        string? Shown(Written side) =>
            side.IsInherited ? $"{side.Text} (inherited)"
            : side.Type == ScalarKind.Text
            && sides.Any(one => one.Text == side.Text && one.Type is ScalarKind.Number or ScalarKind.Boolean)
                ? $"\"{side.Text}\""
            : side.Text;
    }

    /// <summary>The keys whose values differ, in byte order.</summary>
    public static List<string> Changes(Dictionary<string, Written> before, Dictionary<string, Written> after) =>
        before
            .Keys.Union(after.Keys, KeyText.Identity)
            .Where(key => before.GetValueOrDefault(key) != after.GetValueOrDefault(key))
            .Order(KeyText.ByteOrder)
            .ToList();

    /// <summary>A collision of the whole texts, because their merge would lose a change.</summary>
    public static Result Refused(
        ConfigDocument? before,
        ConfigDocument? theirs,
        ConfigDocument? yours,
        TextLoss loss
    ) => new(null, [], [new("", Whole(before), Whole(theirs), Whole(yours)) { Loss = loss.Change }]);

    /// <summary>The merge of the lines. Null if there is none, or if its keys are not the expected ones.</summary>
    private static ConfigDocument? ByLines(
        ConfigPath path,
        ComparedSettings settings,
        ConfigDocument? before,
        ConfigDocument theirs,
        ConfigDocument yours,
        List<string> kept
    )
    {
        if (
            before?.Format != yours.Format
            || theirs.Format != yours.Format
            || LineMerge.Of(before.Text, theirs.Text, yours.Text) is not { } text
        )
        {
            return null;
        }

        var (expected, values) = (settings.Of(yours), settings.Of(theirs));
        kept.ForEach(key => expected[key] = values.GetValueOrDefault(key));
        var decides = (yours.KeepsReferences is true) == (before.KeepsReferences is true) ? theirs : yours;
        try
        {
            var merged = ConfigDocument.From(yours.Format, text) with
            {
                KeepsReferences = decides.KeepsReferences,
                HasOldRules = theirs.HasOldRules && yours.HasOldRules,
            };
            // Nobody wrote this text, so it must follow every rule of its format.
            merged.Parse(path.Name, isNew: true);
            return Changes(expected, settings.Of(merged)).Count == 0 ? merged : null;
        }
        catch (ConfigException)
        {
            return null;
        }
    }

    /// <summary>The keys that the second writer leaves to the first one.</summary>
    private static IEnumerable<string> GivenUp(ConflictResolution settled, List<string> keys) =>
        Colliding(settled.Theirs, keys).Except(Colliding(settled.Mine, keys), KeyText.Identity).Concat(settled.Theirs);

    private static string? Whole(ConfigDocument? document) => document is null ? null : $"({document.Format.Word()})";

    /// <summary>The list that the key is in; otherwise the key itself.</summary>
    public static string UnitOf(string key)
    {
        var at = 0;
        foreach (var range in key.AsSpan().Split(KeyText.Separator))
        {
            var part = key.AsSpan(range);
            if (at > 0 && part is [>= '0' and <= '9', ..] && !part.ContainsAnyExceptInRange('0', '9'))
            {
                return key[..(at - 1)];
            }

            at += part.Length + 1;
        }

        return key;
    }

    /// <summary>The keys of the second list that equal a key of the first, or lie above or below one.</summary>
    public static List<string> Colliding(IEnumerable<string> theirs, List<string> yours)
    {
        var units = theirs.Select(UnitOf).ToHashSet(KeyText.Identity);
        // The first keys may be a writer's choices, with any number of parts. A set of their groups would grow with the
        // square of their length.
        var sorted = units.Order(KeyText.Identity).ToList();
        return yours.FindAll(key =>
            UnitOf(key) is var unit && (KeyText.Upwards(unit).Any(units.Contains) || Holds(unit))
        );

        bool Holds(string group)
        {
            var prefix = group + KeyText.Separator;
            var found = sorted.BinarySearch(prefix, KeyText.Identity);
            var next = found < 0 ? ~found : found;
            return group.Length > 0 && next < sorted.Count && KeyText.IsAtOrBelow(sorted[next], group);
        }
    }

    /// <summary>
    /// The document with the changes. Null if its format does not allow them, or if another key would change too.
    /// </summary>
    internal static ConfigDocument? Apply(
        ConfigPath path,
        ComparedSettings settings,
        ConfigDocument document,
        ConfigDocument source,
        List<string> changes,
        Action? checkpoint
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
                : path.IsImports ? DocumentEditor.Edit(document, path.Name, set, removed, checkpoint)
                : CopiedValues.Edit(document, source, path.Name, set, removed, inherited, checkpoint);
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
