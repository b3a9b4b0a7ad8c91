namespace Concord.Protocol.V1;

/// <summary>
/// A right on the applications and environments that match two <see cref="NamePattern">patterns</see>. A role has it if
/// it may read and write exactly the single key <see cref="Key"/>. A range that contains the key does not count, so a
/// broad permission never turns into a right that was added later.
/// </summary>
public sealed record ConfigurationGrant(ConfigurationRight Right, string Application, string Environment)
{
    /// <summary>The environment whose settings all others inherit.</summary>
    public const string Defaults = "default";

    /// <summary>Explains <see cref="CanMatch"/> to a user.</summary>
    public const string NameRule = "Names have letters, digits, '.', '_' and '-', and * stands for any of them.";

    private const string Prefix = "/concord/rights/v1/";

    /// <summary>No name of an application or environment is longer.</summary>
    private const int NameCharactersMax = 256;

    public string Key => $"{Prefix}{Right.Name}/{Application}/{Environment}";

    /// <summary><c>APP</c> or <c>APP/ENV</c>.</summary>
    public string Target => Environment == NamePattern.Any ? Application : $"{Application}/{Environment}";

    /// <summary>True if it is stored as permissions on the prefixes of the right, which all releases know.</summary>
    public bool IsKeyRanges => Right.FollowsFromKeys && !NamePattern.IsPattern(Target);

    /// <summary>False if no application or environment can have such a name.</summary>
    public bool CanMatch => IsName(Application) && IsName(Environment);

    /// <param name="target"><c>APP</c> or <c>APP/ENV</c>. Both may be patterns.</param>
    /// <exception cref="FormatException">The target has another form.</exception>
    public static ConfigurationGrant Parse(ConfigurationRight right, string target)
    {
        ArgumentNullException.ThrowIfNull(target);
        return target.ToLowerInvariant().Split('/') switch
        {
            [{ Length: > 0 } app] => new(right, app, NamePattern.Any),
            [{ Length: > 0 } app, { Length: > 0 } env] => new(right, app, env),
            _ => throw new FormatException(
                $"'{target}' is not an application: write APP, or APP/ENV for one environment."
            ),
        };
    }

    /// <summary>The inverse of <see cref="Key"/>. Null for all other keys.</summary>
    public static ConfigurationGrant? FromKey(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return
            key.StartsWith(Prefix, StringComparison.Ordinal)
            && key[Prefix.Length..].Split('/') is [var name, var app, var env]
            && ConfigurationRight.Find(name) is { } right
            ? new(right, app, env)
            : null;
    }

    /// <summary>True if this grant is the right, or includes it. The names may be patterns.</summary>
    public bool Gives(ConfigurationRight right, string application, string environment)
    {
        ArgumentNullException.ThrowIfNull(right);
        return right.FollowsFromKeys
            ? right.Keys.All(keys => GivesKeys(keys.Begin, keys.Writes, application, environment))
            : right == Right && Covers(application, environment, right == ConfigurationRight.ReadSecrets);
    }

    /// <summary>True if this grant includes an entry of <see cref="ConfigurationRight.Keys"/>.</summary>
    /// <param name="environment">Null for any environment.</param>
    public bool GivesKeys(string begin, bool writes, string application, string? environment) =>
        (Right.Keys.Contains((begin, true)) || (!writes && Right.Keys.Contains((begin, false))))
        && Covers(
            application,
            environment,
            withDefaults: !writes && (begin == ConfigurationRight.Published || Right == ConfigurationRight.Approve)
        );

    public override string ToString() => $"{Right.Name} {Target}";

    private bool Covers(string application, string? environment, bool withDefaults) =>
        NamePattern.Matches(Application, application)
        && (
            environment is null
            || NamePattern.Matches(Environment, environment)
            || (withDefaults && environment == Defaults)
        );

    /// <summary>A trust rule replaces the placeholders by the names of a workload.</summary>
    private static bool IsName(string text) =>
        text.Length is > 0 and <= NameCharactersMax
        && text.Replace("{app}", "", StringComparison.Ordinal)
            .Replace("{env}", "", StringComparison.Ordinal)
            .All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-' or '*');
}
