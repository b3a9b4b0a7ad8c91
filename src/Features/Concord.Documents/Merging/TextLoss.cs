using System.Text.RegularExpressions;
using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Documents.Merging;

public enum LossKind
{
    Spacing,
    Comment,

    /// <summary>Anything else, such as order, quotes or an anchor. It may matter to a program.</summary>
    Content,
}

/// <summary>
/// A change of a writer that no key shows and that a merged text lacks. The search knows no format. It cuts the texts
/// into pieces, at line breaks, commas and brackets. Each piece that a writer has added or removed must be added or
/// removed in the result too, unless it only spells a changed key: the merge checks those by their values.
/// </summary>
/// <param name="Change">For people.</param>
public sealed partial record TextLoss(LossKind Kind, string Change)
{
    /// <summary>
    /// Pieces that differ between two texts. Each takes some hundred bytes in several lists. A writer who changes every
    /// line of the largest usual document causes half as many.
    /// </summary>
    private const int StepsMax = 100_000;

    /// <summary>A document, and the words in the names and values of the keys that its writer has changed.</summary>
    public sealed record Side(ConfigDocument Document, HashSet<string> Words)
    {
        public static Side Of(ConfigDocument document, Dictionary<string, Written> old, Dictionary<string, Written> now)
        {
            var texts = DocumentMerge
                .Changes(old, now)
                .SelectMany(key => new[] { key, old.GetValueOrDefault(key).Text, now.GetValueOrDefault(key).Text })
                .Select(static text => text is "" ? "null" : text ?? "");
            return new(document, texts.SelectMany(WordsOf).ToHashSet(StringComparer.OrdinalIgnoreCase));
        }
    }

    /// <summary>A piece that was added or removed, and the place of its hunk.</summary>
    /// <param name="IsCertain">False if the comparison gave up, so that the piece may be unchanged.</param>
    private readonly record struct Step(bool IsAdded, string Piece, int Start, int End, bool IsCertain)
    {
        public (bool, string) What => (IsAdded, Piece);
    }

