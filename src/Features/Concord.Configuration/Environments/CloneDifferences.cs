using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Environments;

/// <summary>
/// Compares what the services of a clone would get with what those of its source get. A key that the clone lacks is
/// only listed. Another value needs a confirmation, because a service would run with it and nobody would notice.
/// </summary>
/// <param name="after">The state with the documents of the clone.</param>
/// <param name="skipped">The keys that the clone leaves out, which are listed already.</param>
internal sealed class CloneDifferences(ConfigState state, ConfigState after, IReadOnlyList<SkippedKey> skipped)
{
    /// <summary>An error travels in a gRPC trailer, which proxies limit to a few kilobytes.</summary>
    private const int ShownInRefusal = 8;

    private readonly List<string> _other = [];
    private readonly List<string> _lacking = [];
    private readonly HashSet<(string Environment, string Flag)> _ignored = [];

    /// <summary>A share opens only published imports, so the planned ones of the clone show nothing new.</summary>
    public static bool MaySee(ConfigRights rights, ViewLayers source, ViewLayers clone) =>
        source.Access.IsGrantedTo(rights)
        && clone.Layers.All(layer =>
            rights.MayRead(layer.Head.Path)
            || clone.IsShared(rights, layer.Head.Path)
            || source.Layers.Any(one => one.Head.Path == layer.Head.Path)
        );

    /// <summary>For a flag that the clone switches off, which has a note of its own.</summary>
    public void Ignore(ConfigPath path, string flag) => _ignored.Add((path.Environment, flag.ToUpperInvariant()));

    public void Compare(Scope from, Scope to)
    {
        var left = skipped
            .Where(one =>
                one.Path.Environment == to.Environment || one.Path.Environment == ConfigNames.DefaultEnvironment
            )
            .Select(static one => one.Key)
            .ToHashSet(KeyText.Identity);

        // The overlays and configurations of an environment inherit most differences.
        HashSet<(string, string?, string?)> seen = [];
        foreach (var key in ViewsOf(from, to))
        {
            var (source, clone) = (ResolvedView.Of(state, KeyIn(from, key)), ResolvedView.Of(after, key));
            if (!MaySee(state.Rights, source.Layers, clone.Layers))
            {
                if (left.Count > 0 || !Inherited(source, from).SequenceEqual(Inherited(clone, to)))
                {
                    _other.Add($"{ReachedViews.NameOf(key)} may get other values from settings that you may not read");
                    return;
                }

                continue;
            }

            var unresolved = clone.Problems.Select(static one => one.Key).ToHashSet(KeyText.Identity);
            foreach (
                var change in EffectiveDiff
                    .Of(source, clone)
                    .Changes.Where(one => Counts(key, one) && seen.Add((one.Key, one.Old, one.New)))
            )
            {
                var subject = $"{ConfigNames.Shorten(change.Key)} in {ReachedViews.NameOf(key)}";
                if (unresolved.Contains(change.Key))
                {
                    _lacking.Add($"{subject} refers to a key that is not set");
                }
                else if (change.Kind != KeyChangeKind.Removed || change.IsFlag)
                {
                    _other.Add(
                        $"{subject} is {Shown(change.New, change.NewType)} "
                            + $"instead of {Shown(change.Old, change.OldType)} (see {change.Path})"
                    );
                }
                else if (!KeyText.Upwards(change.Key).Any(left.Contains))
                {
                    _lacking.Add($"{subject} is not set (see {change.Path})");
                }
            }
        }

        // A whole application has its own copy of the defaults.
        IEnumerable<ConfigPath> Inherited(ResolvedView view, Scope own) =>
            view
                .Layers.Layers.Where(static one => one.Head.Release > 0)
                .Select(static one => one.Head.Path)
                .Where(path =>
                    path.Application != own.Application || (path.Environment != own.Environment && !IsCopied(path))
                );

        bool IsCopied(ConfigPath path) => after.Head(path with { Application = to.Application }) is { Release: 0 };
    }

    /// <exception cref="ConfigException">The clone gets other values, and that is not accepted.</exception>
    public void Report(ScopeDrafts result, bool isAccepted)
    {
        if (_other.Count > 0 && !isAccepted)
        {
            throw new ConfigException(
                Confirmations.Lacking(
                    [Harms.Differences],
                    "The clone would get other values than its source: "
                        + $"{string.Join("; ", First(_other, ShownInRefusal))}.",
                    "--dry-run lists all differences. " + "Set these keys in the clone before you publish it."
                )
            );
        }

        result.Notes.AddRange(
            First([.. _other, .. _lacking], ConfigLimits.ProblemsListed).Select(static one => $"{one}.")
        );
    }

    private static ViewKey KeyIn(Scope scope, ViewKey key) =>
        new(scope.Application, scope.Environment, key.Names, key.Labels);

    private static IEnumerable<string> First(List<string> lines, int count) =>
        lines.Count > count ? lines.Take(count).Append($"{lines.Count - count} more keys differ") : lines;

    private static string Shown(string? value, ScalarKind? type) =>
        value is null ? "not set"
        : SecretMask.IsIn(value) ? "a secret"
        : type switch
        {
            ScalarKind.Null => "null",
            ScalarKind.Number or ScalarKind.Boolean => ConfigNames.Shorten(value),
            _ => $"'{ConfigNames.Shorten(value)}'",
        };

    /// <summary>The imports serve the main configuration even if the environment has only others.</summary>
    private IEnumerable<ViewKey> ViewsOf(Scope from, Scope to) =>
        ReachedViews
            .In(from, state)
            .Concat(ReachedViews.In(to, after))
            .Select(key => KeyIn(to, key))
            .Prepend(new(to.Application, to.Environment, [ConfigNames.DefaultName], Labels.Empty))
            .Distinct();

    /// <summary>The view of the flags has all imports, but services read only flags from it.</summary>
    private bool Counts(ViewKey view, KeyDifference change) =>
        change.IsFlag
            ? !_ignored.Contains((view.Environment, FlagDocuments.EntryOf(change.Key).ToUpperInvariant()))
            : view.Names is not [FlagDocuments.Name];
}
