using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Model;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>A configuration whose draft holds changes by others than the publisher.</summary>
public sealed record DraftedByOthers(ConfigPath Path, IReadOnlyList<string> Authors);

/// <param name="Revision">0 for a dry run.</param>
public sealed record ReleaseOutcome(ReleasePlan Plan, long Revision)
{
    /// <summary>The warnings that are no part of the impact.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    public IReadOnlyList<string> Warnings => [.. Notes, .. Plan.Impact.Warnings];
}

/// <summary>What the publisher is told about a release or its preview.</summary>
/// <param name="Mark">See <see cref="ChangeSet.Fingerprint"/>.</param>
/// <param name="TextOnly">The configurations in which no key changes.</param>
/// <param name="Reaches">Each application and environment whose views may change.</param>
public sealed record ReleasePlan(
    long Number,
    string Mark,
    IReadOnlyList<ConfigPath> Paths,
    IReadOnlyList<KeyDifference> Changes,
    IReadOnlyList<ConfigPath> TextOnly,
    IReadOnlyList<DraftedByOthers> Others,
    IReadOnlyList<Scope> Reaches,
    ChangeImpact Impact
)
{
    /// <summary>Null unless the request has asked for it.</summary>
    public ReleasePreview? Preview { get; init; }

    /// <summary>Adds what people read before they decide: the effective changes, and flags in words.</summary>
    internal ReleasePlan WithPreview(ChangeContext context) =>
        this with
        {
            Preview = ReleasePreview.Of(context),
            Changes = FlagWords.AddTo(Changes, context.Before.Rights, () => (context.Baseline, context.After)),
        };

    public static ReleasePlan Of(ChangeContext context) => Of(context, context.Impact);

    /// <summary>A user may have the right to publish drafts without the right to see them.</summary>
    internal static ReleasePlan Of(ChangeContext context, ChangeImpact impact)
    {
        var (change, rights) = (context.Change, context.Before.Rights);
        return new(
            context.Number,
            change.Fingerprint(),
            [.. change.Paths],
            [
                .. context
                    .Differences.Where(one => rights.MayRead(one.Path) && rights.MayReadDraft(one.Path))
                    .Select(SecretDiffs.Masked),
            ],
            [.. change.Paths.Except(context.Differences.Select(static one => one.Path))],
            [.. context.Others.Where(one => rights.MayReadDraft(one.Path))],
            [.. context.Affected.Where(scope => rights.MayReadSome(scope.Application, scope.Environment))],
            impact
        );
    }
}
