using System.Globalization;

namespace Concord.Client.Configs;

/// <summary>
/// The settings of an application in an environment, as an instance with these labels sees them. Two views with the
/// same <see cref="Key"/> are equal.
/// </summary>
public sealed record ConfigurationView(string Application, string Environment)
{
    /// <summary>The configurations to merge. Later ones win. Empty: only the one named "application".</summary>
    public IReadOnlyList<string> Names { get; init; } = [];

    /// <summary>The labels of the instance, such as its zone or version.</summary>
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>
    /// If set, the view stays as it was after this release of the server, whatever is published or rolled back later. 0
    /// follows the newest release.
    /// </summary>
    public long Release { get; init; }

    /// <summary>The whole view as one text. Equal views have the same text. It is not meant for people.</summary>
    public string Key =>
        string.Join(
            '\n',
            [
                Application,
                Environment,
                string.Join(',', Names),
                .. Labels
                    .OrderBy(label => label.Key, StringComparer.Ordinal)
                    .Select(label => $"{label.Key}={label.Value}"),
                .. Release == 0
                    ? (IEnumerable<string>)[]
                    : [string.Create(CultureInfo.InvariantCulture, $"release {Release}")],
            ]
        );

    public bool Equals(ConfigurationView? other) => other is not null && Key == other.Key;

    public override int GetHashCode() => Key.GetHashCode(StringComparison.Ordinal);

    public override string ToString()
    {
        var names = Names.Count == 0 ? "" : $"/{string.Join('+', Names)}";
        var labels =
            Labels.Count == 0 ? "" : $"@{string.Join(',', Labels.Select(label => $"{label.Key}={label.Value}"))}";
        var release = Release == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $" at release {Release}");
        return $"{Application}/{Environment}{names}{labels}{release}";
    }

    /// <summary>Whether the server accepts this as the name of an application, environment or configuration.</summary>
    internal static bool IsName(string? name)
    {
        if (string.IsNullOrEmpty(name) || !(char.IsAsciiLetterLower(name[0]) || char.IsAsciiDigit(name[0])))
        {
            return false;
        }

        foreach (var c in name)
        {
            if (!(char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '.' or '_' or '-'))
            {
                return false;
            }
        }

        return true;
    }
}
