using System.Text.RegularExpressions;
using Concord.Migration.Model;

namespace Concord.Migration.Sources;

/// <summary>A condition of Spring, such as <c>dev, test</c> or <c>prod &amp; !(eu | us)</c>.</summary>
internal sealed partial class ProfileExpression(string origin, string text)
{
    /// <summary>Limits the recursion.</summary>
    private const int TokensMax = 256;

    private readonly string[] _tokens = [.. Token().Matches(text.Trim(',', ' ')).Select(static one => one.Value)];

    public string Text => text;

    public IEnumerable<string> Profiles => _tokens.Where(IsName);

    public string? OnlyProfile => _tokens is [var only] ? only : null;

    /// <exception cref="MigrationException">The expression is malformed.</exception>
    public bool Matches(IReadOnlyList<string> active)
    {
        var rest = new Queue<string>(_tokens.Length <= TokensMax ? _tokens : throw Malformed());
        var matches = Any();
        return rest.Count == 0 ? matches : throw Malformed();

        bool Any() => All() | ((Take("|") || Take(",")) && Any());

        bool All() => One() & (!Take("&") || All());

        bool One() =>
            Take("!") ? !One()
            : Take("(") ? Any() & (Take(")") ? true : throw Malformed())
            : rest.TryDequeue(out var name) && IsName(name) ? active.Contains(name, Names.Comparer)
            : throw Malformed();

        bool Take(string sign) => rest.TryPeek(out var next) && next == sign && rest.TryDequeue(out _);
    }

    private static bool IsName(string token) => token is not ("(" or ")" or "&" or "|" or "!" or ",");

    private MigrationException Malformed() =>
        MigrationException.Malformed(origin, $"'{text}' is not an expression of profiles.");

    [GeneratedRegex(@"[()&|!,]|[^\s()&|!,]+")]
    private static partial Regex Token();
}
