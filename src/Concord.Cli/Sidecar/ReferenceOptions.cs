using System.CommandLine;
using Concord.Extensions.References;

namespace Concord.Cli.Sidecar;

/// <summary>The options that allow the sources of references. A publisher cannot allow one.</summary>
internal sealed class ReferenceOptions
{
    private readonly Option<string[]> _allow = new("--allow-ref")
    {
        HelpName = "SOURCE",
        Description =
            "Resolve ref{…} from this source: file:/run/secrets, vault:secret/orders or env:ORDERS_*; "
            + "may be given several times. Any other reference rejects the release",
    };
    private readonly Option<bool> _keep = new("--keep-refs")
    {
        Description = "Pass ref{…} on as text, to a program that resolves it itself",
    };

    public void AddTo(Command command)
    {
        command.Add(_allow);
        command.Add(_keep);
        command.Validators.Add(result =>
        {
            if (result.GetValue(_keep) && result.GetResult(_allow) is not null)
            {
                result.AddError("give --allow-ref or --keep-refs, not both");
            }
        });
    }

    /// <exception cref="CommandException">A source is wrong.</exception>
    public ExternalSecrets Of(Invocation call, SidecarLog log)
    {
        var sources = (call.Get(_allow) ?? [])
            .Select(Parse)
            .ToLookup(static one => one.Kind, static one => one.Address);
        var vault = sources.Contains("vault")
            ? ReferenceSettings.AddressOfVault(null)
                ?? throw new CommandException(
                    ExitCode.Usage,
                    "--allow-ref vault:… needs the address of Vault.",
                    "Set VAULT_ADDR to its URL."
                )
            : null;
        var settings = new ReferenceSettings(
            string.Join('\n', sources["vault"]),
            string.Join('\n', sources["file"].Select(static path => Path.GetFullPath(path))),
            string.Join('\n', sources["env"]),
            ExternalSecrets.RefreshInterval,
            vault,
            VaultToken: null,
            ConfigureVaultHandler: null
        );
        const string Refusal =
            "Its source is not allowed. Add --allow-ref SOURCE, or --keep-refs if the program resolves it.";
        return new(call.Get(_keep) ? null : new(settings, Refusal), log);
    }

    private static (string Kind, string Address) Parse(string source) =>
        source.Split(':', 2) is [("file" or "vault" or "env") and var kind, { Length: > 0 } address]
        && (kind != "file" || Path.IsPathFullyQualified(address))
            ? (kind, address)
            : throw new CommandException(
                ExitCode.Usage,
                $"--allow-ref '{source}' is not a source.",
                "Write file:ABSOLUTE-PATH, vault:MOUNT/PATH or env:NAME."
            );
}
