using Concord.Admission;
using Concord.Configuration.Drafts;
using Concord.Configuration.Encryption;
using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Protocol.V1;
using Concord.Store;
using ClusterMember = Concord.Store.ClusterMember;

namespace Concord.Configuration.Secrets;

/// <summary>Shows and starts the work of <see cref="SecretsKeeper"/>. Each method gets the caller's store.</summary>
public sealed class SecretsAdministration(ICluster cluster, SecretsKeeper keeper)
{
    /// <summary>Enough for a usual history, and well below the deadline of a client.</summary>
    private static readonly TimeSpan ProtectionWait = TimeSpan.FromSeconds(2);

    public Task<SecretsStatus> StatusAsync(ConfigStore store, CancellationToken cancellation) =>
        store.ReadAsync(Status, cancellation);

    /// <summary>Adds a data key. It replaces one that is still pending.</summary>
    /// <exception cref="ConfigException">This member lacks the old master key or the new one.</exception>
    public async Task<SecretsStatus> RotateAsync(
        ConfigStore store,
        RotateSecretsRequest request,
        CancellationToken cancellation
    )
    {
        var options = new UpdateOptions(
            "The data keys",
            ConfigLimits.EditAttempts,
            WorkClass.ConfigEdit,
            IsDryRun: false
        );
        await store.UpdateAsync(options, Plan, cancellation);
        return await StatusAsync(store, cancellation);

        Update<bool> Plan(ConfigState state)
        {
            var key = state.Keyring.Create(request.MasterKey);
            var keys = new DataKeys(key, null, []);
            if (DataKeys.Of(state.Store) is { } old)
            {
                state.Keyring.Unwrap(old.Active);
                keys = request.Force ? old.Activate(key) : old with { Pending = key };
            }

            return new(
                true,
                new([Unchanged.In(state.Store, SecretRecords.Keys)], [keys.Put()], []),
                [new(Mvcc.Auth.Access.Write, SecretRecords.State)]
            )
            {
                Audit = new("secret.rotate", key.Id) { Detail = $"master key {key.MasterKey}" },
            };
        }
    }

    /// <returns>Warnings about where the values remain.</returns>
    /// <exception cref="ConfigException">A key is in no release, or is published in clear text.</exception>
    public async Task<IReadOnlyList<string>> ProtectHistoryAsync(
        ConfigStore store,
        ConfigPath path,
        IReadOnlyCollection<string> keys,
        CancellationToken cancellation
    )
    {
        var patterns = KeyPatterns.From([.. keys.DefaultIfEmpty("")], "keys");
        (path, _) = await store.UpdateAsync(UpdateOptions.Draft(path), Plan, cancellation);
        return
        [
            $"Services on a fixed release with these keys now need the right read-secrets. {SecretsPolicy.OldCopies}",
            .. await AwaitProtectionAsync(store, [path], cancellation),
        ];

        Update<ConfigPath> Plan(ConfigState state)
        {
            var own = state.Spelled(path);
            state.Rights.RequirePublish(own);
            state.Rights.RequireRead(own);
            var found = state
                .Versions(own)
                .SelectMany(release => SecretSealer.ValuesOf(own, state.Document(own, release)))
                .Select(static one => one.Key)
                .Where(patterns.Includes)
                .ToHashSet(KeyText.Identity);
            patterns.RequireIn(found, $"{own} or its history", "keys");
            var published = state.Head(own) is { } head ? state.Document(head) : null;
            if (SecretSealer.PlainKeys(own, published).FirstOrDefault(found.Contains) is { } live)
            {
                throw new ConfigException(
                    new(
                        ConfigErrorCode.InvalidRequest,
                        $"'{live}' is still published in clear text.",
                        "keys",
                        "Mark it as secret and publish that, or publish its removal first."
                    )
                );
            }

            using var values = new SecretValues(state);
            var firstKey = values.Put(own, []);
            var transaction = new TransactionOperation(
                [.. firstKey.Comparisons, Unchanged.In(state.Store, SecretRecords.Unprotected(own))],
                [.. firstKey.Success, SecretRecords.AddUnprotected(state.Store, own, found)],
                []
            );
            return new(own, transaction, ConfigRights.ToPublish([own]))
            {
                Audit = new("secret.protect", own.Text) { Detail = string.Join(", ", found) },
            };
        }
    }

    /// <summary>A member that has never run has no name yet.</summary>
    internal static IEnumerable<ClusterMember> Started(ICluster cluster) =>
        cluster.Members.Where(static one => one.Name.Length > 0);

    /// <returns>A warning for each history that is not encrypted after a short wait.</returns>
    internal async Task<IEnumerable<string>> AwaitProtectionAsync(
        ConfigStore store,
        IEnumerable<ConfigPath> paths,
        CancellationToken cancellation
    )
    {
        store.Context?.ReleasePermit();
        var waiting = paths.Where(path => store.View().Get(SecretRecords.Unprotected(path)) is not null);
        var timeout = Task.Delay(ProtectionWait, store.Time, cancellation);
        for (var changed = keeper.Changed; waiting.Any() && !timeout.IsCompleted; changed = keeper.Changed)
        {
            await Task.WhenAny(changed, timeout);
        }

        return waiting.Select(static path =>
            $"The history of {path} is not encrypted yet. 'concord secrets status' lists it until it is."
        );
    }

    internal IEnumerable<SecretsStatus.Types.Member> Members(KeySpaceView view) =>
        from newest in DataKeys.Of(view)?.All.TakeLast(1) ?? []
        from member in Started(cluster).OrderBy(static one => one.Name, StringComparer.Ordinal)
        let report = KeyRotation.ReportOf(view, member.Id) is { } last && last.NewestKey == newest.Id ? last : null
        select new SecretsStatus.Types.Member
        {
            Name = member.Name,
            Ready = report is { Problem: null },
            Problem = report?.Problem ?? "",
        };

    private SecretsStatus Status(ConfigState state)
    {
        var keys = DataKeys.Of(state.Store);
        var counts = state.Items(SecretRecords.AllValues).CountBy(SecretRecords.KeyIdOf).ToDictionary();
        return new()
        {
            MasterKeys = { state.Keyring.MasterKeys.Select(static one => one.Id) },
            DataKeys = { keys?.All.Select(Describe) ?? [] },
            Members = { Members(state.Store) },
            Unprotected =
            {
                state
                    .Items(SecretRecords.AllUnprotected)
                    .Select(static one => SecretRecords.PathOfUnprotected(one).Text),
            },
        };

        SecretsStatus.Types.DataKey Describe(DataKey key) =>
            new()
            {
                Id = key.Id,
                MasterKey = key.MasterKey,
                CreatedUnixMs = key.CreatedUnixMs,
                State =
                    key == keys!.Active ? "active"
                    : key == keys.Pending ? "pending"
                    : "retiring",
                Values = counts.GetValueOrDefault(key.Id),
            };
    }
}
