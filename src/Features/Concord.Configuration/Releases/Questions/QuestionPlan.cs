using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Concord.Configuration.Model;
using Concord.Configuration.Releases.Impacts;
using Concord.Configuration.Resolution;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Releases.Questions;

/// <summary>The instances of one version of a service that get the same view. One of them answers for all.</summary>
/// <param name="Topic">The same for the same new settings and version, in every attempt of a release.</param>
/// <param name="IsVisible">The caller may read the settings, which a reason may quote.</param>
internal sealed record Cohort(string Topic, ViewKey View, bool IsVisible, IReadOnlyList<CountedInstance> Instances);

/// <summary>Whom to ask about one change. It is made under a permit, and asked without one.</summary>
internal sealed class QuestionPlan
{
    /// <summary>A deployment has two. More are probably instances that each claim a version of their own.</summary>
    private const int VersionsMax = 8;

    private readonly Func<Scope, bool> _mayAsk;
    private bool _omitsVersions;

    private QuestionPlan(ChangeContext context, FollowedViews followed, Func<Scope, bool> mayAsk, bool isRollout)
    {
        (Context, _mayAsk, IsRollout) = (context, mayAsk, isRollout);
        foreach (var (view, instances) in followed.Reached)
        {
            context.Before.Checkpoint();

            // Nobody validates flags.
            if (view.Names is not [FlagDocuments.Name])
            {
                Add(view, instances.FindAll(static one => !one.IsRefused));
            }
        }
    }

    public ChangeContext Context { get; }

    /// <summary>Its canaries decide, so a rejection is no harm.</summary>
    public bool IsRollout { get; }

    public List<Cohort> Cohorts { get; } = [];

    /// <summary>The instances that cannot answer.</summary>
    public List<CountedInstance> Unable { get; } = [];

    /// <summary>The instances that could answer, but not to this caller.</summary>
    public List<CountedInstance> Withheld { get; } = [];

    public IReadOnlyList<NoticeDocument> Documents => field ??= [.. Context.Change.Documents.Select(NoticeDocument.Of)];

    private string DocumentsHash =>
        field ??= Hash(JsonSerializer.Serialize(Documents, NoticeJson.Default.IReadOnlyListNoticeDocument));

    /// <summary>
    /// For a change that has passed the pipeline. Unless it is a dry run, it meets all policies. If its instances are
    /// counted only after the commit, the plan has a sample of a large fleet.
    /// </summary>
    public static QuestionPlan OfRelease(ChangeContext context)
    {
        if (context.Request.DryRun)
        {
            var check = new PolicyCheck(context, PolicyCheck.ReviewsOf(context) is [var only] ? only : null);
            return OfPreview(check, isReviewed: check.Review?.Timeline[0].Plan == check.Fingerprint);
        }

        // A sample cannot tell which versions are the most common.
        return
            context is { IsCensusPending: true, Census.Sample: { } sample }
            && Among(new(context, sample)) is { _omitsVersions: false } sampled
            ? sampled
            : Among(context.Followed);

        QuestionPlan Among(FollowedViews followed) =>
            new(context, followed, static _ => true, context.Request.Rollout is not null);
    }

    /// <param name="isReviewed">Somebody has requested a review of this change.</param>
    public static QuestionPlan OfPreview(PolicyCheck check, bool isReviewed) =>
        new(
            check.Context,
            check.Context.Followed,
            QuestionRule.MayAsk(check, isReviewed),
            check.Context.Request.Rollout is not null || check.Rollout is not null
        );

    /// <summary>This plan with all instances instead of a sample.</summary>
    public QuestionPlan Whole() => new(Context, Context.Followed, _mayAsk, IsRollout);

    /// <summary>Equal questions have the same id, so previews of one change share one validation.</summary>
    public NoticeQuestion QuestionFor(Cohort cohort, CountedInstance instance)
    {
        var (respondent, view) = (instance.Respondent!, instance.View.WithStaged(0).Text);
        var id = Hash($"{cohort.Topic} {Context.Request.DryRun} {instance.User} {respondent.Id} {view}");
        return new(id, new(instance.User, respondent.Id, view));
    }

    private void Add(ViewKey view, List<CountedInstance> instances)
    {
        // A hidden view always counts as changed. Otherwise the answers would tell whether a guess equals its value.
        var effect = Context.TryEffectOn(view);
        var isVisible = effect?.IsVisibleTo(Context.Visibility) is true;
        if (effect is null || (isVisible && effect.Changes.Count == 0))
        {
            return;
        }

        Unable.AddRange(instances.Where(static one => one.Respondent is null));
        var able = instances.Where(static one => one.Respondent is not null);
        if (!_mayAsk(view.Scope))
        {
            Withheld.AddRange(able);
            return;
        }

        var layers = string.Join(' ', effect.After.Layers.Select(static one => $"{one.Head.Path}#{one.Head.Revision}"));
        var versions = able.GroupBy(static one => one.Respondent!.Version)
            .OrderByDescending(static same => same.Count())
            .ToList();
        _omitsVersions |= versions.Count > VersionsMax;
        Unable.AddRange(versions.Skip(VersionsMax).SelectMany(static same => same));
        Cohorts.AddRange(
            from same in versions.Take(VersionsMax)
            select new Cohort(Hash($"{DocumentsHash} {view.Text} {layers} {same.Key}"), view, isVisible, [.. same])
        );
    }

    private static string Hash(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 16);
}
