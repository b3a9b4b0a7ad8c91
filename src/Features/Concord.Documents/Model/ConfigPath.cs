namespace Concord.Documents.Model;

/// <summary>
/// Names one configuration: <c>APP/ENV/NAME</c>, or an overlay of it: <c>APP/ENV/NAME@zone=eu,version=2</c>. Its parts
/// are valid. Its text is always the same for the same configuration, and the keys of the store contain it.
/// </summary>
public sealed record ConfigPath(string Application, string Environment, string Name, Labels Selector)
{
    public bool IsOverlay => !Selector.IsEmpty;

    public bool IsImports => Name == ConfigNames.ImportsName;

    public string Text =>
        Selector.IsEmpty
            ? $"{Application}/{Environment}/{Name}"
            : $"{Application}/{Environment}/{Name}@{Selector.Text}";

    /// <summary>Makes a path from the parts in a request, and checks them.</summary>
    /// <exception cref="ConfigException">A part is not valid.</exception>
    public static ConfigPath From(
        string application,
        string environment,
        string name,
        IEnumerable<KeyValuePair<string, string>> selector,
        string field
    )
    {
        var path = new ConfigPath(
            ConfigNames.Application(application, field + ".application"),
            ConfigNames.Environment(environment, field + ".environment"),
            ConfigNames.Name(name, field + ".name"),
            Labels.From(selector, field + ".selector")
        );
        return path is { IsImports: true, IsOverlay: true }
            ? throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.InvalidRequest,
                    "The imports of an application cannot depend on labels.",
                    field + ".selector",
                    $"Write {path.Application}/{path.Environment}/{ConfigNames.ImportsName} without labels; "
                        + $"overlays of the imported configurations apply automatically."
                )
            )
            : path;
    }

    /// <summary>Reads the text in a key of the store.</summary>
    /// <exception cref="FormatException">The text is not a path, so the key was not written by this slice.</exception>
    public static ConfigPath Parse(string text) =>
        Find(text) ?? throw new FormatException($"'{text}' does not name a configuration.");

    /// <summary>
    /// As <see cref="Parse"/>, but null if the text is not a path. Users with the right to publish or edit can also
    /// write other keys there.
    /// </summary>
    public static ConfigPath? Find(string text)
    {
        var at = text.IndexOf('@', StringComparison.Ordinal);
        var parts = (at < 0 ? text : text[..at]).Split('/');
        if (parts.Length != 3 || !Array.TrueForAll(parts, ConfigNames.IsName))
        {
            return null;
        }

        try
        {
            var path = new ConfigPath(
                parts[0],
                parts[1],
                parts[2],
                at < 0 ? Labels.Empty : Labels.Parse(text[(at + 1)..], "selector")
            );
            return at < 0 || path.Text == text ? path : null;
        }
        catch (ConfigException)
        {
            return null;
        }
    }

    public bool Equals(ConfigPath? other) =>
        other is not null
        && Application == other.Application
        && Environment == other.Environment
        && Name == other.Name
        && Selector.Equals(other.Selector);

    public override int GetHashCode() => HashCode.Combine(Application, Environment, Name, Selector);

    /// <summary>
    /// The memory that it adds to an answer each time it is named. In a message, each label is several objects.
    /// </summary>
    public int AnswerBytes =>
        (sizeof(char) * (Application.Length + Environment.Length + Name.Length + Selector.Text.Length))
        + (256 * Selector.Count);

    /// <summary>Its memory, with that of an entry that keeps it.</summary>
    public int HeldBytes =>
        256 + (sizeof(char) * (Application.Length + Environment.Length + Name.Length)) + Selector.HeldBytes;

    public override string ToString() => Text;
}
