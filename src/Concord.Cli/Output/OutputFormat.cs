using System.CommandLine;
using System.CommandLine.Parsing;

namespace Concord.Cli.Output;

/// <summary>How a command prints its result.</summary>
internal enum OutputFormat
{
    /// <summary>For people.</summary>
    Table,

    /// <summary>For scripts: stable field names.</summary>
    Json,
    Yaml,
    Properties,

    /// <summary>Variables for a shell.</summary>
    Env,

    /// <summary>Only the value, without anything around it.</summary>
    Value,

    /// <summary>For a pull request.</summary>
    Markdown,
}

/// <summary>The option -o, with the formats that the command can print.</summary>
internal sealed class OutputOption : Option<OutputFormat>
{
    public OutputOption(params OutputFormat[] formats)
        : base("--output", "-o")
    {
        var names = string.Join('|', formats.Select(WordFor));
        Description = formats.Contains(OutputFormat.Value)
            ? "How to print: table for people, json for scripts, value for only the value"
            : "How to print: table for people, json for scripts";
        HelpName = names;
        CustomParser = result => Parse(result, formats);
        CompletionSources.Clear();
        CompletionSources.Add(formats.Select(WordFor).ToArray());
    }

    public static OutputOption TableOrJson() => new(OutputFormat.Table, OutputFormat.Json);

    /// <summary>The format that the user has chosen, for any command.</summary>
    public static OutputFormat Of(ParseResult parsed) =>
        parsed.CommandResult.Command.Options.OfType<OutputOption>().FirstOrDefault() is { } option
        && parsed.GetResult(option) is { Errors: var errors }
        && !errors.Any()
            ? parsed.GetValue(option)
            : OutputFormat.Table;

    private static OutputFormat Parse(ArgumentResult result, OutputFormat[] formats)
    {
        var text = result.Tokens.Single().Value;
        foreach (var format in formats)
        {
            if (WordFor(format) == text)
            {
                return format;
            }
        }

        result.AddError($"--output is '{text}': this command prints {string.Join(", ", formats.Select(WordFor))}");
        return default;
    }

    private static string WordFor(OutputFormat format) =>
        format switch
        {
            OutputFormat.Table => "table",
            OutputFormat.Json => "json",
            OutputFormat.Yaml => "yaml",
            OutputFormat.Properties => "properties",
            OutputFormat.Markdown => "markdown",
            OutputFormat.Env => "env",
            _ => "value",
        };
}
