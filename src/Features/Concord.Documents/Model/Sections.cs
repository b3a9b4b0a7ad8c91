using System.Globalization;

namespace Concord.Documents.Model;

/// <summary>
/// A layer may consist of several documents, because other systems stack several files, and parts of files, where
/// Concord has one. The further ones are <i>sections</i>. They lie below the main document, in the order of their
/// numbers. A section is stored as an overlay with a reserved label, so it has drafts, rights and history like one.
/// </summary>
/// <remarks>
/// The label's value is <c>2</c>, or <c>2+dev+test</c> for a section of the defaults that applies only in these
/// environments, or <c>2+</c> for one that applies in none, or <c>copies</c> for the values that a migration repeats.
/// </remarks>
public static class Sections
{
    public const string Label = "concord.section";

    private const string Copies = "copies";

    extension(ConfigPath path)
    {
        public bool IsSection => path.IsOverlay && ValueOf(path) is not null;

        public bool IsConditional => path.IsOverlay && ValueOf(path)?.Contains('+', StringComparison.Ordinal) is true;

        public bool IsCopies => path.IsOverlay && ValueOf(path) == Copies;

        /// <summary>The labels that an instance needs to get this document.</summary>
        public Labels Audience =>
            path.IsSection ? Labels.From(path.Selector.Items.Where(static one => one.Key != Label), "") : path.Selector;

        /// <summary>The main document of the same layer.</summary>
        public ConfigPath Main => path.IsSection ? path with { Selector = path.Audience } : path;

        /// <summary>The position in its layer, lowest first.</summary>
        public int Rank =>
            ValueOf(path) is not { } value ? int.MaxValue
            : int.TryParse(value.Split('+')[0], CultureInfo.InvariantCulture, out var number) ? number
            : int.MaxValue - 1;

        /// <summary>True for a conditional section that is a layer of this environment.</summary>
        public bool AppliesIn(string environment) =>
            path is { Environment: ConfigNames.DefaultEnvironment, Selector.Count: 1 }
            && ValueOf(path)?.Split('+').Skip(1).Contains(environment) is true;
    }

    /// <param name="environments">Null if the section always applies. Too many for a label count as none.</param>
    public static ConfigPath Numbered(ConfigPath main, int number, IEnumerable<string>? environments = null) =>
        With(
            main,
            environments is null ? $"{number}"
                : $"{number}+{string.Join('+', environments)}" is { Length: <= ConfigLimits.LabelCharacters } value
                    ? value
                : $"{number}+"
        );

    public static ConfigPath CopiesOf(ConfigPath main) => With(main, Copies);

    private static ConfigPath With(ConfigPath main, string value) =>
        main with
        {
            Selector = Labels.From(main.Selector.Items.Append(new(Label, value)), ""),
        };

    private static string? ValueOf(ConfigPath path) =>
        path.Selector.Items.FirstOrDefault(static one => one.Key == Label).Value;
}
