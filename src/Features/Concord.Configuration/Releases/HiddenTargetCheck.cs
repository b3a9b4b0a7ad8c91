using System.Security.Cryptography;
using System.Text;
using Concord.Configuration.Drafts;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Routing;

namespace Concord.Configuration.Releases;

/// <summary>
/// Refuses a release that puts a hidden value into a setting of the publisher, such as an address that services call.
/// </summary>
/// <remarks>
/// <see cref="ViewCheck"/> reads all configurations of an environment in one order. There, a key of the publisher can
/// cover the reference or its target. But services may read fewer configurations, in another order, or only the
/// defaults. A reference that leads nowhere is no fault here, because these views need not be complete.
/// </remarks>
public sealed class HiddenTargetCheck(
    ConfigState before,
    ConfigState after,
    IReadOnlyList<ReleaseStep> steps,
    PublisherVisibility sight
)
{
    /// <exception cref="ConfigException">A reference leads to a hidden key, and did not before.</exception>
    public void Check(IEnumerable<Scope> scopes)
    {
        foreach (var scope in sight.Rights.IsRoot ? [] : scopes)
        {
            foreach (var names in Stacks(scope))
            {
                var plain = new ViewKey(scope.Application, scope.Environment, names, Labels.Empty);
                foreach (var labels in ViewLayers.Of(after, plain).Selectors.Prepend(Labels.Empty).Distinct())
                {
                    CheckView(plain.With(labels));
                }
            }
        }
    }

    /// <summary>
    /// The hidden configurations alone, above each one of the publisher, and above all of these. The default one is
    /// always the lowest.
    /// </summary>
    private IEnumerable<IReadOnlyList<string>> Stacks(Scope scope)
    {
        if (TrafficDocuments.IsJudged(scope.Application))
        {
            return TrafficCheck.Stacks(after, scope, steps);
        }

        var all = ViewKey.OfAll(after, scope.Application, scope.Environment).Names;
        var paths = after
            .Heads(scope.Application, ConfigNames.DefaultEnvironment)
            .Concat(after.Heads(scope.Application, after.Spelled(scope.Application, scope.Environment)))
            .Where(static head => !head.Removed)
            .ToLookup(static head => head.Path.Name, static head => head.Path);
        var hidden = all.Where(name => !paths[name].All(sight.MaySee)).ToList();
        var own = all.Where(name => !paths[name].All(sight.IsForeign)).ToList();
        return own.Select(name => hidden.Prepend(name).Distinct())
            .Append(hidden)
            .Append(own.Union(hidden))
            .Select(static names => names.OrderBy(static name => name == ConfigNames.DefaultName ? 0 : 1).ToList())
            .Where(static names => names.Count > 0)
            .DistinctBy(Digest);
    }

    /// <summary>Each stack repeats all hidden names, so their texts together could fill the memory.</summary>
    private static string Digest(List<string> names) =>
        Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('+', names))));

    private void CheckView(ViewKey key)
    {
        var paths = ViewLayers.Of(after, key).Layers.Select(static layer => layer.Head.Path).ToList();
        if (paths.TrueForAll(sight.MaySee) || paths.TrueForAll(sight.IsForeign))
        {
            return;
        }

        var found = References(after, key);
        var known = found.Count == 0 ? [] : References(before, key);
        foreach (var (setting, reference) in found)
        {
            if (
                !known.TryGetValue(setting, out var old)
                || old.Text != reference.Text
                || !KeyText.Identity.Equals(old.Target, reference.Target)
            )
            {
                throw sight.MaySee(reference.Path)
                    ? Refusal(setting, reference)
                    : ViewCheck.Unseen(ConfigErrorCode.UnresolvedReference, []);
            }
        }
    }

    /// <summary>The references to hidden keys, by the key of their setting.</summary>
    private Dictionary<string, Reference> References(ConfigState state, ViewKey key)
    {
        var view = ResolvedView.Of(state, key, sight.MaySee, sight.IsForeign);
        var texts = view.Settings.ToDictionary(static setting => setting.Key, static setting => setting.Raw.Text);
        return view
            .Problems.Where(static problem => problem.HiddenTarget is not null)
            .ToDictionary(
                static problem => problem.Key,
                problem => new Reference(
                    view.Layers.Layers[problem.Layer].Head.Path,
                    problem.Line,
                    texts[problem.Key],
                    problem.HiddenTarget!
                ),
                KeyText.Identity
            );
    }

    private static ConfigException Refusal(string setting, Reference reference) =>
        new(
            new ConfigError(
                ConfigErrorCode.UnresolvedReference,
                $"{setting}: for some services, its reference would lead to a key that the user may not read "
                    + $"(in {reference.Path}).",
                "targets",
                "Refer to a key with another name. Or ask a user who may read all configurations to publish it."
            )
            {
                Path = reference.Path,
                Line = reference.Line,
                Column = reference.Line > 0 ? 1 : 0,
            }
        );

    private sealed record Reference(ConfigPath Path, int Line, string Text, string Target);
}
