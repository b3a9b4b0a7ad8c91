using System.Text.Json.Nodes;
using Concord.Client;
using Concord.Client.Configs;
using Concord.Client.Subscriptions;

namespace Concord.Cli.Kubernetes;

/// <summary>Turns the settings of one workload into Secrets.</summary>
internal sealed class VersionSecrets(ConcordClient client, WorkloadEvents events)
{
    /// <summary>The last name, so that a step without a change reads no document.</summary>
    private (SettingsSnapshot Settings, string UntypedName, string Secret) _named;

    /// <summary>The keys of those settings, or why no Secret can hold them.</summary>
    private (string[] Keys, string? Problem) _content;

    /// <summary>The id of the subscription, by which the server chooses the release of a document.</summary>
    public string InstanceId { get; set; } = "";

    /// <summary>Why the settings of the last <see cref="OfferAsync"/> cannot reach the pods.</summary>
    public string? Unfit { get; private set; }

    /// <summary>Null if the settings are <see cref="Unfit"/>. The Secret need not exist yet.</summary>
    public async Task<Candidate?> OfferAsync(Workload workload, SettingsSnapshot settings, CancellationToken stop)
    {
        var untyped = SettingsSecret.NameOf(workload, settings.Version, masked: null);
        if (_named.Settings != settings || _named.UntypedName != untyped)
        {
            var (document, masked) = await DocumentAsync(workload.Options!, settings, stop);
            var name = SettingsSecret.NameOf(workload, settings.Version, masked);
            try
            {
                // The omissions are told when the Secret is made.
                var data = SettingsSecret.Of(name, workload, settings, document, static _ => { })["stringData"]!;
                _content = ([.. data.AsObject().Select(one => workload.Options!.FileName ?? one.Key)], null);
            }
            catch (CommandException error)
            {
                _content = ([], $"{error.Message} {error.Remedy}");
            }

            _named = (settings, untyped, name);
        }

        Unfit = workload.Refusal ?? _content.Problem ?? MissingKeys(workload).FirstOrDefault();
        var reference = new SecretReference(_named.Secret, workload.Options!.File);
        return Unfit is null
            ? new(reference, settings.Release, settings.IsStaged, settings.Revision, settings.Retry)
            : null;
    }

    /// <summary>The Secret of the last offer.</summary>
    public async Task<JsonObject> BuildAsync(Workload workload, CancellationToken stop)
    {
        var (document, masked) = await DocumentAsync(workload.Options!, _named.Settings, stop);
        if (SettingsSecret.NameOf(workload, _named.Settings.Version, masked) != _named.Secret)
        {
            _named = default;
            throw new ConcordUnavailableException("The types of the settings have changed meanwhile.");
        }

        List<string> omissions = [];
        var secret = SettingsSecret.Of(_named.Secret, workload, _named.Settings, document, omissions.Add);
        if (omissions.Count > 0)
        {
            await events.WarnAsync(workload, string.Join(' ', omissions), stop);
        }

        return secret;
    }

    private IEnumerable<string> MissingKeys(Workload workload) =>
        from use in workload.Uses
        from key in use.RequiredKeys.Except(_content.Keys)
        select $"The container {use.Container} needs the key {key} of the Secret {workload.Options!.Secret}. "
            + "Publish that setting, or change the manifest.";

    /// <summary>Only the server knows types and lists. A Secret never changes, so the version must be exact.</summary>
    private async Task<(string? Text, string? Masked)> DocumentAsync(
        WorkloadOptions options,
        SettingsSnapshot settings,
        CancellationToken stop
    )
    {
        if (options.Format is null or "env")
        {
            return default;
        }

        var format = Enum.Parse<DocumentFormat>(options.Format, ignoreCase: true);
        var document = await client.Configs.GetForAsync(InstanceId, options.View, format, stop);
        var masked =
            settings.Masks.Count == 0
                ? document
                : await client.Configs.GetMaskedForAsync(InstanceId, options.View, format, stop);
        return
            document.Version == settings.Version
            && (masked.Version, masked.Release) == (document.Version, document.Release)
            ? (document.Rendered, masked.Rendered)
            : throw new ConcordUnavailableException($"The server did not send the file of release {settings.Release}.");
    }
}
