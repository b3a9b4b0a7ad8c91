using Grpc.Core;
using V1 = Concord.Protocol.V1;

namespace Concord.Client.Configs;

/// <summary>
/// Writes, publishes and reads configurations. A service that only follows its settings does not need this class: see
/// <see cref="ConcordClient.Subscribe"/>.
/// </summary>
/// <remarks>
/// Every call throws <see cref="ConcordServerException"/> if the server refuses it, with a code, a field and a remedy,
/// and <see cref="ConcordUnavailableException"/> if no endpoint answers. A missing configuration or release gives null
/// where the result is nullable.
/// </remarks>
public sealed class ConfigsClient
{
    /// <summary>Lists are read in pages, because a whole list may be larger than a message.</summary>
    private const int PageSize = 1_000;

    private readonly V1.Configs.ConfigsClient _configs;

    internal ConfigsClient(CallInvoker invoker) => _configs = new V1.Configs.ConfigsClient(invoker);

#pragma warning disable RS0027 // No call fits both overloads.
    internal Task<IReadOnlyList<ApplicationSummary>> ListApplicationsAsync(
        CancellationToken cancellationToken = default
    ) => ListApplicationsAsync(withDeleted: false, cancellationToken);
#pragma warning restore RS0027

    /// <summary>A deleted environment has neither configurations nor drafts.</summary>
    internal async Task<IReadOnlyList<ApplicationSummary>> ListApplicationsAsync(
        bool withDeleted,
        CancellationToken cancellationToken
    )
    {
        var applications = new List<ApplicationSummary>();
        var request = new V1.ListApplicationsRequest { Limit = PageSize, WithDeleted = withDeleted };
        do
        {
            var response = await _configs
                .ListApplicationsAsync(request, cancellationToken: cancellationToken)
                .ResponseAsync.ConfigureAwait(false);
            applications.AddRange(response.Applications.Select(ConfigsMapping.ToRecord));
            request.After = response.Next;
        } while (request.After.Length > 0);
        return applications;
    }

    /// <summary>The configurations of an application in one environment. Null: in all environments.</summary>
    internal Task<IReadOnlyList<ConfigurationSummary>> ListConfigurationsAsync(
        string application,
        string? environment = null,
        CancellationToken cancellationToken = default
    ) => ListConfigurationsAsync(application, environment, release: 0, cancellationToken);

    /// <summary>The configurations after a release, without drafts. 0: at present.</summary>
    internal async Task<IReadOnlyList<ConfigurationSummary>> ListConfigurationsAsync(
        string application,
        string? environment,
        long release,
        CancellationToken cancellationToken = default
    )
    {
        var configurations = new List<ConfigurationSummary>();
        var request = new V1.ListConfigurationsRequest
        {
            Application = application,
            Environment = environment ?? "",
            Limit = PageSize,
            Release = release,
        };
        do
        {
            var response = await _configs
                .ListConfigurationsAsync(request, cancellationToken: cancellationToken)
                .ResponseAsync.ConfigureAwait(false);
            configurations.AddRange(response.Entries.Select(ConfigsMapping.ToRecord));
            request.After = response.Next;
        } while (request.After.Length > 0);
        return configurations;
    }

    /// <summary>
    /// One configuration as it was written, after a release (0: the newest). Null if it does not exist.
    /// </summary>
    public async Task<ConfigurationState?> GetConfigurationAsync(
        ConfigurationPath path,
        long release = 0,
        CancellationToken cancellationToken = default
    )
    {
        var request = new V1.GetConfigurationRequest { Id = path.ToMessage(), Release = release };
        var response = await OrNull(_configs.GetConfigurationAsync(request, cancellationToken: cancellationToken))
            .ConfigureAwait(false);
        return response is null or { Published: null, Draft: null } ? null : response.ToRecord();
    }

    /// <summary>
    /// Replaces the whole document of a draft. A null document makes a draft that removes the configuration when it is
    /// published.
    /// </summary>
    public Task<ConfigurationDraft> PutDraftAsync(
        ConfigurationPath path,
        ConfigurationDocument? document,
        string author,
        CancellationToken cancellationToken = default
    ) => PutDraftAsync(path, document, new DraftCondition { Author = author }, cancellationToken);

