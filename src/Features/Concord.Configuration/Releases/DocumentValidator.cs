using Concord.Configuration.Drafts;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>Each document must be readable, its imports must exist, and the number of overlays is limited.</summary>
public sealed class DocumentValidator : IChangeValidator
{
    public void Validate(ChangeContext context)
    {
        foreach (var change in context.Change.Documents.Where(static one => one.After is not null))
        {
            CheckDocument(context.Before, context.After, change, context.Visibility);
        }
    }

    private static void CheckDocument(
        ConfigState before,
        ConfigState after,
        DocumentChange change,
        PublisherVisibility visibility
    )
    {
        try
        {
            if (change.Path.IsImports)
            {
                ImportCheck.Check(before, after, change, visibility);
            }
            else
            {
                var tree = after.Tree(after.Head(change.Path)!);
                TrafficCheck.Layer(change.Path, tree);
                DraftSecrets.RequireOwnMasks(before, change.Path, change.After!, tree, added: static _ => false);
            }
        }
        catch (ConfigException e) when (!visibility.MaySee(change.Path))
        {
            throw ViewCheck.Unseen(e.Error.Code, [change.Path]);
        }
        catch (ConfigException e) when (e.Error.Path is null)
        {
            throw new ConfigException(
                e.Error with
                {
                    Path = change.Path,
                    Message = $"{change.Path}: {e.Error.Message}",
                },
                e
            );
        }

        var overlays = after
            .Heads(change.Path.Application, change.Path.Environment)
            .Count(head => head.Path.Name == change.Path.Name && head.Path.IsOverlay && !head.Removed);
        if (overlays > ConfigLimits.OverlaysPerConfiguration)
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.TooLarge,
                    $"{change.Path.Name} in {change.Path.Application}/{change.Path.Environment} has {overlays} "
                        + $"overlays; at most {ConfigLimits.OverlaysPerConfiguration} are allowed.",
                    "targets",
                    "Remove overlays that no instance matches any more."
                )
                {
                    Path = change.Path,
                }
            );
        }
    }
}
