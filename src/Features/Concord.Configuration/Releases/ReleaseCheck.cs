using Concord.Configuration.Drafts;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>
/// Checks a release before it is written: every document can be read, imports exist, and no view gets a new problem,
/// such as an unresolved or circular reference. That includes the views of applications that import the released one.
/// The cost depends on what the release changes, not on how much is stored.
/// </summary>
public static class ReleaseCheck
{
    /// <returns>The scopes whose views may change.</returns>
    /// <exception cref="ConfigException">The first problem that was found.</exception>
    public static IReadOnlyList<Scope> Check(ConfigState before, IReadOnlyList<ReleaseStep> steps)
    {
        var changes = steps.Select(static step => new PlannedChange(step.Path, step.After)).ToList();
        var after = before.With(changes);
        var sight = new PublisherVisibility(before.Rights, steps);
        foreach (var step in steps.Where(static step => step.After is not null))
        {
            CheckDocument(before, after, step, sight);
        }

        var views = new ViewCheck(before, after, steps, sight);
        var affected = AffectedScopes.Of(before, after, steps).ToList();
        affected.ForEach(views.Check);
        var isAffected = affected.ToHashSet();
        var importers = AffectedScopes
            .ImportersOfDefaults(before, steps)
            .Select(static importer => new Scope(importer, ConfigNames.DefaultEnvironment))
            .Where(scope => !isAffected.Contains(scope))
            .ToList();
        foreach (var (importer, _) in importers)
        {
            // An importer may leave keys to its environments. So only what the imports change is judged here.
            var own = before.With(changes.Where(change => change.Path.Application == importer));
            new ViewCheck(own, after, steps, sight).CheckDefaults(importer);
        }

        // These are not kept. A release that drops imports affects few scopes, but each of its applications had all
        // environments of the imported ones.
        var ownDefaults = AffectedScopes.OfOwnDefaults(before, steps).Where(scope => !isAffected.Contains(scope));
        foreach (var scope in ownDefaults)
        {
            views.CheckOwnDefaults(scope);
        }

        new HiddenTargetCheck(before, after, steps, sight).Check(affected.Concat(ownDefaults).Concat(importers));

        return affected;
    }

    private static void CheckDocument(
        ConfigState before,
        ConfigState after,
        ReleaseStep step,
        PublisherVisibility sight
    )
    {
        try
        {
            if (step.Path.IsImports)
            {
                ImportCheck.Check(before, after, step, sight);
            }
            else
            {
                TrafficCheck.Layer(step.Path, after.Tree(after.Head(step.Path)!));
            }
        }
        catch (ConfigException e) when (!sight.MaySee(step.Path))
        {
            throw ViewCheck.Unseen(e.Error.Code, [step.Path]);
        }
        catch (ConfigException e) when (e.Error.Path is null)
        {
            throw new ConfigException(
                e.Error with
                {
                    Path = step.Path,
                    Message = $"{step.Path}: {e.Error.Message}",
                },
                e
            );
        }

        var overlays = after
            .Heads(step.Path.Application, step.Path.Environment)
            .Count(head => head.Path.Name == step.Path.Name && head.Path.IsOverlay && !head.Removed);
        if (overlays > ConfigLimits.OverlaysPerConfiguration)
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.TooLarge,
                    $"{step.Path.Name} in {step.Path.Application}/{step.Path.Environment} has {overlays} overlays; "
                        + $"at most {ConfigLimits.OverlaysPerConfiguration} are allowed.",
                    "targets",
                    "Remove overlays that no instance matches any more."
                )
                {
                    Path = step.Path,
                }
            );
        }
    }
}
