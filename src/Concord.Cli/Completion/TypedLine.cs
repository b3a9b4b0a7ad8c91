using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Concord.Client.Configs;

namespace Concord.Cli.Completion;

/// <summary>A command line up to the cursor.</summary>
/// <param name="Parsed">The complete words.</param>
/// <param name="Word">The beginning of the word at the cursor.</param>
internal sealed record TypedLine(ParseResult Parsed, string Word)
{
    private const string Directive = "[suggest:";

    /// <summary>The name of the option or argument that gets the word. Null if the word is no value.</summary>
    public string? Receiver =>
        Word.StartsWith('-') ? null : OpenOption()?.Name ?? Command.Arguments.FirstOrDefault(HasRoom)?.Name;

    /// <summary>The first configuration that the line names.</summary>
    public ConfigurationPath? Path =>
        Command
            .Arguments.SelectMany(TokensOf)
            .Select(static token => ConfigurationPath.TryParse(token.Value, out var path, out _) ? path : null)
            .FirstOrDefault(static path => path is not null);

    private Command Command => Parsed.CommandResult.Command;

    /// <summary>Null unless the arguments are <c>[suggest:N] LINE</c>.</summary>
    public static TypedLine? Of(ConcordCommand root, string[] args)
    {
        if (
            args is not [[.., ']'] first, var line]
            || !first.StartsWith(Directive, StringComparison.Ordinal)
            || !ushort.TryParse(first[Directive.Length..^1], CultureInfo.InvariantCulture, out var cursor)
        )
        {
            return null;
        }

        // PowerShell leaves out the spaces at the end.
        line = line.PadRight(cursor)[..cursor];
        var start = line.LastIndexOf(' ') + 1;
        var words = CommandLineParser.SplitCommandLine(line[..start].Replace('\'', '"'));
        return new(CommandLine.Parse(root, [.. words.Skip(1)]), line[start..]);
    }

    private Option? OpenOption() =>
        Parsed.Tokens is [.., { Type: TokenType.Option } last]
            ? Command
                .Options.Concat(Parsed.RootCommandResult.Command.Options)
                .Where(static one => one.Arity.MinimumNumberOfValues > 0 || one.Arity.MaximumNumberOfValues > 1)
                .FirstOrDefault(one => one.Name == last.Value || one.Aliases.Contains(last.Value))
            : null;

    private bool HasRoom(Argument argument) =>
        !argument.Hidden && TokensOf(argument).Count < argument.Arity.MaximumNumberOfValues;

    private IReadOnlyList<Token> TokensOf(Argument argument) => Parsed.GetResult(argument)?.Tokens ?? [];
}
