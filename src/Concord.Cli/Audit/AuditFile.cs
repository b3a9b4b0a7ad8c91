using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using Concord.Client.Audit;

namespace Concord.Cli.Audit;

/// <summary>Reads an export.</summary>
internal static class AuditFile
{
    /// <exception cref="CommandException">The file is missing or empty, or a line is not an entry.</exception>
    public static async IAsyncEnumerable<AuditEntry> ReadAsync(
        string path,
        CliHost host,
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        using var reader = new StreamReader(path == "-" ? host.In : Open(path));
        var (number, isEmpty) = (0, true);
        while (await reader.ReadLineAsync(stop) is { } line)
        {
            number++;
            if (!string.IsNullOrWhiteSpace(line))
            {
                isEmpty = false;
                yield return Parse(line) ?? throw Unreadable($"Line {number} of '{path}' is not an audit entry.");
            }
        }

        if (isEmpty)
        {
            throw Unreadable($"'{path}' has no entries.");
        }
    }

    private static FileStream Open(string path)
    {
        try
        {
            return File.OpenRead(path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw Unreadable($"'{path}' cannot be read: {error.Message}");
        }
    }

    private static AuditEntry? Parse(string line)
    {
        try
        {
            return JsonSerializer.Deserialize(line, AuditFileJson.Default.AuditEntry);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static CommandException Unreadable(string message) =>
        new(ExitCode.Usage, message, "Give a file that 'concord audit export' has written.");
}

/// <summary>An added or repeated field would show a reader something that the hash does not cover.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    AllowDuplicateProperties = false,
    RespectNullableAnnotations = true
)]
[JsonSerializable(typeof(AuditEntry))]
internal sealed partial class AuditFileJson : JsonSerializerContext;
