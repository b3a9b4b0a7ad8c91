using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Releases;

/// <summary>What a rollback would bring back besides ordinary settings.</summary>
[Flags]
public enum Restored
{
    None = 0,

    /// <summary>A secret gets an older value, or is removed.</summary>
    Secrets = 1,

    /// <summary>A flag is switched on.</summary>
    Flags = 2,
}

/// <summary>Warns if a rollback brings back what was probably replaced for a reason.</summary>
public sealed class RestorePolicy : IChangePolicy
{
    public void Apply(ChangeContext context)
    {
        if (context.Change.Kind != ChangeKind.Rollback)
        {
            return;
        }

        foreach (
            var release in context.Change.Documents.Select(static one => one.RestoredFrom).OfType<long>().Distinct()
        )
        {
            if (context.Before.FailureOf(release) is { } failure)
            {
                context.Warn($"This restores settings of release {release}, which was {failure}.");
            }
        }

        var (secrets, flags) = (new SortedSet<string>(KeyText.Identity), new SortedSet<string>(KeyText.Identity));
        foreach (var effect in ReachedViews.Of(context).Select(context.TryEffectOn).OfType<ViewEffect>())
        {
            var isVisible = effect.IsVisibleTo(context.Visibility);
            secrets.UnionWith(
                effect
                    .Changes.Where(static one =>
                        one is { IsSecret: true, Old: { } old }
                        && !SecretMask.AllIn(old).SequenceEqual(SecretMask.AllIn(one.New ?? ""))
                    )
                    .Select(one => Name(one.Key))
            );
            flags.UnionWith(SwitchedOn(context, effect).Select(Name));

            string Name(string name) => isVisible ? $"'{ConfigNames.Shorten(name)}'" : "one that you may not read";
        }

        Warn(Restored.Secrets, secrets, "This takes back secrets", "To keep their present values, use --keep-secrets");
        Warn(Restored.Flags, flags, "This switches flags on", "To leave all flags as they are, use --keep-flags");

        void Warn(Restored kind, SortedSet<string> names, string what, string remedy)
        {
            if (names.Count > 0)
            {
                context.Restores |= kind;
                context.Warn($"{what}: {Refusal.Some(names)}. {remedy}.");
            }
        }
    }

    private static IEnumerable<string> SwitchedOn(ChangeContext context, ViewEffect effect)
    {
        if (!effect.Changes.Any(static one => one.IsFlag))
        {
            return [];
        }

        var before = FlagSet.Of(ResolvedView.Of(context.Baseline, effect.Key));
        return FlagSet
            .Of(context.ViewAfter(effect.Key))
            .All.Where(flag => flag.IsEnabled && before.Find(flag.Name) is not { IsEnabled: true })
            .Select(static flag => flag.Name);
    }
}
