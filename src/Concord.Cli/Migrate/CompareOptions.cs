using System.CommandLine;
using Concord.Cli.Snapshot;
using Concord.Migration.Comparing;
using Concord.Migration.Input;
using Concord.Migration.Model;

namespace Concord.Cli.Migrate;

/// <summary>The options with which <c>migrate</c> asks the old server.</summary>
internal sealed class CompareOptions
{
    public Option<string?> Url { get; } =
        new("--compare-with")
        {
            HelpName = "URL",
            Description =
                "Request every document from the old server, and compare its answers with Concord's. "
                + "Credentials come from "
                + $"{OldCredentials.UserVariable}, {OldCredentials.TokenVariable} or {OldCredentials.KeysVariable}",
        };

    public Option<string?> Credentials { get; } =
        new("--compare-credentials")
        {
            HelpName = "FILE",
            Description = "A file that sets the variables of --compare-with, as lines VARIABLE=VALUE",
        };

    /// <returns>Null without the option.</returns>
    public async Task<OldServer?> AskAsync(
        Invocation call,
        SourceSet source,
        Export export,
        MigrationOptions options,
        CancellationToken stop
    )
    {
        var file = call.Get(Credentials);
        if (call.Get(Url) is not { } url)
        {
            return file is null
                ? null
                : throw new CommandException(ExitCode.Usage, $"{Credentials.Name} needs {Url.Name}.", "Add it.");
        }

        // The message must not repeat an address that has a password.
        if (
            !Uri.TryCreate(url, UriKind.Absolute, out var address)
            || address is not { Scheme: "http" or "https", UserInfo: "", Query: "", Fragment: "" }
        )
        {
            throw new CommandException(
                ExitCode.Usage,
                $"{Url.Name} takes an http or https address without a password or a query.",
                $"Use a form such as http://config:8888, and set {OldCredentials.UserVariable}=NAME:PASSWORD."
            );
        }

        var text = file is null ? "" : System.Text.Encoding.UTF8.GetString(Export.OfFile(file).Read());
        var credentials = new OldCredentials(
            call.Host.Variable,
            text.TrimStart('\uFEFF').Split(["\r\n", "\n"], StringSplitOptions.None)
        );
        using var client = new OldServerClient(address, call.Timeout);
        using var progress = new Progress(call.Host, $"Asking {address.Authority}");
        progress.Show("waiting for the first answer");
        return await OldServer.AskAsync(
            client,
            credentials,
            source,
            export,
            options,
            done => progress.Show($"{done} names"),
            stop
        );
    }
}
