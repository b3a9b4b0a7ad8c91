using System.Security.Cryptography;
using System.Text;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Model;

/// <param name="Word">One of <see cref="Harms"/>.</param>
/// <param name="Subject">Who suffers it. It is the same for all instances of a user, because those come and go.</param>
internal sealed record Harm(string Word, string Subject = "")
{
    /// <summary>What a review stores. It is short, because a shared change can have thousands of subjects.</summary>
    public string Mark =>
        Subject.Length == 0
            ? Word
            : $"{Word} {Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Subject)), 0, 8)}";
}

/// <summary>The harms that somebody has accepted: by their words in a request, or one by one in a review.</summary>
public sealed class Confirmations
{
    internal const string Field = "confirm";

    private readonly HashSet<string> _marks;

    private Confirmations(IEnumerable<string> marks) => _marks = [.. marks];

    public static Confirmations None { get; } = new([]);

    /// <summary>The words that confirm every harm of their kind.</summary>
    internal IEnumerable<string> Words => Harms.All.Where(Has);

    /// <exception cref="ConfigException">A word is unknown.</exception>
    public static Confirmations Of(params IEnumerable<string>? words) =>
        words?.Where(static word => !Harms.All.Contains(word)).Take(1).ToList() is [var unknown]
            ? throw Refusal.Invalid(
                $"'{ConfigNames.Shorten(unknown ?? "null")}' is no harm that can be confirmed.",
                Field,
                $"Use {string.Join(", ", Harms.All)}."
            )
            : new(words ?? []);

    /// <summary>The refusal of harms that these words would confirm.</summary>
    internal static ConfigError Lacking(IReadOnlyList<string> words, string message, string remedy) =>
        new(ConfigErrorCode.Unconfirmed, message, Field, $"{remedy} {Harms.HowToConfirm(words)}".TrimStart())
        {
            Confirm = words,
        };

    /// <param name="marks">Words, or the <see cref="Harm.Mark"/>s that a review has stored.</param>
    internal Confirmations With(params IEnumerable<string>? marks) => new(_marks.Concat(marks ?? []));

    internal bool Has(string word) => _marks.Contains(word);

    internal bool Covers(Harm harm) => Has(harm.Word) || _marks.Contains(harm.Mark);
}
