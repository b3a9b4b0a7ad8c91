using Concord.Documents.Formats;

namespace Concord.Migration.Model;

/// <summary>A value as the old system delivered it.</summary>
public sealed record Setting(IReadOnlyList<KeyPart> Parts, string Text, ScalarKind Kind = ScalarKind.Text)
{
    public string Key => Join(Parts);

    /// <summary>The key of the outermost list that holds the setting, or else its own key.</summary>
    public string ListOrKey => Join(Parts.TakeWhile(static part => !part.IsIndex));

    public bool HasText => Kind is ScalarKind.Text or ScalarKind.Number or ScalarKind.Boolean;

    /// <summary>The old system treated it as a secret.</summary>
    public bool IsSecret { get; init; }

    /// <summary>Why the export has only a stand-in for the value. Null if it has the value.</summary>
    public string? Caveat { get; init; }

    public string? Comment { get; init; }

    internal static string Join(IEnumerable<KeyPart> parts) =>
        string.Join(KeyText.Separator, parts.Select(static part => part.Name));

    /// <summary>The keys of the groups and lists that hold the setting, outermost first.</summary>
    internal IEnumerable<string> Groups() => Enumerable.Range(1, Parts.Count - 1).Select(n => Join(Parts.Take(n)));
}
