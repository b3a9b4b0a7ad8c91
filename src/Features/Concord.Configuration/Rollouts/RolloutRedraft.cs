using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Configuration.Undo;
using Concord.Documents.Model;

namespace Concord.Configuration.Rollouts;

/// <summary>Drafts the changes of an aborted rollout again, on top of later releases and drafts.</summary>
public static class RolloutRedraft
{
    /// <returns>The configurations that have a draft now.</returns>
    public static async Task<IReadOnlyList<ConfigPath>> SaveAsync(
        ConfigStore store,
        long release,
        string author,
        CancellationToken cancellation
    )
    {
        return (await store.UpdateAsync(DraftBatch.Options(isDryRun: false), Attempt, cancellation)).Result;

        Update<List<ConfigPath>> Attempt(ConfigState state)
        {
            if (ConfigRollouts.Require(state, release).State != RolloutState.Aborted)
            {
                throw Refusal.Of(
                    ConfigErrorCode.Conflict,
                    $"Rollout {release} is not aborted.",
                    "Only the changes of an aborted rollout can be drafted again.",
                    "release"
                );
            }

            using var batch = new DraftBatch(store, state, author);
            var drafted = new List<ConfigPath>();
            foreach (var item in Existence.RequireRecord(state, release, "release").Items)
            {
                var path = item.ConfigPath;
                state.Rights.RequireRead(path);
                batch.RequireEdit(path);
                var before = state.At(path, item.PreviousRelease).Document;
                var change = new DocumentChange(path, 0, before, state.Document(path, release));
                if (batch.Put(path, ConfigUndo.OnPresent(state, change)) is not null)
                {
                    drafted.Add(path);
                }
            }

            return batch.ToUpdate(drafted, "draft.edit", $"repeats rollout {release}");
        }
    }
}
