using Concord.Client.Cache;
using Microsoft.AspNetCore.DataProtection;

namespace Concord.Extensions;

/// <summary>The last known good file. A service starts from it if there is no server.</summary>
public sealed class ConcordCacheOptions
{
    private const string Purpose = "Concord.LastKnownGood.v1";

    public bool Enabled { get; set; } = true;

    /// <summary>Default: <see cref="ConfigCacheFile.DefaultDirectory"/>. A shared one gets a subdirectory.</summary>
    public string? Directory { get; set; }

    /// <summary>
    /// Saves secrets even without <see cref="ProtectWith"/>. Otherwise settings with secrets have no file.
    /// </summary>
    public bool AllowClearSecrets { get; set; }

    internal ConfigCacheProtector? Protector { get; private set; }

    /// <summary>
    /// Encrypts the file with Data Protection. The provider must exist before the host does, and its keys must survive
    /// a restart: <c>DataProtectionProvider.Create(new DirectoryInfo("/var/lib/orders/keys"))</c>.
    /// </summary>
    public void ProtectWith(IDataProtectionProvider provider)
    {
        ArgumentNullException.ThrowIfNull(provider);
        var protector = provider.CreateProtector(Purpose);
        Protector = new ConfigCacheProtector(protector.Protect, protector.Unprotect);
    }
}
