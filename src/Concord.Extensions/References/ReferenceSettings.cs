namespace Concord.Extensions.References;

/// <summary>
/// The sources that a service or a command allows. Each list is one text with an entry in each line, so that equal
/// settings compare as equal.
/// </summary>
internal sealed record ReferenceSettings(
    string VaultPaths,
    string Files,
    string Variables,
    TimeSpan RefreshInterval,
    Uri? VaultAddress,
    Func<CancellationToken, Task<string>>? VaultToken,
    Action<SocketsHttpHandler>? ConfigureVaultHandler
)
{
    /// <summary>Null if the text is no URL of HTTP or HTTPS.</summary>
    /// <param name="text">Null stands for the variable VAULT_ADDR.</param>
    public static Uri? AddressOfVault(string? text) =>
        (text ?? Environment.GetEnvironmentVariable("VAULT_ADDR"))?.TrimEnd('/') is { } url
        && Uri.TryCreate($"{url}/", UriKind.Absolute, out var address)
        && address.Scheme is "http" or "https"
            ? address
            : null;

    public bool AllowsVaultPath(string path) => Entries(VaultPaths).Any(allowed => IsAtOrBelow(path, allowed, '/'));

    /// <summary>Links in an allowed directory are followed, because Kubernetes mounts secrets as links.</summary>
    public bool AllowsFile(string path) =>
        Path.IsPathFullyQualified(path)
        && Entries(Files).Any(allowed => IsAtOrBelow(Path.GetFullPath(path), allowed, Path.DirectorySeparatorChar));

    public bool AllowsVariable(string name) =>
        Entries(Variables)
            .Any(allowed =>
                allowed.EndsWith('*') ? name.StartsWith(allowed[..^1], StringComparison.Ordinal) : name == allowed
            );

    private static string[] Entries(string list) => list.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private static bool IsAtOrBelow(string path, string parent, char separator) =>
        (path + separator).StartsWith(parent.TrimEnd(separator) + separator, StringComparison.Ordinal);
}
