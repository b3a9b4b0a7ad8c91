using Grpc.Core;
using V1 = Concord.Protocol.V1;

namespace Concord.Client.Configs;

/// <summary>Works on whole environments. Changes become drafts. Errors are as in <see cref="ConfigsClient"/>.</summary>
public sealed class EnvironmentsClient
{
    private readonly V1.ConfigEnvironments.ConfigEnvironmentsClient _client;

    internal EnvironmentsClient(CallInvoker invoker) => _client = new(invoker);

    /// <summary>Compares the effective values of one configuration or all, for an instance with these labels.</summary>
    public async Task<EnvironmentDifferences> CompareAsync(
        IEnumerable<ConfigurationScope> environments,
        string? name = null,
        IReadOnlyDictionary<string, string>? labels = null,
        CancellationToken cancellationToken = default
    )
    {
        var request = new V1.CompareEnvironmentsRequest
        {
            Columns = { environments.Select(Id) },
            Name = name ?? "",
            Labels = { labels?.ToDictionary() ?? [] },
            OnlyDifferent = true,
        };
        var response = await _client
            .CompareEnvironmentsAsync(request, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        var columns = response.Columns.Select(static one => new ComparedEnvironment(
            $"{one.Scope.Application}/{one.Scope.Environment}",
            one.Release,
            one.Restricted,
            one.HasOverlays
        ));
        var rows = response.Rows.Select(static row => new ComparedSetting(
            row.Name,
            row.Key,
            [.. row.Cells.Select(Value)],
            (SkipReason)row.Stays
        ));
        return new([.. columns], [.. rows], response.Total);

        static ComparedValue? Value(V1.CompareEnvironmentsResponse.Types.Cell cell) =>
            cell.HasValue
                ? new(cell.IsNull ? null : cell.Value, cell.Secret, cell.Inherited) { Type = cell.Type.ToRecord() }
                : null;
    }

    /// <summary>Drafts published values in another environment. Without a name or keys, it takes all.</summary>
    public Task<DraftedChanges> PromoteAsync(
        ConfigurationScope from,
        string toEnvironment,
        string? name,
        IEnumerable<string> keys,
        DraftingOptions options,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(from);
        ArgumentNullException.ThrowIfNull(options);
        var request = new V1.PromoteSettingsRequest
        {
            Application = from.Application,
            From = from.Environment ?? "",
            To = toEnvironment,
            Name = name ?? "",
            Keys = { keys },
            Author = options.Author,
            DryRun = options.DryRun,
            Force = options.Force,
        };
        return DraftedAsync(_client.PromoteSettingsAsync(request, cancellationToken: cancellationToken));
    }

    /// <summary>Drafts a copy under a new name, without secrets.</summary>
    public Task<DraftedChanges> CloneAsync(
        ConfigurationScope from,
        ConfigurationScope to,
        DraftingOptions options,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(options);
        var request = new V1.CloneScopeRequest
        {
            From = Id(from),
            To = Id(to),
            Author = options.Author,
            DryRun = options.DryRun,
        };
        return DraftedAsync(_client.CloneScopeAsync(request, cancellationToken: cancellationToken));
    }

    /// <summary>Drafts the removal of all configurations.</summary>
    public Task<DraftedChanges> DeleteAsync(
        ConfigurationScope scope,
        DraftingOptions options,
        CancellationToken cancellationToken = default
    ) => DraftedAsync(_client.DeleteScopeAsync(Change(scope, options), cancellationToken: cancellationToken));

    /// <summary>Drafts what deleted environments had last.</summary>
    public Task<DraftedChanges> RestoreAsync(
        ConfigurationScope scope,
        DraftingOptions options,
        CancellationToken cancellationToken = default
    ) => DraftedAsync(_client.RestoreScopeAsync(Change(scope, options), cancellationToken: cancellationToken));

    /// <summary>The keys for which each environment has its own value.</summary>
    public async Task<IReadOnlyList<string>> GetKeysAsync(
        string application,
        CancellationToken cancellationToken = default
    )
    {
        var request = new V1.GetEnvironmentKeysRequest { Application = application };
        var response = await _client
            .GetEnvironmentKeysAsync(request, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return response.Keys;
    }

    /// <summary>Marks and unmarks such keys or groups, and returns all. A '*' stands for any text.</summary>
    public async Task<IReadOnlyList<string>> EditKeysAsync(
        string application,
        IEnumerable<string> add,
        IEnumerable<string> remove,
        string author,
        CancellationToken cancellationToken = default
    )
    {
        var request = new V1.EditEnvironmentKeysRequest
        {
            Application = application,
            Add = { add },
            Remove = { remove },
            Author = author,
        };
        var response = await _client
            .EditEnvironmentKeysAsync(request, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return response.Keys;
    }

    private static V1.ScopeId Id(ConfigurationScope scope)
    {
        ArgumentNullException.ThrowIfNull(scope);
        return new() { Application = scope.Application, Environment = scope.Environment ?? "" };
    }

    private static V1.ChangeScopeRequest Change(ConfigurationScope scope, DraftingOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return new()
        {
            Scope = Id(scope),
            Author = options.Author,
            DryRun = options.DryRun,
            Force = options.Force,
        };
    }

    private static async Task<DraftedChanges> DraftedAsync(AsyncUnaryCall<V1.DraftedSettings> call)
    {
        var response = await call.ResponseAsync.ConfigureAwait(false);
        return new(
            [.. response.Drafts.Select(ConfigsMapping.ToRecord)],
            [.. response.Changes.Select(ConfigsMapping.ToRecord)],
            [
                .. response.Skipped.Select(static one => new SkippedSetting(
                    one.Id.ToRecord(),
                    one.Key,
                    (SkipReason)one.Reason
                )),
            ],
            response.Notes
        )
        {
            Impact = ChangeImpact.From(response.Impact),
        };
    }
}
