using Concord.Client;

namespace Concord.Extensions.References;

/// <summary>
/// Checked <see cref="ConcordReferenceOptions"/>. Each list is one text with an entry in each line, so that equal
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
    /// <returns>Null if no source is allowed.</returns>
    public static ReferenceSettings? From(ConcordReferenceOptions options, List<string> faults)
    {
        if (options.VaultPaths.Count + options.Files.Count + options.Variables.Count == 0)
        {
            return null;
        }

        if (options.RefreshInterval < TimeSpan.FromMilliseconds(1))
        {
            faults.Add($"References.RefreshInterval is {options.RefreshInterval}: set a positive time.");
        }

        faults.AddRange(
            options
                .Files.Where(static path => !Path.IsPathFullyQualified(path))
                .Select(static path => $"References.Files has '{path}': give an absolute path.")
        );
        return new(
            string.Join('\n', options.VaultPaths),
            string.Join('\n', options.Files.Where(Path.IsPathFullyQualified).Select(Path.GetFullPath)),
            string.Join('\n', options.Variables),
            LongTimes.ForTimer(options.RefreshInterval),
            options.VaultPaths.Count > 0 ? AddressOfVault(options, faults) : null,
            options.VaultToken,
            options.ConfigureVaultHandler
        );
    }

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

    private static Uri? AddressOfVault(ConcordReferenceOptions options, List<string> faults)
    {
        var text = options.VaultAddress?.OriginalString ?? Environment.GetEnvironmentVariable("VAULT_ADDR");
        if (
            Uri.TryCreate(text?.TrimEnd('/') + "/", UriKind.Absolute, out var address)
            && address.Scheme is "http" or "https"
        )
        {
            return address;
        }

        faults.Add("References.VaultPaths needs an address: set References.VaultAddress or VAULT_ADDR to Vault's URL.");
        return null;
    }

    private static string[] Entries(string list) => list.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private static bool IsAtOrBelow(string path, string parent, char separator) =>
        (path + separator).StartsWith(parent.TrimEnd(separator) + separator, StringComparison.Ordinal);
}
