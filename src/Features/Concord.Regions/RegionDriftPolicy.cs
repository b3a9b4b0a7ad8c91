using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Regions;

/// <summary>Warns of a rollback after which this region differs from the release of all regions.</summary>
public sealed class RegionDriftPolicy : IChangePolicy
{
    public void Apply(ChangeContext context)
    {
        var view = context.Before.Store;
        if (
            context.Change.Kind != ChangeKind.Rollback
            || context.Request.IsForAllRegions
            || RegionDirectory.ListIn(view).Regions.Count < 2
        )
        {
            return;
        }

        foreach (
            var (application, environment) in context
                .Change.Paths.Select(static path => (path.Application, path.Environment))
                .Distinct()
        )
        {
            var value = KnownValues.Get(
                view,
                RegionKeys.Releases + SharedReleases.SharedName(context.Before, application, environment)
            );
            if (
                value.Version > 0
                && SharedRelease.Decode(value.Data.Span) is { } shared
                && !Holds(context.After, application, environment, shared)
            )
            {
                var target = $"{application}/{environment}";
                context.Warn(
                    context.Request.DryRun
                        ? $"This rolls back only this region, so {target} will differ from the others. "
                            + "To roll back all of them, root uses --all-regions on the command line."
                        : $"Only this region is rolled back, so {target} differs from the others. Root can align "
                            + $"them: concord config rollback {target} --to {context.Number} --all-regions -m REASON"
                );
            }
        }
    }

    internal static bool Holds(ConfigState state, string application, string environment, SharedRelease shared) =>
        state.Heads(application, environment).Count(static head => !head.Removed) == shared.Documents.Count
        && shared.Documents.All(one =>
            state.PublishedDocument(ConfigPath.From(application, environment, one.Name, one.Labels, "name"))
            == SharedReleases.Document(one)
        );
}
