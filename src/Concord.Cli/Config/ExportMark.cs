using Concord.Client.Configs;

namespace Concord.Cli.Config;

/// <summary>
/// A hidden file that an export writes beside each document. It says what the document itself cannot say: the file
/// already has the name of its configuration, and its <c>${…}</c> are kept or filled in.
/// </summary>
internal static class ExportMark
{
    private const string Keep = "references=keep";
    private const string Fill = "references=fill";

    public static bool Exists(string file) => File.Exists(PathOf(file));

    /// <summary>A document without references has 'fill' also if nobody has chosen it, so that is not saved.</summary>
    public static Task WriteAsync(string file, ConfigurationDocument document, CancellationToken stop) =>
        File.WriteAllTextAsync(
            PathOf(file),
            document.KeepsReferences is true ? $"{Keep}\n"
                : document.Content.Contains("${", StringComparison.Ordinal) ? $"{Fill}\n"
                : "",
            stop
        );

    /// <summary>The saved choice for <see cref="ConfigurationDocument.KeepsReferences"/>, or null.</summary>
    public static async Task<bool?> KeepsReferencesAsync(string file, CancellationToken stop)
    {
        if (!Exists(file))
        {
            return null;
        }

        try
        {
            return (await File.ReadAllTextAsync(PathOf(file), stop)).Trim() switch
            {
                "" => null,
                Keep => true,
                Fill => false,
                _ => throw new CommandException(
                    ExitCode.Usage,
                    $"'{PathOf(file)}' has other content than an export writes.",
                    $"Write {Keep} or {Fill} into it, or delete it."
                ),
            };
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(ExitCode.Usage, $"'{PathOf(file)}' cannot be read: {exception.Message}");
        }
    }

    private static string PathOf(string file) =>
        Path.Join(Path.GetDirectoryName(file), $".exported.{Path.GetFileName(file)}");
}