    /// <summary>The gravest loss. Null if nothing is lost.</summary>
    /// <param name="host">The writer whose text was edited.</param>
    /// <param name="guest">The writer whose keys were set in that text.</param>
    /// <param name="decided">Keys for which somebody has chosen one side. The line of the other side may go.</param>
    public static TextLoss? Find(
        ConfigDocument? before,
        Side host,
        Side guest,
        ConfigDocument merged,
        IEnumerable<string> decided,
        Action? checkpoint
    )
    {
        if (before is not null && LostProperty(before, guest.Document, merged) is { } property)
        {
            return new(LossKind.Content, property);
        }

        var names = decided
            .SelectMany(static key => WordsOf(DocumentMerge.UnitOf(key)).TakeLast(1))
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        var both = host.Words.Concat(guest.Words).ToHashSet(StringComparer.OrdinalIgnoreCase);
        string[][] spaced = [Pieces(before), Pieces(host.Document), Pieces(guest.Document), Pieces(merged)];
        var bare = Array.ConvertAll(spaced, static pieces => pieces.Where(IsText).Select(Bare).ToArray());
        var content = Array.ConvertAll(bare, static pieces => Array.FindAll(pieces, static one => !IsComment(one)));
        try
        {
            return Lost(content).Select(static step => new TextLoss(LossKind.Content, Describe(step))).FirstOrDefault()
                ?? Lost(bare).OrderBy(static step => !IsComment(step.Piece)).Select(Comment).FirstOrDefault()
                ?? Lost(spaced).Select(Spacing).FirstOrDefault()
                ?? LostLineBreaks(before, guest.Document, merged);
        }
        catch (ConfigException)
        {
            // Nothing proves that the merged text is complete.
            return new(LossKind.Content, "changes that are too many to compare");
        }

        IEnumerable<Step> Lost(string[][] texts)
        {
            checkpoint?.Invoke();
            var (ofHost, ofGuest) = (Steps(texts[0], texts[1]), Steps(texts[0], texts[2]));
            var ofMerge = Steps(texts[1], texts[3]);
            var wanted = WithoutShared(ofGuest, Shareable(ofHost, ofGuest)).ToList();
            var missing = Without(wanted, ofMerge.Where(static step => step.IsCertain))
                .Where(step => !IsKey(step, guest.Words));

            // The editor may have undone a change of the host, for example when it removed a whole group.
            var made = ofHost.Select(static step => step.What).ToHashSet();
            var staying = ofMerge
                .Where(static step => step.IsAdded)
                .SelectMany(static step => WordsOf(step.Piece))
                .Concat(both)
                .ToHashSet(StringComparer.OrdinalIgnoreCase);
            var undone = Without(ofMerge, ofMerge.Select(Reversed).Concat(wanted))
                .Where(step => made.Contains(Reversed(step).What) && !IsKey(step, step.IsAdded ? both : staying));
            return missing.Concat(undone.Select(Reversed));
        }

        // A host who has replaced or moved a piece has not removed it.
        List<Step> Shareable(List<Step> ofHost, List<Step> ofGuest)
        {
            var own = WithoutShared(ofHost, ofGuest).Where(step => step.IsAdded && !IsKey(step, both)).ToList();
            var replaced = own.Select(static step => (step.Start, IsComment(step.Piece))).ToHashSet();
            var moved = own.Select(static step => step.Piece).ToHashSet();
            return ofHost.FindAll(step =>
                step.IsCertain
                && (
                    step.IsAdded
                    || !(moved.Contains(step.Piece) || replaced.Contains((step.Start, IsComment(step.Piece))))
                )
            );
        }

        static Step Reversed(Step step) => step with { IsAdded = !step.IsAdded };

        bool IsKey(Step step, HashSet<string> words) =>
            words.Count > 0
            && IsText(step.Piece)
            && !IsComment(step.Piece)
            && (
                WordsOf(step.Piece).All(words.Contains)
                || WordsOf(Unescaped(step.Piece)).All(words.Contains)
                || WordsOf(step.Piece).Any(names.Contains)
            );
    }

    private static string? LostProperty(ConfigDocument before, ConfigDocument written, ConfigDocument merged) =>
        written.Format != before.Format && merged.Format != written.Format ? $"the format {written.Format.Word()}"
        : (written.KeepsReferences is true) != (before.KeepsReferences is true)
        && (written.KeepsReferences is true) != (merged.KeepsReferences is true)
            ? "the meaning of '${…}'"
        : null;

    private static TextLoss? LostLineBreaks(ConfigDocument? before, ConfigDocument written, ConfigDocument merged) =>
        before is not null
        && TextChange.NewLineOf(written.Text) is var lineBreak
        && lineBreak != TextChange.NewLineOf(before.Text)
        && lineBreak != TextChange.NewLineOf(merged.Text)
            ? new(LossKind.Spacing, "the kind of line breaks")
            : null;

    private static string Describe(Step step) =>
        $"{(step.IsAdded ? "" : "the removal or move of ")}'{ConfigNames.Shorten(step.Piece)}'";

    private static TextLoss Comment(Step step) =>
        new(
            LossKind.Comment,
            IsComment(step.Piece) ? Describe(step) : $"the comments around '{ConfigNames.Shorten(step.Piece)}'"
        );

    private static TextLoss Spacing(Step step) =>
        new(
            LossKind.Spacing,
            IsText(step.Piece)
                ? $"the spacing of '{ConfigNames.Shorten(step.Piece.Trim())}'"
                : "a change of empty lines"
        );

    private static List<Step> Steps(string[] old, string[] now)
    {
        var steps = new List<Step>();
        foreach (var (start, end, added) in SequenceDiff.Of(old, now))
        {
            if (steps.Count + added.Count + (end - start) > StepsMax)
            {
                throw DocumentTree.TooLarge("The texts differ in too many places.", "Replace the whole document.");
            }

            var removed = old[start..end];
            var isCertain = !removed.Intersect(added).Any();
            steps.AddRange(added.Select(piece => new Step(true, piece, start, end, isCertain)));
            steps.AddRange(removed.Select(piece => new Step(false, piece, start, end, isCertain)));
        }

        return steps;
    }

