namespace Concord.Migration.Model;

/// <summary>The export cannot be migrated. The message names the file, and quotes no value.</summary>
public sealed class MigrationException(string message, string remedy, Exception? inner = null)
    : Exception(message, inner)
{
    public string Remedy => remedy;

    internal static MigrationException Malformed(string origin, string problem, Exception? inner = null) =>
        new(
            $"{origin} cannot be read: {problem}",
            "Correct the file, or leave it out with --exclude of 'concord migrate'.",
            inner
        );
}
