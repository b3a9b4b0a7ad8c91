using Concord.Configuration.Approvals;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Releases.Impacts;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Reviews;

/// <summary>
/// Gives somebody who may only edit the preview of a publish. It shows what their review would show, before they ask
/// for one.
/// </summary>
public sealed class EditorPreviews(ConfigStore store, TimeProvider time, ConfigReleases releases)
{
    /// <summary>As <see cref="ConfigReleases.PublishAsync"/>.</summary>
    public async Task<ReleaseOutcome> PublishAsync(
        IReadOnlyList<ReleaseTarget> targets,
        ReleaseRequest request,
        CancellationToken cancellation
    )
    {
        try
        {
            return await releases.PublishAsync(targets, request, cancellation);
        }
        catch (ConfigException denied)
            when (request is { DryRun: true, WithPreview: true }
                && denied.Error.Code == ConfigErrorCode.PermissionDenied
                && targets.Count <= ConfigLimits.TargetsPerRelease
            )
        {
            var census = await releases.Pipeline.TakeCensusAsync(store);
            if (await store.ReadAsync(state => Preview(state, targets, request, census), cancellation) is { } preview)
            {
                return preview;
            }

            throw;
        }
    }

    /// <summary>Null if the caller could not request a review either.</summary>
    private ReleaseOutcome? Preview(
        ConfigState state,
        IReadOnlyList<ReleaseTarget> targets,
        ReleaseRequest request,
        InstanceCensus? census
    )
    {
        var view = new ReviewView(
            state,
            new ReviewRecord(0, [], 0, "", [], []),
            store.ActorOf(request.Author),
            time.GetUtcNow()
        )
        {
            Targets = state.Spelled(targets),
            Selection = DraftSelection.For(request),
            Confirmed = request.Confirmed,
            Census = census,
        };
        if (!view.MayRequest)
        {
            return null;
        }

        var context = view.Check.Context;
        releases.Pipeline.Validate(context);
        new HeldChangesPolicy().Apply(context);
        return new(ReleasePlan.Of(context).WithPreview(context), 0)
        {
            Notes = [.. context.Warnings, "You may not publish this change, but you can request a review of it."],
        };
    }
}
