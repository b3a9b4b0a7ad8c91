using Concord.Configuration.Approvals;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>
/// The effects that an approval is about: those on the changed environments, and on the environments that need
/// approvals. Each changed value is listed once for an environment, with the simplest view that has it. So a further
/// document or overlay makes a difference only if the change does something else there.
/// </summary>
internal static class ApprovedEffects
{
    public static IEnumerable<(string View, IReadOnlyList<KeyDifference> Changes)> Of(ChangeContext context)
    {
        var changed = context
            .Change.Paths.Select(static one => new Scope(one.Application, one.Environment))
            .ToHashSet();
        var guarded = ApprovalRecords
            .Policies(context.Before)
            .Where(static one => one.Approvals > 0)
            .Select(static one => ScopePattern.Parse(one.Pattern, "pattern"))
            .ToList();
        return ReachedViews
            .ScopesOf(context)
            .Where(scope => changed.Contains(scope) || guarded.Exists(pattern => pattern.IsReachedFrom(scope)))
            .OrderBy(static scope => $"{scope.Application}/{scope.Environment}", StringComparer.Ordinal)
            .SelectMany(scope => In(context, scope));
    }

    private static IEnumerable<(string, IReadOnlyList<KeyDifference>)> In(ChangeContext context, Scope scope)
    {
        // The default configuration is in each view, also before it is published, so publishing it renames none.
        var views = ReachedViews
            .Of(context, scope)
            .SelectMany(static key => (ViewKey[])[WithDefault(key, []), WithDefault(key, key.Names)])
            .Distinct()
            .Where(key => ReachedViews.IsReached(context, key))
            .OrderBy(static key => (key.Names.Count, key.Labels.Count))
            .ThenBy(static key => key.Text, StringComparer.Ordinal);
        HashSet<(string, string?, string?, bool, bool)> listed = [];
        foreach (var key in views)
        {
            // The view of all configurations gets another name with each new one.
            var name = key.Names.Count > 2 ? $"{key.Application}/{key.Environment}/*@{key.Labels.Text}" : key.Text;
            var changes = context.EffectOn(key).Changes;
            yield return (
                name,
                [.. changes.Where(one => listed.Add((one.Key, one.Old, one.New, one.OldIsNull, one.NewIsNull)))]
            );
        }
    }

    private static ViewKey WithDefault(ViewKey key, IEnumerable<string> names) =>
        new(key.Application, key.Environment, [.. names.Prepend(ConfigNames.DefaultName).Distinct()], key.Labels);
}
