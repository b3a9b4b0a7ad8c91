using System.Text;
using System.Text.RegularExpressions;
using Concord.Client.Approvals;
using static System.FormattableString;
using JwtTrustRule = Concord.Protocol.V1.JwtTrustRule;

namespace Concord.Cli.AccessFiles;

/// <summary>Writes an access file. The same state gives the same text, and defaults are left out.</summary>
internal static partial class AccessWriter
{
    public static string Write(AccessSet set)
    {
        var shares = set.Shares?.GroupBy(static one => one.Application, static one => one.With);
        string[] lines =
        [
            "version: 1",
            .. Section("roles", set.Roles, Lines),
            .. Section("shares", shares?.ToDictionary(static one => one.Key), static all =>
                all.Order(StringComparer.Ordinal).Select(static one => $"- {Quoted(one)}")
            ),
            .. Section("trust", set.Trust, Lines),
            .. Section("policies", set.Policies, Lines),
        ];
        return string.Join('\n', lines) + "\n";
    }

    /// <summary>Each field is one item. Two rules are the same if these are.</summary>
    public static IEnumerable<string> Lines(JwtTrustRule rule)
    {
        var claims = rule
            .Claims.OrderBy(static one => one.Key, StringComparer.Ordinal)
            .Select(static one => $"{Quoted(one.Key)}: {Quoted(one.Value)}");
        string?[] lines =
        [
            $"issuer: {Quoted(rule.Issuer)}",
            $"audience: {Quoted(rule.Audience)}",
            $"claims: {{{string.Join(", ", claims)}}}",
            $"roles: {List(rule.Roles.Order(StringComparer.Ordinal))}",
            rule.Keys.Length == 0 ? null : $"jwks: {Block(rule.Keys)}",
            rule.KeysUrl.Length == 0 ? null : $"jwks-url: {Quoted(rule.KeysUrl)}",
            rule.CertificateAuthority.Length == 0 ? null : $"issuer-ca: {Block(rule.CertificateAuthority)}",
        ];
        return lines.OfType<string>();
    }

    /// <summary>Each field is one item. Two policies are the same if these are.</summary>
    public static IEnumerable<string> Lines(PublishPolicy policy)
    {
        string?[] lines =
        [
            policy.Approvals > 0 ? Invariant($"approvals: {policy.Approvals}") : null,
            policy.Approvers.Count > 0 ? $"approvers: {List(policy.Approvers)}" : null,
            policy.Strategy.Length > 0 ? $"strategy: {Quoted(policy.Strategy)}" : null,
            policy.Rollout?.Steps is { Count: > 0 } steps ? $"steps: {List(steps)}" : null,
            policy.Rollout?.Bake is { } bake ? $"bake: {Time(bake)}" : null,
            policy.Rollout?.Manual is true ? "manual: true" : null,
            policy.Rollout?.GateTimeout is { } timeout ? $"gate-timeout: {Time(timeout)}" : null,
            policy.Rollout?.TolerancePercent is { } percent ? Invariant($"tolerate: {percent}") : null,
            policy.Freezes.Count > 0 ? $"freezes: {List(policy.Freezes)}" : null,
            policy.TimeZone != "UTC" ? $"time-zone: {Quoted(policy.TimeZone)}" : null,
            policy.AllowsFlagOff ? "allow-flag-off: true" : null,
            policy.RefusesLockOuts ? "refuse-lock-outs: true" : null,
        ];
        return lines.OfType<string>();
    }

    /// <summary>All but printable ASCII is escaped, so that a reviewer sees every character.</summary>
    public static string Quoted(string text)
    {
        if (Plain().IsMatch(text) && text != "null")
        {
            return text;
        }

        var quoted = new StringBuilder("\"");
        foreach (var rune in text.EnumerateRunes())
        {
            quoted.Append(
                rune.Value switch
                {
                    '"' or '\\' => $"\\{rune}",
                    '\n' => "\\n",
                    >= ' ' and <= '~' => $"{rune}",
                    <= char.MaxValue => Invariant($"\\u{rune.Value:x4}"),
                    _ => Invariant($"\\U{rune.Value:x8}"),
                }
            );
        }

        return quoted.Append('"').ToString();
    }

    private static IEnumerable<string> Lines(List<RoleRight> rights) =>
        rights
            .GroupBy(static one => one.Field)
            .OrderBy(static field => field.Key, StringComparer.Ordinal)
            .SelectMany(static field => field.Select(static one => $"  - {one.Text}").Prepend($"{field.Key}:"));

    private static IEnumerable<string> Section<T>(
        string name,
        Dictionary<string, T>? entries,
        Func<T, IEnumerable<string>> lines
    ) =>
        entries
            ?.OrderBy(static one => one.Key, StringComparer.Ordinal)
            .SelectMany(one =>
                lines(one.Value)
                    .SelectMany(static line => line.Split('\n'))
                    .Select(static line => $"    {line}")
                    .Prepend($"  {Quoted(one.Key)}:")
            )
            .Prepend($"\n{name}:")
        ?? [];

    private static string List(IEnumerable<string> items) => $"[{string.Join(", ", items.Select(Quoted))}]";

    private static string Time(TimeSpan time) =>
        time switch
        {
            { Milliseconds: > 0 } => Invariant($"{(long)time.TotalMilliseconds}ms"),
            { Seconds: > 0 } => Invariant($"{(long)time.TotalSeconds}s"),
            _ => Invariant($"{(long)time.TotalMinutes}m"),
        };

    private static string Block(string text) =>
        PlainLines().IsMatch(text)
            ? (text.EndsWith('\n') ? "|" : "|-")
                + string.Concat(text.TrimEnd('\n').Split('\n').Select(static line => $"\n  {line}"))
            : Quoted(text);

    [GeneratedRegex(@"\A[A-Za-z0-9/][A-Za-z0-9/._-]*\z")]
    private static partial Regex Plain();

    /// <summary>Lines that a literal block keeps exactly.</summary>
    [GeneratedRegex(@"\A[!-~][ -~]*(\n *[!-~][ -~]*)*\n?\z")]
    private static partial Regex PlainLines();
}
