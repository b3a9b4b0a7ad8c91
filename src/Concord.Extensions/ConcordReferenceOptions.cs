using Concord.Client;
using Concord.Extensions.References;

namespace Concord.Extensions;

/// <summary>
/// The sources from which this service resolves <c>ref{vault:…}</c>, <c>ref{file:…}</c> and <c>ref{env:…}</c> in its
/// settings. While no source is allowed, these are ordinary texts. Otherwise a release that refers to anything else
/// is rejected. Only code can allow a source, so a publisher cannot.
/// </summary>
public sealed class ConcordReferenceOptions
{
    /// <summary>Secrets or folders in Vault's KV version 2, with their mount: "secret/orders".</summary>
    public IList<string> VaultPaths { get; } = [];

    /// <summary>Absolute paths of files, or of directories with everything below them.</summary>
    public IList<string> Files { get; } = [];

    /// <summary>Names of environment variables. "ORDERS_*" allows all names with that prefix.</summary>
    public IList<string> Variables { get; } = [];

    /// <summary>How often references are resolved again. The default is one minute.</summary>
    public TimeSpan RefreshInterval { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>Default: the environment variable VAULT_ADDR.</summary>
    public Uri? VaultAddress { get; set; }

    /// <summary>
    /// Called before each request, so it can return a renewed token. Default: the environment variable VAULT_TOKEN.
    /// </summary>
    public Func<CancellationToken, Task<string>>? VaultToken { get; set; }

    /// <summary>Adjusts the connection to Vault, for example to trust a private certificate authority.</summary>
    public Action<SocketsHttpHandler>? ConfigureVaultHandler { get; set; }

    /// <returns>Null if no source is allowed.</returns>
    internal ReferenceSettings? ToSettings(List<string> faults)
    {
        if (VaultPaths.Count + Files.Count + Variables.Count == 0)
        {
            return null;
        }

        if (RefreshInterval < TimeSpan.FromMilliseconds(1))
        {
            faults.Add($"References.RefreshInterval is {RefreshInterval}: set a positive time.");
        }

        faults.AddRange(
            Files
                .Where(static path => !Path.IsPathFullyQualified(path))
                .Select(static path => $"References.Files has '{path}': give an absolute path.")
        );
        var vault = VaultPaths.Count > 0 ? ReferenceSettings.AddressOfVault(VaultAddress?.OriginalString) : null;
        if (VaultPaths.Count > 0 && vault is null)
        {
            faults.Add(
                "References.VaultPaths needs an address: set References.VaultAddress or VAULT_ADDR to Vault's URL."
            );
        }

        return new(
            string.Join('\n', VaultPaths),
            string.Join('\n', Files.Where(Path.IsPathFullyQualified).Select(Path.GetFullPath)),
            string.Join('\n', Variables),
            LongTimes.ForTimer(RefreshInterval),
            vault,
            VaultToken,
            ConfigureVaultHandler
        );
    }
}
