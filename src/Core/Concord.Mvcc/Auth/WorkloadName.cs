using static System.Text.Encoding;

namespace Concord.Mvcc.Auth;

/// <summary>
/// A caller that a trust rule has mapped to its own application: <c>jwt:RULE/APP</c> or <c>jwt:RULE/APP/ENV</c>. It is
/// not stored. It has the roles of the user <c>jwt:RULE</c>, with its names in place of the placeholders in their keys.
/// </summary>
/// <param name="Environment">Null if the rule maps none. A key with its placeholder then matches nothing.</param>
public sealed record WorkloadName(string Rule, string Application, string? Environment)
{
    public const string RulePrefix = "jwt:";
    public const string ApplicationPlaceholder = "{app}";
    public const string EnvironmentPlaceholder = "{env}";

    /// <summary>With the name of a rule, two of them fit into <see cref="AuthLimits.NameCharactersMax"/>.</summary>
    private const int CharactersMax = 90;

    public string User => Environment is null ? $"{Rule}/{Application}" : $"{Rule}/{Application}/{Environment}";

    /// <summary>Null for the names of all other users.</summary>
    public static WorkloadName? Parse(string user) =>
        user.StartsWith(RulePrefix, StringComparison.Ordinal)
        && user.Split('/') is [var rule, _, ..] parts and { Length: <= 3 }
        && parts.Skip(1).All(IsName)
            ? new(rule, parts[1], parts.ElementAtOrDefault(2))
            : null;

    /// <summary>No character of it can widen a permission, as a separator or a wildcard would.</summary>
    public static bool IsName(string text) => text.Length is > 0 and <= CharactersMax && text.All(IsNameCharacter);

    public static bool IsNameCharacter(char one) => char.IsAsciiLetterOrDigit(one) || one is '.' or '_' or '-';

    internal AuthRole FillIn(AuthRole role) =>
        role with
        {
            Permissions = [.. role.Permissions.Select(one => one with { Range = FillIn(one.Range) })],
        };

    /// <summary>The end of a prefix has changed the last character of a placeholder, so it is computed again.</summary>
    private KeyRange FillIn(KeyRange range) =>
        range.IsSingle ? KeyRange.Single(FillIn(range.Start))
        : range.End.Span.SequenceEqual(KeyRange.Prefix(range.Start).End.Span) ? KeyRange.Prefix(FillIn(range.Start))
        : range;

    /// <summary>Latin-1 keeps every byte of a key that is not text.</summary>
    private byte[] FillIn(ReadOnlyMemory<byte> key) =>
        Latin1.GetBytes(
            Latin1
                .GetString(key.Span)
                .Replace(ApplicationPlaceholder, Application, StringComparison.Ordinal)
                .Replace(EnvironmentPlaceholder, Environment ?? EnvironmentPlaceholder, StringComparison.Ordinal)
        );
}
