using Concord.Documents.Model;

namespace Concord.Documents.Formats;

/// <summary>A document as its author wrote it.</summary>
public sealed record ConfigDocument(ConfigFormat Format, string Content)
{
    /// <summary>
    /// What <c>${…}</c> means. True: it is text, for another program that fills it in. False: <c>${other:key}</c> is a
    /// reference to another key. Null: the writer did not say. It is decided when the document becomes a draft.
    /// </summary>
    public bool? KeepsReferences { get; init; }

    /// <summary>
    /// True if it was read from a release. It has passed the limits of the version that published it, and later limits
    /// must not take its settings away. Equal texts are equal documents, wherever they come from.
    /// </summary>
    public bool IsReleased { get; init; }

    /// <summary>
    /// True if it was published before 0.6, and keeps the values that it had then. The
    /// differences are in docs/reference/formats.md.
    /// </summary>
    public bool HasOldRules { get; init; }

    /// <summary>The document without the byte order mark that an editor may have put before it.</summary>
    public string Text => WithoutMark(Content);

    /// <summary>Refuses a document that is too large to store.</summary>
    public static ConfigDocument From(ConfigFormat format, string content)
    {
        CheckSize(KeyText.Bytes(content));
        return new(format, WithoutMark(content));
    }

    /// <summary>An edited version, which is read in the same way.</summary>
    /// <exception cref="ConfigException">It is too large to store.</exception>
    public ConfigDocument WithText(string text) =>
        From(Format, text) with
        {
            KeepsReferences = KeepsReferences,
            HasOldRules = HasOldRules,
        };

    public bool Equals(ConfigDocument? other) =>
        other is not null && (Format, KeepsReferences, Content) == (other.Format, other.KeepsReferences, other.Content);

    public override int GetHashCode() => HashCode.Combine(Format, KeepsReferences, Content);

    /// <summary>
    /// True if the documents are equal, or differ only in line ends that are no part of a value, as two checkouts do.
    /// </summary>
    public bool EqualsExceptLineEnds(ConfigDocument? other, bool isImports) =>
        (Format, KeepsReferences) == (other?.Format, other?.KeepsReferences)
        && (
            Text == other!.Text
            || (
                WithLineFeeds(Text) == WithLineFeeds(other.Text)
                && (isImports || Parse("").HasSettingsOf(other.Parse("")))
            )
        );

    public static string WithLineFeeds(string text) =>
        WithoutMark(text).Replace("\r\n", "\n", StringComparison.Ordinal);

    /// <summary>Reads the document.</summary>
    /// <param name="name">The configuration's name: the key of a plain text.</param>
    /// <param name="isNew">True for a document that somebody writes now: it must follow every rule of its format. False
    /// for a published one: it is read as far as it can be understood. A new server with stricter rules must not take
    /// settings away from a service.</param>
    /// <exception cref="ConfigException">It is malformed (with line and column) or beyond a limit.</exception>
    public ConfigNode Parse(string name, bool isNew = false) =>
        Format == ConfigFormat.Text
            ? ParseAnew(name, isNew)
            : RecentTrees.Shared.Get(this, isNew, () => ParseAnew(name, isNew));

    internal ConfigNode ParseAnew(string name, bool isNew)
    {
        var tree = new DocumentTree(KeepsReferences is true, isNew) { IsReleased = IsReleased, Format = Format };
        tree.Root.HasOldRules = HasOldRules;

        // Root can write the key of a draft by hand, with a longer text.
        if (!IsReleased)
        {
            CheckSize(Text.Length);
        }

        var text = Text;
        if (Format == ConfigFormat.Text)
        {
            tree.SetValue(tree.Root.Child(name), text, ScalarKind.Text, 1, 1);
            return tree.Root;
        }

        // Only in this format is every line a valid setting.
        if (tree.IsNew && Format == ConfigFormat.Properties)
        {
            ConflictMarkers.Refuse(text);
        }

        try
        {
            // An empty document has no settings, in every format.
            return !text.AsSpan().ContainsAnyExcept(" \t\r\n") ? tree.Root : Read(text, tree);
        }
        catch (ConfigException e)
            when (e.Error is { Code: ConfigErrorCode.MalformedDocument, Line: > 0 and var line }
                && (
                    ConflictMarkers.Hint(text)
                    ?? ConfusableCharacters.Hint(text, line)
                    ?? ForeignExports.Hint(this)
                    ?? ForeignExports.Hint(this, line)
                )
                    is { } hint
            )
        {
            throw new ConfigException(e.Error with { Remedy = $"{e.Error.Remedy} {hint}" }, e);
        }
        catch (Exception e)
            when (e
                    is ArgumentException
                        or InvalidOperationException
                        or InvalidCastException
                        or IndexOutOfRangeException
            )
        {
            // These exceptions come from the parsers: they could not understand the document. Only its author can fix
            // that.
            throw DocumentTree.Malformed(
                $"The document cannot be read as {Format.Word()}.",
                "Check its format, and remove unusual syntax.",
                1,
                1,
                e
            );
        }
    }

    public static void CheckSize(int bytes)
    {
        if (bytes > ConfigLimits.DocumentBytes)
        {
            throw DocumentTree.TooLarge(
                $"The document has {bytes} bytes; at most {ConfigLimits.DocumentBytes} are allowed.",
                "Divide it into several configurations, or keep large data elsewhere and put its address here."
            );
        }
    }

    private ConfigNode Read(string text, DocumentTree tree) =>
        Format switch
        {
            ConfigFormat.Json => JsonReader.Read(text, tree),
            ConfigFormat.Yaml => YamlReader.Read(text, tree),
            ConfigFormat.Properties => PropertiesReader.Read(text, tree),
            ConfigFormat.Toml => TomlReader.Read(text, tree),
            ConfigFormat.Xml => XmlDocumentReader.Read(text, tree),
            ConfigFormat.Ini => IniReader.Read(text, tree),
            ConfigFormat.Env => EnvReader.Read(text, tree),
            _ => throw new System.Diagnostics.UnreachableException(),
        };

    private static string WithoutMark(string text) => text.StartsWith('\uFEFF') ? text[1..] : text;
}
