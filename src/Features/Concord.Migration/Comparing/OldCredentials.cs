using Concord.Migration.Model;

namespace Concord.Migration.Comparing;

/// <summary>What the old server asks of its clients. It is no record, so that nothing prints its values.</summary>
public sealed class OldCredentials
{
    public const string UserVariable = "CONCORD_COMPARE_USER";
    public const string TokenVariable = "CONCORD_COMPARE_TOKEN";
    public const string KeysVariable = "CONCORD_COMPARE_ACCESS_KEYS";

    /// <param name="lines">Those of a file, as VARIABLE=VALUE. They win over the variables.</param>
    /// <exception cref="MigrationException">A line or a value is malformed.</exception>
    public OldCredentials(Func<string, string?> variable, IEnumerable<string> lines)
    {
        var given = new List<KeyValuePair<string, string>>();
        foreach (var (index, line) in lines.Index())
        {
            if (line.Split('=', 2) is [UserVariable or TokenVariable or KeysVariable, _] pair)
            {
                given.Add(new(pair[0], pair[1]));
            }
            else if (line.TrimStart() is not ("" or ['#', ..]))
            {
                throw new MigrationException(
                    $"Line {index + 1} of --compare-credentials sets no known variable.",
                    $"Start it with {UserVariable}=, {TokenVariable}= or {KeysVariable}=."
                );
            }
        }

        (User, Token) = (Values(UserVariable).LastOrDefault(), Values(TokenVariable).LastOrDefault()?.Trim());
        if (User?.Contains(':', StringComparison.Ordinal) == false)
        {
            throw new MigrationException($"{UserVariable} has no password.", "Set it to NAME:PASSWORD.");
        }

        if (Token?.All(static one => one is >= ' ' and <= '~') == false)
        {
            throw new MigrationException($"{TokenVariable} is no token.", "Use printable ASCII characters only.");
        }

        foreach (var key in Values(KeysVariable).SelectMany(static one => one.Split(',')))
        {
            if (key.Split(':', 2, StringSplitOptions.TrimEntries) is not [var appId, var secret])
            {
                throw new MigrationException($"{KeysVariable} is malformed.", "Set it to APP:SECRET,APP:SECRET.");
            }

            AccessKeys[appId] = secret;
        }

        IEnumerable<string> Values(string name) =>
            given
                .Where(one => one.Key == name)
                .Select(static one => one.Value)
                .Prepend(variable(name) ?? "")
                .Where(static one => one.Length > 0);
    }

    /// <summary>NAME:PASSWORD.</summary>
    internal string? User { get; }

    internal string? Token { get; }

    /// <summary>Apollo's secrets, by application id.</summary>
    internal Dictionary<string, string> AccessKeys { get; } = new(Names.Comparer);
}
