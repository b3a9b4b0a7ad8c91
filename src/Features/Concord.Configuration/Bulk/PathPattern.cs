using Concord.Configuration.Model;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Bulk;

/// <summary>
/// Documents by name: <c>APP[/ENV[/NAME[@LABEL=VALUE,…]]]</c>, or <c>APP/schema.json</c>, with <c>*</c>.
/// </summary>
public sealed class PathPattern
{
    private readonly string _text;
    private readonly string _application;
    private readonly string? _environment;
    private readonly string? _name;
    private readonly string[] _labels;

    private PathPattern(string text, string[] parts, string[] labels) =>
        (_text, _application, _environment, _name, _labels) = (
            text,
            parts[0],
            parts.ElementAtOrDefault(1),
            parts.ElementAtOrDefault(2),
            labels
        );

    /// <exception cref="ConfigException">It is not a pattern.</exception>
    public static PathPattern Parse(string text, string field)
    {
        var sides = text.Split('@', 2);
        var (parts, labels) = (sides[0].ToLowerInvariant().Split('/'), sides.ElementAtOrDefault(1)?.Split(',') ?? []);
        return
            (parts.Length == 3 || (parts.Length < 3 && labels.Length == 0))
            && parts.All(static part => ConfigNames.IsName(part.Replace('*', 'x')))
            && labels.All(static label => label is NamePattern.Any || label.Split('=') is [[_, ..], [_, ..]])
            ? new(text, parts, labels)
            : throw Refusal.Invalid(
                $"'{ConfigNames.Shorten(text)}' does not name configurations.",
                field,
                "Write APP, APP/ENV, APP/ENV/NAME or APP/ENV/NAME@LABEL=VALUE. A * stands for any characters."
            );
    }

    /// <summary>A name also matches its overlays, and labels also match an overlay that has further ones.</summary>
    public bool Covers(ConfigPath path) =>
        NamePattern.Matches(_application, path.Application)
        && (_environment is null || new ScopePattern(_application, _environment).MatchesEnvironment(path.Environment))
        && (_name is null || NamePattern.Matches(_name, path.Name))
        && _labels.All(label => path.Selector.Items.Any(one => NamePattern.Matches(label, $"{one.Key}={one.Value}")));

    /// <summary>As <see cref="Covers"/>, but the name of one document does not match its overlays.</summary>
    public bool Names(ConfigPath path) => Covers(path) && (_name is null || _labels.Length == path.Selector.Count);

    public bool CoversSchema(string application) =>
        NamePattern.Matches(_application, application)
        && _name is null
        && _environment is null or ApplicationFiles.SchemaFile;

    public override string ToString() => _text;
}
