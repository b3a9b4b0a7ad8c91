namespace Concord.Settings;

/// <summary>Where the master keys for secrets come from. Vault's key is the first, then the file's.</summary>
public sealed record SecretsOptions
{
    public const string KeyVariable = "CONCORD_SECRETS_KEY";

    public string KeyFile { get; init; } = "";

    /// <summary>From <see cref="KeyVariable"/>. It has no flag, because other users can see command lines.</summary>
    public string Key { get; init; } = "";

    public Uri? VaultKey { get; init; }

    public string VaultTokenFile { get; init; } = "";

    /// <summary>From the variable VAULT_TOKEN.</summary>
    public string VaultToken { get; init; } = "";

    public bool VaultSendsChain { get; init; }

    public bool HasKey => KeyFile.Length > 0 || Key.Length > 0 || VaultKey is not null;

    /// <summary>The generated text would contain the key.</summary>
    public override string ToString() => nameof(SecretsOptions);
}
