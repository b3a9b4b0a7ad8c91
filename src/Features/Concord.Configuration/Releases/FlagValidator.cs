using System.Runtime.CompilerServices;
using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Documents.Model;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Releases;

/// <summary>
/// A release must not break a flag, because Microsoft's library would throw in every request that asks for it. An entry
/// that may be in a team's own format gets a warning instead. Nor may a flag be true while it is off.
/// </summary>
public sealed class FlagValidator : IChangeValidator
{
    internal const string OffRemedy =
        "Name the variant for users without the flag: --default-variant NAME, or allocation.default_when_disabled.";

    /// <summary>Why turning the flag off would stop nothing. Null also if it was like this before.</summary>
    internal static string? NewlyTrueWhileOff(Flag? after, Func<Flag?> before) =>
        after?.TrueWhileOff is { } variant && before()?.TrueWhileOff is null
            ? $"The flag '{after.Name}' would be true while it is off: everybody then gets the variant '{variant}'."
            : null;

    public void Validate(ChangeContext context)
    {
        // The library needs reflection, which the native command line lacks for its check without a server.
        if (
            RuntimeFeature.IsDynamicCodeSupported
            && context.Change.Paths.Any(static path => path.Name == FlagDocuments.Name)
        )
        {
            CheckViews(context);
        }
    }

    private static void CheckViews(ChangeContext context)
    {
        var keys =
            from scope in ReachedViews.ScopesOf(context)
            let plain = new ViewKey(scope.Application, scope.Environment, [FlagDocuments.Name], Labels.Empty)
            from labels in ViewLayers.Of(context.After, plain).Selectors.Distinct().Prepend(Labels.Empty)
            select plain.With(labels);
        foreach (var key in keys.Where(key => ReachedViews.IsReached(context, key)))
        {
            context.Before.Checkpoint();
            Check(context, context.ViewAfter(key));
        }
    }

    private static void Check(ChangeContext context, ResolvedView view)
    {
        var before = new Lazy<FlagSet>(() => FlagSet.Of(ResolvedView.Of(context.Baseline, view.Key)));
        foreach (var flag in FlagSet.Of(view).All)
        {
            if (
                context.Change is { Kind: ChangeKind.Publish, TurnsFlagOff: false }
                && NewlyTrueWhileOff(flag, () => before.Value.Find(flag.Name)) is { } refusal
            )
            {
                throw Refusal.Invalid(
                    context.Visibility.MaySeeAll(view)
                        ? refusal
                        : "A feature flag would be true while it is off, in a view that you may not read.",
                    "targets",
                    OffRemedy
                );
            }

            if (flag.Problem is null || flag.HasSecrets || before.Value.Find(flag.Name)?.Problem is not null)
            {
                continue;
            }

            var message = context.Visibility.MaySeeAll(view)
                ? $"'{flag.Name}' in {flag.Source} is not a valid feature flag: {flag.Problem}"
                : "A feature flag becomes invalid in a view that you may not read.";
            if (flag.IsCertain && context.Change.Kind == ChangeKind.Publish)
            {
                throw Refusal.Invalid(message, "targets", "Correct it. Flags follow Microsoft's schema 2.0.");
            }

            if (context.Warnings.Count < ConfigLimits.ProblemsListed && !context.Warnings.Contains(message))
            {
                context.Warn(message);
            }
        }
    }
}
