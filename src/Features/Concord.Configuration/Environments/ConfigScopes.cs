using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Environments;

/// <param name="Force">Allows a promotion, a deletion or a restoration to replace drafts.</param>
/// <param name="IfPlan">The <see cref="ScopeDrafts.Plan"/> of a dry run, or empty.</param>
public sealed record DraftingRequest(string Author, bool DryRun = false, bool Force = false, string IfPlan = "");

/// <summary>Works on whole environments. Each change becomes drafts, so it is published like any other.</summary>
public sealed class ConfigScopes(ConfigStore store)
{
    public ChangePipeline Pipeline { get; init; } = ChangePipeline.Default;

    public Task<EnvironmentComparison> CompareAsync(ComparisonQuery query, CancellationToken cancellation) =>
        store.ReadAsync(state => EnvironmentComparison.Of(store, state, query), cancellation);

    public async Task<ScopeDrafts> PromoteAsync(
        PromotionRequest promotion,
        DraftingRequest request,
        CancellationToken cancellation
    )
    {
        var census = await Pipeline.TakeCensusAsync(store);
        return await DraftAsync($"promoted from {promotion.From}", request, Plan, cancellation);

        void Plan(DraftBatch batch, ScopeDrafts result)
        {
            new Promotion(batch, promotion, request.Force, result).Plan();
            ChangeSet change = new(store.ActorOf(request.Author), ChangeKind.Publish, result.Documents);
            ReleaseRequest trial = new(request.Author, "", DryRun: true);
            result.Impact = new ChangeContext(batch.State, change, trial, store.Time.GetUtcNow())
            {
                Census = census,
            }.Impact;
        }
    }

    public Task<ScopeDrafts> CloneAsync(
        ScopeName from,
        ScopeName to,
        DraftingRequest request,
        bool acceptsDifferences,
        CancellationToken cancellation
    ) =>
        DraftAsync(
            $"cloned from {from}",
            request,
            (batch, result) =>
                Cloning.Plan(batch, from, to, result).Report(result, acceptsDifferences || request.DryRun),
            cancellation
        );

    public Task<ScopeDrafts> DeleteAsync(ScopeName scope, DraftingRequest request, CancellationToken cancellation) =>
        DraftAsync(
            "deletion",
            request,
            (batch, result) => Deletion.Delete(batch, scope, request.Force, result),
            cancellation
        );

    public Task<ScopeDrafts> RestoreAsync(ScopeName scope, DraftingRequest request, CancellationToken cancellation) =>
        DraftAsync(
            "restored",
            request,
            (batch, result) => Deletion.Restore(batch, scope, request.Force, result),
            cancellation
        );

    public Task<IReadOnlyList<string>> EnvironmentKeysAsync(string application, CancellationToken cancellation) =>
        store.ReadAsync(state => KeysOf(state, application), cancellation);

    public async Task<IReadOnlyList<string>> MarkAsync(
        string application,
        IReadOnlyList<string> add,
        IReadOnlyList<string> remove,
        string author,
        CancellationToken cancellation
    )
    {
        return (await store.UpdateAsync(DraftBatch.Options(isDryRun: false), Plan, cancellation)).Result;

        Update<IReadOnlyList<string>> Plan(ConfigState state)
        {
            var old = KeysOf(state, application);
            if (
                remove.ExceptBy(old.Select(KeyText.Normalise), KeyText.Normalise, KeyText.Identity).FirstOrDefault() is
                { } unknown
            )
            {
                throw Refusal.Of(
                    ConfigErrorCode.UnknownKey,
                    $"'{ConfigNames.Shorten(unknown)}' is not marked by this name.",
                    $"See 'concord config env-keys {application}'.",
                    "remove"
                );
            }

            var marks = new EnvironmentKeys([
                .. old.Concat(add)
                    .ExceptBy(remove.Select(KeyText.Normalise), KeyText.Normalise, KeyText.Identity)
                    .Order(KeyText.Identity),
            ]);
            using var batch = new DraftBatch(store, state, author);
            marks.WriteTo(batch, application);
            _ = marks.Patterns();

            // A misspelt key would protect nothing. A pattern may be meant for keys that come later.
            var keys = state
                .AllHeads(application)
                .Select(static head => head.Path)
                .Union(state.DraftPaths(application))
                .Where(path => state.Rights.MayRead(path) && state.Rights.MayReadDraft(path))
                .SelectMany(path => KeyHistory.Settings(path, state.PresentDocument(path)).Keys);
            new KeyPatterns([.. add.Where(static one => !one.Contains('*', StringComparison.Ordinal))]).RequireIn(
                keys,
                application,
                "add"
            );
            return batch.ToUpdate(marks.Keys, "environment.mark", string.Join(", ", marks.Keys), application);
        }
    }

    private static IReadOnlyList<string> KeysOf(ConfigState state, string application)
    {
        state.Rights.RequireSome(application, null);
        Existence.RequireApplication(state, application, "");
        return EnvironmentKeys.Of(state, application).Keys;
    }

    private async Task<ScopeDrafts> DraftAsync(
        string detail,
        DraftingRequest request,
        Action<DraftBatch, ScopeDrafts> plan,
        CancellationToken cancellation
    )
    {
        return (await store.UpdateAsync(DraftBatch.Options(request.DryRun), Attempt, cancellation)).Result;

        Update<ScopeDrafts> Attempt(ConfigState state)
        {
            using var batch = new DraftBatch(store, state, request.Author);
            var result = new ScopeDrafts();
            plan(batch, result);
            return request.IfPlan.Length == 0 || request.IfPlan == result.Plan
                ? batch.ToUpdate(result, "draft.edit", detail)
                : throw Refusal.Of(
                    ConfigErrorCode.Conflict,
                    "The settings have changed since they were shown.",
                    "Look at them again.",
                    "if_plan"
                );
        }
    }
}