    /// <summary>
    /// Replaces the whole document of a draft. The condition names the state that the new document is based on. Changes
    /// that others have made since then are kept.
    /// </summary>
    public async Task<ConfigurationDraft> PutDraftAsync(
        ConfigurationPath path,
        ConfigurationDocument? document,
        DraftCondition condition,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(condition);
        var request = new V1.PutDraftRequest
        {
            Id = path.ToMessage(),
            Document = document?.ToMessage(),
            Secret = { document?.SecretKeys ?? [] },
            Author = condition.Author,
            IfMatch = condition.IfMatch ?? "",
        };
        return await PutAsync(request, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The draft that a document would become, with its notes and errors. Nothing is written.</summary>
    internal Task<ConfigurationDraft> CheckDraftAsync(
        ConfigurationPath path,
        ConfigurationDocument document,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(document);
        var request = new V1.PutDraftRequest
        {
            Id = path.ToMessage(),
            Document = document.ToMessage(),
            Secret = { document.SecretKeys ?? [] },
            IfMatch = DraftCondition.Anything,
            DryRun = true,
        };
        return PutAsync(request, cancellationToken);
    }

    /// <summary>Sets and removes single keys of a draft. Without a draft it starts from what is published.</summary>
    public Task<ConfigurationDraft> EditDraftAsync(
        ConfigurationPath path,
        DraftEdit edit,
        string author,
        CancellationToken cancellationToken = default
    ) => EditDraftAsync(path, edit, new DraftCondition { Author = author }, cancellationToken);

    /// <summary>
    /// Sets and removes single keys of a draft. The edit is refused if somebody has changed one of these keys since the
    /// state in the condition.
    /// </summary>
    public async Task<ConfigurationDraft> EditDraftAsync(
        ConfigurationPath path,
        DraftEdit edit,
        DraftCondition condition,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(edit);
        ArgumentNullException.ThrowIfNull(condition);
        var request = new V1.EditDraftRequest
        {
            Id = path.ToMessage(),
            Author = condition.Author,
            Format = (V1.Format)edit.Format,
            IfMatch = condition.IfMatch ?? "",
        };
        request.Remove.Add(edit.Remove);
        request.Secret.Add(edit.SecretKeys);
        request.Plain.Add(edit.PlainKeys);
        foreach (var (key, value) in edit.Set)
        {
            request.Set[key] = value;
        }

        request.ValueTypes.Add(
            edit.Types.ToDictionary(static one => one.Key, static one => (V1.SettingType)(one.Value + 1))
        );
        var call = _configs.EditDraftAsync(request, cancellationToken: cancellationToken);
        return (await call.ResponseAsync.ConfigureAwait(false)).ToRecord();
    }

    /// <summary>Removes the draft. False if there was none.</summary>
    public Task<bool> DiscardDraftAsync(ConfigurationPath path, CancellationToken cancellationToken = default) =>
        DiscardDraftIfMatchAsync(path, "", cancellationToken);

    /// <summary>
    /// Removes the draft if the configuration has not changed since it was read
    /// (<see cref="ConfigurationState.ETag"/>). False if there was no draft.
    /// </summary>
    internal async Task<bool> DiscardDraftIfMatchAsync(
        ConfigurationPath path,
        string ifMatch,
        CancellationToken cancellationToken = default
    )
    {
        var request = new V1.DiscardDraftRequest { Id = path.ToMessage(), IfMatch = ifMatch };
        var response = await _configs
            .DiscardDraftAsync(request, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return response.Discarded;
    }

    /// <summary>What publishing the drafts of the targets would change.</summary>
    internal Task<ConfigurationDiff> DiffDraftsAsync(
        IEnumerable<ReleaseTarget> targets,
        CancellationToken cancellationToken = default
    ) => DiffReleasesAsync(targets, 0, 0, cancellationToken);

    /// <summary>Compares the targets after two releases (0: the newest).</summary>
    internal async Task<ConfigurationDiff> DiffReleasesAsync(
        IEnumerable<ReleaseTarget> targets,
        long fromRelease,
        long toRelease,
        CancellationToken cancellationToken = default
    )
    {
        var request = new V1.DiffRequest { FromRelease = fromRelease, ToRelease = toRelease };
        request.Targets.Add(targets.Select(ConfigsMapping.ToMessage));
        var response = await _configs
            .DiffAsync(request, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return ConfigsMapping.ToRecord(response.Changes, response.TextOnly);
    }

    /// <summary>Publishes the drafts of the targets as one release: all of them or none.</summary>
    public async Task<PublishResult> PublishAsync(
        IEnumerable<ReleaseTarget> targets,
        PublishOptions options,
        CancellationToken cancellationToken = default
    )
    {
        var response = await _configs
            .PublishAsync(PublishRequest(targets, options), cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return response.ToRecord();
    }

    internal static V1.PublishRequest PublishRequest(IEnumerable<ReleaseTarget> targets, PublishOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        var request = new V1.PublishRequest
        {
            Author = options.Author,
            Message = options.Message,
            Emergency = options.Emergency,
            Confirm = { options.Confirm },
            DryRun = options.DryRun,
            WithPreview = options.WithPreview,
            OwnOnly = options.OwnOnly,
            IfPlan = options.IfPlan,
        };
        targets.AddTo(request.Targets, request.Selections);
        return request;
    }

    /// <summary>
    /// Makes a new release in which the targets have the same content as after <paramref name="toRelease"/>. Without
    /// targets, this covers every application and environment that has changed since then.
    /// </summary>
    public async Task<PublishResult> RollbackAsync(
        long toRelease,
        IEnumerable<ReleaseTarget> targets,
        PublishOptions options,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(options);
        var request = new V1.RollbackRequest
        {
            ToRelease = toRelease,
            Author = options.Author,
            Message = options.Message,
            Emergency = options.Emergency,
            Confirm = { options.Confirm },
            DryRun = options.DryRun,
            WithPreview = options.WithPreview,
            IfPlan = options.IfPlan,
        };
        request.Targets.Add(targets.Select(ConfigsMapping.ToMessage));
        var response = await _configs
            .RollbackAsync(request, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return response.ToRecord();
    }

    /// <summary>
    /// At most <paramref name="limit"/> releases below the number <paramref name="before"/> (0: from the newest).
    /// </summary>
    public async Task<ReleasePage> ListReleasesAsync(
        string? application = null,
        string? environment = null,
        int limit = 50,
        long before = 0,
        CancellationToken cancellationToken = default
    )
    {
        var request = new V1.ListReleasesRequest
        {
            Application = application ?? "",
            Environment = environment ?? "",
            Limit = limit,
            Before = before,
        };
        var response = await _configs
            .ListReleasesAsync(request, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return new([.. response.Releases.Select(ConfigsMapping.ToRecord)], response.More);
    }

    /// <summary>One release and what it changed; null if there is no such release.</summary>
    public async Task<ReleaseDetails?> GetReleaseAsync(long number, CancellationToken cancellationToken = default)
    {
        var request = new V1.GetReleaseRequest { Number = number };
        var response = await OrNull(_configs.GetReleaseAsync(request, cancellationToken: cancellationToken))
            .ConfigureAwait(false);
        return response?.Release is { } release
            ? new(release.ToRecord(), [.. response.Changes.Select(ConfigsMapping.ToRecord)])
            {
                ChangesPruned = response.ChangesPruned,
            }
            : null;
    }

    /// <summary>
    /// The settings that an instance gets. With a format (JSON, YAML or properties) also as a document.
    /// </summary>
    public Task<ConfigurationSnapshot> GetEffectiveAsync(
        ConfigurationView view,
        DocumentFormat render = DocumentFormat.Unspecified,
        CancellationToken cancellationToken = default
    ) => GetAsync(view, render, V1.SecretAccess.Deliver, cancellationToken);

    /// <summary>As <see cref="GetEffectiveAsync"/>, with masks for secrets. It needs only the right to read.</summary>
    internal Task<ConfigurationSnapshot> GetMaskedAsync(
        ConfigurationView view,
        DocumentFormat render = DocumentFormat.Unspecified,
        CancellationToken cancellationToken = default
    ) => GetAsync(view, render, V1.SecretAccess.Mask, cancellationToken);

    /// <summary>As <see cref="GetEffectiveAsync"/>, to show secrets to a person. The audit log records it.</summary>
    internal Task<ConfigurationSnapshot> RevealAsync(
        ConfigurationView view,
        DocumentFormat render = DocumentFormat.Unspecified,
        CancellationToken cancellationToken = default
    ) => GetAsync(view, render, V1.SecretAccess.Reveal, cancellationToken);

    /// <summary>As <see cref="RevealAsync"/>. The secrets outside this key keep their masks.</summary>
    internal Task<ConfigurationSnapshot> RevealKeyAsync(
        string key,
        ConfigurationView view,
        DocumentFormat render,
        CancellationToken cancellationToken
    ) => GetAsync(view, render, V1.SecretAccess.Reveal, cancellationToken, revealedKey: key);

    /// <summary>As <see cref="GetEffectiveAsync"/>, for a subscriber that may be a canary.</summary>
    internal Task<ConfigurationSnapshot> GetForAsync(
        string instanceId,
        ConfigurationView view,
        DocumentFormat render,
        CancellationToken cancellationToken
    ) => GetAsync(view, render, V1.SecretAccess.Deliver, cancellationToken, instanceId);

    /// <summary>As <see cref="GetForAsync"/>, with masks instead of secrets.</summary>
    internal Task<ConfigurationSnapshot> GetMaskedForAsync(
        string instanceId,
        ConfigurationView view,
        DocumentFormat render,
        CancellationToken cancellationToken
    ) => GetAsync(view, render, V1.SecretAccess.Mask, cancellationToken, instanceId);

    private async Task<ConfigurationSnapshot> GetAsync(
        ConfigurationView view,
        DocumentFormat render,
        V1.SecretAccess secrets,
        CancellationToken cancellationToken,
        string instanceId = "",
        string revealedKey = ""
    )
    {
        var request = new V1.GetEffectiveRequest
        {
            View = view.ToMessage(),
            Render = (V1.Format)render,
            Secrets = secrets,
            InstanceId = instanceId,
            RevealedKey = revealedKey,
        };
        var response = await _configs
            .GetEffectiveAsync(request, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return response.ToRecord();
    }

    /// <summary>
    /// The layer and the release that each key comes from. With a key, only this key and the keys below it.
    /// </summary>
    internal async Task<Explanation> ExplainAsync(
        ConfigurationView view,
        string? key = null,
        CancellationToken cancellationToken = default
    )
    {
        var request = new V1.ExplainRequest { View = view.ToMessage(), Key = key ?? "" };
        var response = await _configs
            .ExplainAsync(request, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return response.ToRecord();
    }

    /// <summary>
    /// The instances that are connected at present. Without arguments, the instances of all applications.
    /// </summary>
    internal async Task<IReadOnlyList<ConnectedInstance>> ListInstancesAsync(
        string? application = null,
        string? environment = null,
        CancellationToken cancellationToken = default
    )
    {
        var instances = new List<ConnectedInstance>();
        var request = new V1.ListInstancesRequest
        {
            Application = application ?? "",
            Environment = environment ?? "",
            Limit = PageSize,
        };
        do
        {
            var response = await _configs
                .ListInstancesAsync(request, cancellationToken: cancellationToken)
                .ResponseAsync.ConfigureAwait(false);
            instances.AddRange(response.Entries.Select(ConfigsMapping.ToRecord));
            request.After = response.Next;
        } while (request.After.Length > 0);
        return instances;
    }

    /// <summary>
    /// Asks every subscriber that has rejected its newest settings to try them once more, also those of importers. The
    /// others notice nothing. It needs the right to publish there.
    /// </summary>
    /// <param name="environment">"default" reaches all environments.</param>
    public async Task<RetryResult> RetryAsync(
        string application,
        string environment,
        CancellationToken cancellationToken = default
    )
    {
        var request = new V1.RetryRequest { Application = application, Environment = environment };
        var response = await _configs
            .RetryAsync(request, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return new()
        {
            Asked = response.Asked,
            Unable = response.Unable,
            Instances = [.. response.Instances.Select(ConfigsMapping.ToRecord)],
            Silent = [.. response.Silent],
        };
    }

    /// <summary>
    /// Null if the configuration or release is missing. An unknown application or environment is probably misspelt, so
    /// it stays an error, with the suggestion of the server.
    /// </summary>
    private static async Task<T?> OrNull<T>(AsyncUnaryCall<T> call)
        where T : class
    {
        try
        {
            return await call.ResponseAsync.ConfigureAwait(false);
        }
        catch (ConcordServerException exception) when (exception.Code is "unknown_configuration" or "unknown_release")
        {
            return null;
        }
    }

    private async Task<ConfigurationDraft> PutAsync(V1.PutDraftRequest request, CancellationToken cancellationToken)
    {
        var call = _configs.PutDraftAsync(request, cancellationToken: cancellationToken);
        return (await call.ResponseAsync.ConfigureAwait(false)).ToRecord();
    }
}
