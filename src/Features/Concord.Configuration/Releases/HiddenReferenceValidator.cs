using System.Security.Cryptography;
using System.Text;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Shared.Routing;

namespace Concord.Configuration.Releases;

/// <summary>
/// Refuses a release that puts a hidden value into a setting of the publisher, such as an address that services call.
/// </summary>
/// <remarks>
/// <see cref="ViewValidator"/> reads all configurations of an environment in one order. There, the publisher's key can
/// cover the reference or its target. But services may read fewer configurations, in another order, or only the
/// defaults. A reference that leads nowhere is no fault here, because these views need not be complete.
/// </remarks>
public sealed class HiddenReferenceValidator : IChangeValidator
{
    /// <exception cref="ConfigException">A reference leads to a hidden key, and did not before.</exception>
    public void Validate(ChangeContext context)
    {
        var (before, after, changes) = (context.Before, context.After, context.Change.Documents);
        if (before.Rights.IsRoot)
        {
            return;
        }

        var scopes = context
            .Affected.Concat(AffectedScopes.OfOwnDefaults(before, changes, except: context.Affected))
            .Concat(AffectedScopes.OfImportedDefaults(before, changes, except: context.Affected));
        foreach (var scope in scopes)
        {
            foreach (var names in Stacks(context, scope))
            {
                var plain = new ViewKey(scope.Application, scope.Environment, names, Labels.Empty);
                foreach (var labels in ViewLayers.Of(after, plain).Selectors.Prepend(Labels.Empty).Distinct())
                {
                    CheckView(context, plain.With(labels));
                }
            }
        }
    }

    /// <summary>
    /// The hidden configurations alone, above each one of the publisher, and above all of these. The default one is
    /// always the lowest.
    /// </summary>
    private static IEnumerable<IReadOnlyList<string>> Stacks(ChangeContext context, Scope scope)
    {
        var (after, visibility) = (context.After, context.Visibility);
        if (TrafficDocuments.IsJudged(scope.Application))
        {
            return TrafficViewCheck.Stacks(after, scope, context.Change.Documents);
        }

        var all = ViewKey.OfAll(after, scope.Application, scope.Environment).Names;
        var paths = after
            .Heads(scope.Application, ConfigNames.DefaultEnvironment)
            .Concat(after.Heads(scope.Application, after.Spelled(scope.Application, scope.Environment)))
            .Where(static head => !head.Removed)
            .ToLookup(static head => head.Path.Name, static head => head.Path);
        var hidden = all.Where(name => !paths[name].All(visibility.MaySee)).ToList();
        var own = all.Where(name => !paths[name].All(visibility.IsForeign)).ToList();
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

    private static void CheckView(ChangeContext context, ViewKey key)
    {
        var (before, after, visibility) = (context.Before, context.After, context.Visibility.In(key));
        var paths = ViewLayers.Of(after, key).Layers.Select(static layer => layer.Head.Path).ToList();
        if (paths.TrueForAll(visibility.MaySee) || paths.TrueForAll(visibility.IsForeign))
        {
            return;
        }

        var found = References(after, key, visibility);
        var known = found.Count == 0 ? [] : References(before, key, visibility);
        foreach (var (setting, reference) in found)
        {
            if (
                !known.TryGetValue(setting, out var old)
                || old.Text != reference.Text
                || !KeyText.Identity.Equals(old.Target, reference.Target)
            )
            {
                throw visibility.MaySee(reference.Path)
                    ? Refusal(setting, reference)
                    : ViewCheck.Unseen(ConfigErrorCode.UnresolvedReference, []);
            }
        }
    }

    /// <summary>The references to hidden keys, by the key of their setting.</summary>
    private static Dictionary<string, Reference> References(
        ConfigState state,
        ViewKey key,
        PublisherVisibility visibility
    )
    {
        var view = ResolvedView.Of(state, key, visibility.MaySee, visibility.IsForeign);
        return view
            .Problems.Where(static problem => problem.HiddenTarget is not null)
            .ToDictionary(
                static problem => problem.Key,
                problem => new Reference(
                    view.Layers.Layers[problem.Layer].Head.Path,
                    problem.Line,
                    view.Settings.Find(problem.Key)!.Value.Raw.Text,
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
