using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>
/// Plans a release that gives an application in one environment exactly these documents, such as those that another
/// region has published. Drafts stay, and their authors see the collision when they publish.
/// </summary>
public static class AdoptionPlanner
{
    /// <exception cref="ConfigException">The documents break a rule here, or nothing would change.</exception>
    public static ReleasePlan Plan(
        ConfigState state,
        ReleaseTarget target,
        IReadOnlyDictionary<ConfigPath, ConfigDocument> documents,
        ReleaseOrigin origin
    )
    {
        var gone = state
            .Heads(target.Application, target.Environment)
            .Where(head => !head.Removed && !documents.ContainsKey(head.Path))
            .Select(head => new ReleaseStep(
                head.Path,
                (head.Release, state.Document(head)),
                null,
                new ReleaseContent.Removed(),
                null
            ));
        var steps = documents
            .Select(one => (one.Key, After: one.Value, Head: state.Head(one.Key)))
            .Select(one => new ReleaseStep(
                one.Key,
                (one.Head?.Release ?? 0, one.Head is null ? null : state.Document(one.Head)),
                one.After,
                new ReleaseContent.Written(one.After),
                null
            ))
            .Where(static step => step.Before.Document != step.After)
            .Concat(gone)
            .ToBoundedList(
                static step => step.Before.Document?.Content.Length,
                "Remove some of the configurations in this region first."
            )
            .OrderBy(static step => step.Path.Text, StringComparer.Ordinal)
            .ToList();
        if (steps.Count == 0)
        {
            throw PublishPlanner.Nothing($"{target} has these documents already.", "No action is needed.");
        }

        var reached = ReleaseCheck.Check(state, steps);
        return ReleasePlan.Of(state, steps, [], origin, rollbackTo: 0) with { Reaches = reached };
    }
}
