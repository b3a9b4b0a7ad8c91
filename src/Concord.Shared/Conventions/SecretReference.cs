using System.Text.RegularExpressions;

namespace Concord.Shared.Conventions;

/// <summary>
/// <c>ref{vault:secret/orders/db#password}</c>, <c>ref{file:/run/secrets/db}</c> or <c>ref{env:DB_PASSWORD}</c> in a
/// value. Servers store and deliver it as text, and a service resolves it with its own credentials.
/// </summary>
internal static partial class SecretReference
{
    /// <summary>Matches one reference, with the groups <c>source</c> and <c>address</c>.</summary>
    public static Regex Pattern => Generated();

    [GeneratedRegex(@"ref\{(?<source>vault|file|env):(?<address>[^{}]*)\}")]
    private static partial Regex Generated();
}
