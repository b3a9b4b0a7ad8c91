using System.CommandLine;
using System.Text.Unicode;
using Concord.Client.Configs;
using Concord.Shared.Text;

namespace Concord.Cli.Config;

/// <summary>How to read the documents of a command, if their files do not say it.</summary>
/// <param name="Encoding">The name of an encoding. Null if the file shows it.</param>
/// <param name="References">keep, fill or null (<see cref="ConfigurationDocument.KeepsReferences"/>).</param>
internal sealed record DocumentReadOptions(DocumentFormat Format, string? Encoding, string? References)
{
    /// <summary>True if the encoding was named for several files. It may be meant for another one of them.</summary>
    public bool IsOneOfSeveral { get; init; }

    /// <summary>False if the command cannot be told an encoding. An error then must not suggest it.</summary>
    public bool HasEncodingOption { get; init; } = true;

    public bool? KeepsReferences => References is null ? null : References == "keep";
}

/// <summary>Reads documents from files, and finds their formats.</summary>
internal static class DocumentFiles
{
    public const string StandardInput = "-";

    public static Option<DocumentFormat> FormatOption(string description)
    {
        var names = string.Join('|', DocumentFormats.Names);
        var option = new Option<DocumentFormat>("--format")
        {
            HelpName = names,
            Description = description,
            CustomParser = result =>
            {
                var format = DocumentFormats.FromName(result.Tokens.Single().Value);
                if (format == DocumentFormat.Unspecified)
                {
                    result.AddError(
                        $"--format is '{result.Tokens[0].Value}': use one of {string.Join(", ", DocumentFormats.Names)}"
                    );
                }

                return format;
            },
        };
        option.CompletionSources.Clear();
        option.CompletionSources.Add([.. DocumentFormats.Names]);
        return option;
    }

    public static Option<string?> EncodingOption() =>
        new("--encoding")
        {
            HelpName = "NAME",
            Description =
                "The file's encoding, such as iso-8859-1 or gbk. Default: UTF-8, unless the file declares another",
        };

    public static Option<string?> ReferencesOption()
    {
        var option = new Option<string?>("--references")
        {
            HelpName = "keep|fill",
            Description =
                "What ${…} in the file means. fill: Concord replaces it with the value of that key; keep: it stays, "
                + "for the program that reads the file (NLog, logback, Spring). Default: the configuration's "
                + "current choice. A new configuration uses fill, except XML and text in which ${…} names no key",
        };
        option.CompletionSources.Clear();
        option.CompletionSources.Add("keep", "fill");
        option.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: not ("keep" or "fill") } word])
            {
                result.AddError($"--references is '{word.Value}': use keep or fill");
            }
        });
        return option;
    }

    /// <summary>
    /// Reads a file, or standard input for "-"; the format comes from the extension unless it is given.
    /// </summary>
    public static async Task<ConfigurationDocument> ReadAsync(
        Invocation call,
        string file,
        DocumentReadOptions reading,
        CancellationToken stop
    )
    {
        var format = reading.Format == DocumentFormat.Unspecified ? FormatOf(file) : reading.Format;
        var bytes = await ReadBytesAsync(call, file, stop);
        try
        {
            var text = DocumentBytes.Decode(bytes.Span, DocumentFormats.NameOf(format), reading.Encoding);
            if (
                reading is { IsOneOfSeveral: true, Encoding: not null }
                && OwnText(bytes.Span, format) is { } own
                && own != text
            )
            {
                throw new CommandException(
                    ExitCode.Usage,
                    $"'{file}' is UTF-8 or declares its encoding. "
                        + $"--encoding {reading.Encoding} would change its letters.",
                    "Import the directory without --encoding. "
                        + "Save the files that need this option as UTF-8, or import each of them alone."
                );
            }

            return new(format, text)
            {
                KeepsReferences = reading.KeepsReferences ?? await ExportMark.KeepsReferencesAsync(file, stop),
            };
        }
        catch (DocumentEncodingException e)
        {
            throw new CommandException(
                ExitCode.Usage,
                $"'{file}' {e.Message}",
                e.Place + (reading.HasEncodingOption ? $"{e.Remedy}: --encoding {e.Example}" : "Save it as UTF-8.")
            );
        }
    }

    /// <summary>The format by the name of a file, or <see cref="DocumentFormat.Unspecified"/>.</summary>
    public static DocumentFormat FormatByName(string file) =>
        DocumentExtensions.IsEnv(file) ? DocumentFormat.Env : DocumentFormats.FromExtension(Path.GetExtension(file));

    /// <summary>The text of a file that shows its encoding, or null.</summary>
    private static string? OwnText(ReadOnlySpan<byte> bytes, DocumentFormat format)
    {
        try
        {
            // XML that is UTF-8 stays so, whatever it declares.
            var isUtf8 = Utf8.IsValid(bytes);
            return DocumentBytes.Decode(bytes, DocumentFormats.NameOf(format), isUtf8 ? "utf-8" : null);
        }
        catch (DocumentEncodingException)
        {
            // The encoding was named for such files.
            return null;
        }
    }

    private static DocumentFormat FormatOf(string file)
    {
        if (file == StandardInput)
        {
            throw new CommandException(
                ExitCode.Usage,
                "The format of standard input cannot be detected, because it has no file extension.",
                "Name it: --format json"
            );
        }

        var format = FormatByName(file);
        return format != DocumentFormat.Unspecified
            ? format
            : throw new CommandException(
                ExitCode.Usage,
                $"The format of '{file}' is not clear from its extension.",
                file.EndsWith(".zip", StringComparison.OrdinalIgnoreCase)
                    ? "It looks like an export of Nacos or Apollo: concord migrate --from nacos|apollo FILE"
                    : $"Name it: --format {string.Join('|', DocumentFormats.Names)}"
            );
    }

    /// <summary>
    /// Reads at most the size limit of a document. A longer file is refused here, because it may not fit into a
    /// request.
    /// </summary>
    private static async Task<ReadOnlyMemory<byte>> ReadBytesAsync(Invocation call, string file, CancellationToken stop)
    {
        try
        {
            await using var stream = file == StandardInput ? call.Host.In : File.OpenRead(file);
            var bytes = new byte[DocumentBytes.EncodedMax + 1];
            var length = await stream.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, stop);
            return length < bytes.Length
                ? bytes.AsMemory(0, length)
                : throw new CommandException(
                    ExitCode.Usage,
                    $"'{file}' is too large: a document has at most {DocumentBytes.TextMax} bytes.",
                    "Divide it into several configurations, or keep large data elsewhere and put its address here."
                )
                {
                    Code = "too_large",
                };
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(ExitCode.Usage, $"'{file}' cannot be read: {exception.Message}");
        }
    }
}