    /// <summary>Each of <paramref name="others"/> takes away one equal step, wherever it is.</summary>
    private static IEnumerable<Step> Without(IEnumerable<Step> steps, IEnumerable<Step> others)
    {
        var left = others.CountBy(static step => step.What).ToDictionary();
        return steps.Where(step => !left.TryGetValue(step.What, out var count) || (left[step.What] = count - 1) < 0);
    }

    /// <summary>Leaves out the steps that the other writer has made too, at the same place.</summary>
    private static IEnumerable<Step> WithoutShared(List<Step> steps, List<Step> others)
    {
        var waiting = others
            .GroupBy(static step => step.What)
            .ToDictionary(static equal => equal.Key, static equal => new Queue<Step>(equal));
        return steps.Where(step => !IsShared(step));

        bool IsShared(Step step)
        {
            var equal = waiting.GetValueOrDefault(step.What);
            while (equal is { Count: > 0 } && equal.Peek().Start <= step.End)
            {
                if (equal.Dequeue().End >= step.Start)
                {
                    return true;
                }
            }

            return false;
        }
    }

    /// <summary>The pieces with the spaces before them. An empty line is an empty piece.</summary>
    private static string[] Pieces(ConfigDocument? document)
    {
        var pieces = new List<string>();
        foreach (var line in (document?.Text).AsSpan().TrimEnd().EnumerateLines())
        {
            if (line.IsWhiteSpace() && pieces.Count > 0)
            {
                pieces.Add("");
            }

            var at = 0;
            foreach (var end in PieceEnd().EnumerateMatches(line))
            {
                Add(line[at..end.Index]);
                at = end.Index + end.Length;
                Add(end.Length > 1 || line[end.Index] is '#' or ';' or '!' ? line[end.Index..at] : []);
            }

            Add(line[at..]);
        }

        return [.. pieces];

        void Add(ReadOnlySpan<char> piece)
        {
            if (!piece.IsWhiteSpace())
            {
                pieces.Add(piece.TrimEnd().ToString());
            }
        }
    }

    private static string Bare(string piece) =>
        Spaces().ReplaceEach(piece.TrimStart(), static spaces => spaces.Result("$1$2"));

    private static string Unescaped(string piece) =>
        Escape()
            .ReplaceEach(piece, static escape =>
                escape.Groups[1].Success ? $"{(char)Convert.ToInt32(escape.Groups[1].Value, 16)}" : " "
            );

    private static bool IsText(string piece) => piece.Length > 0;

    private static bool IsComment(string piece) => CommentStart().IsMatch(piece);

    /// <summary>A collection of matches would keep several objects for each word.</summary>
    private static IEnumerable<string> WordsOf(string text)
    {
        for (var word = Word().Match(text); word.Success; word = word.NextMatch())
        {
            yield return word.Value;
        }
    }

    /// <summary>A separator, or what looks like a comment in any format.</summary>
    [GeneratedRegex(@"[,{}\[\]>]|<!--.*?(?:-->|$)|(?<!\S)(?:/\*.*?(?:\*/|$)|(?:[#;]|//).*)|!(?<=^\s*!).*")]
    private static partial Regex PieceEnd();

    [GeneratedRegex(@"^(?:[#;!]|//|/\*|<!--)")]
    private static partial Regex CommentStart();

    [GeneratedRegex(@"\\(?:u([0-9a-fA-F]{4})|.)")]
    private static partial Regex Escape();

    /// <summary>Aliases, anchors and tags keep their signs, so they never pass for the name of a key.</summary>
    [GeneratedRegex(@"<<|[*&!]?[\p{L}\p{N}]+")]
    private static partial Regex Word();

    /// <summary>Spaces around an equals sign go, and one stays of all others.</summary>
    [GeneratedRegex(@"\s*(=)\s*|(\s)\s*")]
    private static partial Regex Spaces();
}
