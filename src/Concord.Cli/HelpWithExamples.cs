using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;

namespace Concord.Cli;

/// <summary>
/// The library's help with commands before options, followed by examples and exit codes. On a terminal, only
/// <c>concord --help</c> lists the options that every command has. In a pipe, each command lists all its options, one
/// on each line, because scripts search the help for them.
/// </summary>
internal sealed class HelpWithExamples(int? terminalWidth) : SynchronousCommandLineAction
{
    private const string CommonOptions = """
        Options of every command, such as --endpoints and --user: see 'concord --help'

        """;

    private const string ExitCodes = """
        Exit codes:
          0  done                     4  not found
          1  failed otherwise         5  no server answered in time
          2  wrong usage or document  6  not permitted
          3  conflict                 7  differences (config diff --exit-code)
          130  interrupted
        """;

    private static readonly string EmptyLine = Environment.NewLine + Environment.NewLine;

    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        var command = parseResult.CommandResult.Command;
        var output = parseResult.InvocationConfiguration.Output;
        var isShort = terminalWidth is not null && command is not ConcordCommand;
        if (isShort)
        {
            HideCommonOptions(parseResult.RootCommandResult.Command);
        }

        var text = TextOf(parseResult);
        output.Write(command.Subcommands.Count > 0 ? WithCommandsFirst(text, parseResult) : text);
        if (isShort)
        {
            output.WriteLine(CommonOptions);
        }

        switch (command)
        {
            case ConcordCommand root:
                WriteExamples(output, root.Examples);
                output.WriteLine(ExitCodes);
                output.WriteLine();
                break;
            case CliCommand leaf:
                WriteExamples(output, leaf.Examples);
                break;
        }

        output.Flush();
        return (int)ExitCode.Ok;
    }

    private static void HideCommonOptions(Command root)
    {
        foreach (var option in root.Options.Where(option => option.Recursive && option is not HelpOption))
        {
            option.Hidden = true;
        }
    }

    private static void WriteExamples(TextWriter output, IReadOnlyList<string> examples)
    {
        output.WriteLine(examples.Count == 1 ? "Example:" : "Examples:");
        foreach (var example in examples)
        {
            output.WriteLine("  " + example);
        }

        output.WriteLine();
    }

    /// <summary>The library's last two sections are the options and the commands.</summary>
    private string WithCommandsFirst(string text, ParseResult parseResult)
    {
        var sections = text.TrimEnd().Split(EmptyLine);
        var grouped = HelpSections.Of(parseResult.CommandResult.Command).Select(one => ListOf(one, parseResult));

        // Scripts find the commands below this heading, so the groups stay inside it.
        var commands = grouped.ToList() is [_, ..] lists ? lists.Prepend("Commands:") : [sections[^1]];
        string[] ordered = [.. sections[..^2], .. commands, sections[^2]];
        return string.Join(EmptyLine, ordered) + EmptyLine;
    }

    /// <summary>The library aligns and wraps the list, while the commands of the other sections are hidden.</summary>
    private string ListOf(IGrouping<string, Command> section, ParseResult parseResult)
    {
        foreach (var command in parseResult.CommandResult.Command.Subcommands)
        {
            command.Hidden = !section.Contains(command);
        }

        var list = TextOf(parseResult).TrimEnd().Split(EmptyLine)[^1];
        return section.Key + list[list.IndexOf(Environment.NewLine, StringComparison.Ordinal)..];
    }

    private string TextOf(ParseResult parseResult)
    {
        var configuration = parseResult.InvocationConfiguration;
        var output = configuration.Output;
        using var text = new StringWriter();
        configuration.Output = text;
        new HelpAction { MaxWidth = terminalWidth ?? int.MaxValue }.Invoke(parseResult);
        configuration.Output = output;
        return text.ToString();
    }
}
