using System.Text;
using System.Text.RegularExpressions;
using Concord.Documents.Model;
using YamlDotNet.Core;

namespace Concord.Documents.Formats;

/// <summary>Warnings about a valid file that Concord may read in another way than its author expects.</summary>
public static partial class ReadingNotes
{
    private const int KeysShown = 5;

    /// <param name="document">It must be valid.</param>
    public static IEnumerable<string> Of(ConfigDocument document) =>
        new[] { NameWithColon(document), SpecialSpace(document), BareReferences(document) }.OfType<string>();

    private static string? NameWithColon(ConfigDocument document)
    {
        if (document.Format is not (ConfigFormat.Json or ConfigFormat.Yaml or ConfigFormat.Toml))
        {
            return null;
        }

        var tree = new DocumentTree(document.KeepsReferences is true, isNew: false)
        {
            IsReleased = document.IsReleased,
        };
        document.ParseInto("", tree);

        // At the top of a JSON file, "Logging:LogLevel" is .NET's usual way to write a key.
        var name = tree.NestedNameWithColon ?? (document.Format == ConfigFormat.Json ? null : tree.TopNameWithColon);
        return name is null
            ? null
            : $"The name '{ConfigNames.Shorten(name)}' has a colon, which separates the parts of a key. Services and "
                + "rendered files get a group instead of one name. To keep the name, put the file as text.";
    }

    private static string? SpecialSpace(ConfigDocument document) =>
        document.Format == ConfigFormat.Yaml
        && !Ascii.IsValid(document.Text)
        && YamlInput
            .Scalars(YamlInput.Of(document.Text))
            .Find(static one => one.Style == ScalarStyle.Plain && SpaceAsSyntax().IsMatch(one.Value))
            is { } found
            ? $"Line {found.Start.Line} has a special space, such as a no-break space. YAML reads it as a part of a "
                + "name or value. Replace it with an ordinary space, or quote the string."
            : null;

    /// <summary>It names only keys, because the value may be a password.</summary>
    private static string? BareReferences(ConfigDocument document)
    {
        if (document is not { Format: ConfigFormat.Env, KeepsReferences: not true, Text: var text })
        {
            return null;
        }

        var keys = EnvReader
            .LinesOf(text)
            .Where(one => BareReference().IsMatch(text.AsSpan()[one.ValueStart..one.ValueEnd]))
            .Select(static one => $"'{ConfigNames.Shorten(one.Key)}'")
            .ToList();
        return keys.Count == 0
            ? null
            : $"$NAME stays as written in {string.Join(", ", keys.Take(KeysShown))}"
                + (keys.Count > KeysShown ? $" and {keys.Count - KeysShown} more" : "")
                + ", although a shell or Compose would expand it. Write ${NAME} for a reference, or use single quotes.";
    }

    /// <summary>As indentation, after a dash or after a name's colon.</summary>
    [GeneratedRegex(@"\A(?:-|[\w.""'/-]+:)?[" + ConfusableCharacters.Spaces + "]")]
    private static partial Regex SpaceAsSyntax();

    [GeneratedRegex(@"\A(?!\s*')(?>(?:[^\\$]+|\\.|\$\$|\$(?![A-Za-z_]))*)\$[A-Za-z_]", RegexOptions.Singleline)]
    private static partial Regex BareReference();
}
