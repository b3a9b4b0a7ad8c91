using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Environments;

/// <summary>Deletes and restores whole environments. One is deleted if all its configurations are.</summary>
internal static class Deletion
{
    public static void Delete(DraftBatch batch, ScopeName scope, bool force, ScopeDrafts result)
    {
        var state = batch.State;
        scope = scope.Require(state, ConfigurationRight.Edit);
        var published = scope
            .Heads(state)
            .Where(static head => !head.Removed)
            .Select(static head => head.Path)
            .ToList();
        var drafted = state.DraftPaths(scope.Application, scope.Environment).ToList();
        if (published.Count + drafted.Count == 0)
        {
            throw NothingToPublish.Error($"{scope} is deleted already.", "No action is needed.");
        }

        RequireForce(drafted.FindAll(path => !state.Draft(path)!.Record.Removes), force);
        published.ForEach(path => result.Put(batch, path, state.PublishedDocument(path), null));
        foreach (var path in drafted.Except(published))
        {
            batch.Write(path, null);
            result.Notes.Add($"{path} is not published, so its draft is discarded.");
        }

        if (
            scope.Environment is not (null or ConfigNames.DefaultEnvironment)
            && state.IsPublished(scope.Application, ConfigNames.DefaultEnvironment)
        )
        {
            result.Notes.Add($"Instances that still run in {scope} will get the defaults.");
        }
    }

    /// <summary>A configuration that was deleted before the rest of its environment stays deleted.</summary>
    public static void Restore(DraftBatch batch, ScopeName scope, bool force, ScopeDrafts result)
    {
        var state = batch.State;
        scope = scope.Require(state, ConfigurationRight.Edit);
        var restored = scope
            .Heads(state)
            .GroupBy(static head => head.Path.Environment)
            .Where(heads => !state.IsPublished(scope.Application, heads.Key))
            .SelectMany(static heads => heads.GroupBy(static head => head.Release).MaxBy(static last => last.Key)!)
            .Select(head => (head.Path, state.At(head.Path, head.Release - 1).Document))
            .Where(static one => one.Document is not null)
            .ToBoundedList(static one => one.Document!.Content.Length);
        if (restored.Count == 0)
        {
            throw NothingToPublish.Error(
                $"{scope} has no deleted environment.",
                "See 'concord config list --deleted'. A rollback restores single configurations."
            );
        }

        RequireForce(
            [
                .. restored
                    .Where(one => state.Draft(one.Path) is { } draft && draft.Record.Document != one.Document)
                    .Select(static one => one.Path),
            ],
            force
        );
        restored.ForEach(one => result.Put(batch, one.Path, null, one.Document));
    }

    private static void RequireForce(List<ConfigPath> replaced, bool force)
    {
        if (replaced.Count > 0 && !force)
        {
            throw Refusal.Of(
                ConfigErrorCode.Conflict,
                $"The drafts of {Refusal.Some(replaced)} would be lost.",
                "Publish or discard them first, or add --force.",
                "force"
            );
        }
    }
}
