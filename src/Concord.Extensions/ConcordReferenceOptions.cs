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
}
