using Concord.Settings;

namespace Concord.Server.CommandLine;

internal static class SecretsFlags
{
    private const string VaultExample = "https://vault:8200/v1/transit/keys/concord";

    public static IReadOnlyList<ServerFlag> All { get; } =
    [
        new(
            "secrets-key-file",
            "FILE",
            "File with the master key for secrets, from 'concord secrets keygen'. All members need the same key. "
                + $"The variable {SecretsOptions.KeyVariable} can hold it instead",
            o => o.Secrets.KeyFile,
            static (ref o, text) =>
                FlagValue.NotEmpty(text, ref o, static (o, v) => o with { Secrets = o.Secrets with { KeyFile = v } })
        ),
        new(
            "secrets-vault-key",
            "URL",
            $"A key of Vault's transit engine as the master key: {VaultExample}",
            o => o.Secrets.VaultKey?.OriginalString ?? "",
            VaultKey
        ),
        new(
            "secrets-vault-token-file",
            "FILE",
            "File with the token for Vault. Default: the variable VAULT_TOKEN",
            o => o.Secrets.VaultTokenFile,
            static (ref o, text) =>
                FlagValue.NotEmpty(text, ref o, static (o, v) =>
                    o with
                    {
                        Secrets = o.Secrets with { VaultTokenFile = v },
                    }
                )
        ),
        new(
            "secrets-vault-sends-chain",
            "",
            "Set this if Vault sends its whole certificate chain. The server then downloads no intermediate "
                + "certificates, and refuses TLS renegotiation",
            o => o.Secrets.VaultSendsChain ? "true" : "false",
            static (ref o, text) =>
                FlagValue.OneOf(text, ["true", "false"], ref o, static (o, v) =>
                    o with
                    {
                        Secrets = o.Secrets with { VaultSendsChain = v == "true" },
                    }
                )
        ),
    ];

    public static SecretsOptions FromVariables(Func<string, string?> environment) =>
        new() { Key = environment(SecretsOptions.KeyVariable) ?? "", VaultToken = environment("VAULT_TOKEN") ?? "" };

    public static IEnumerable<OptionProblem> Check(ServerOptions options) =>
        options.Secrets is { VaultKey: not null, VaultTokenFile: "", VaultToken: "" }
            ? [new("--secrets-vault-key", "needs a token; add --secrets-vault-token-file, or set VAULT_TOKEN")]
            : [];

    /// <summary>Data keys travel on this connection, so it needs TLS unless it stays on this machine.</summary>
    private static string? VaultKey(ref ServerOptions options, string text)
    {
        if (
            !Uri.TryCreate(text.TrimEnd('/'), UriKind.Absolute, out var url)
            || url is not ({ Scheme: "https" } or { Scheme: "http", IsLoopback: true })
            || url is not { UserInfo: "", Segments: [.., _, "keys/", _] }
        )
        {
            return $"is not the address of a key; write {VaultExample}, or http:// on this machine";
        }

        options = options with { Secrets = options.Secrets with { VaultKey = url } };
        return null;
    }
}
