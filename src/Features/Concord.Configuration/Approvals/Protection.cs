using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Approvals;

/// <summary>A policy, in one environment that a change reaches.</summary>
/// <param name="Paths">The changed configurations that reach it.</param>
internal sealed record Protection(PublishPolicy Policy, Scope Scope, IReadOnlyList<ConfigPath> Paths)
{
    /// <summary>
    /// It goes by layers, not by values. A default that production overrides today may apply tomorrow, and instances
    /// get the defaults also in an environment for which nothing is published.
    /// </summary>
    public static List<Protection> Of(ConfigState state, IEnumerable<ConfigPath> paths)
    {
        var policies = ApprovalRecords
            .Policies(state)
            .Select(static one => (Policy: one, Pattern: ScopePattern.Parse(one.Pattern, "pattern")))
            .ToList();
        var found =
            from path in paths
            from reached in Reach(state, new(path.Application, path.Environment), path.Name)
            from rule in policies
            where rule.Pattern.IsReachedFrom(reached)
            from environment in Environments(state, rule.Pattern, reached)
            group path by (
                rule.Policy,
                Scope: reached with
                {
                    Environment = state.Spelled(reached.Application, environment),
                }
            );
        return policies.Count == 0
            ? []
            : [.. found.Select(static one => new Protection(one.Key.Policy, one.Key.Scope, [.. one]))];
    }

    /// <summary>Without required approvals, any approver of a changed environment may approve a review.</summary>
    public static Protection Voluntary(ConfigPath path) =>
        new(new("", 0, [], "", [], ""), new(path.Application, path.Environment), [path]);

    /// <summary>The changed scope and its importers. The default environment stands for all.</summary>
    /// <param name="name">The changed configuration; null for any.</param>
    public static IEnumerable<Scope> Reach(ConfigState state, Scope changed, string? name)
    {
        yield return changed;
        foreach (var list in state.Importing(changed.Application))
        {
            var (importer, environment) = (list.Path.Application, list.Path.Environment);
            if (name is not null && !state.Imports(list).Contains(new(changed.Application, name)))
            {
                continue;
            }

            if (environment == ConfigNames.DefaultEnvironment)
            {
                yield return new(importer, changed.Environment);
            }
            else if (new ScopePattern("*", environment).IsReachedFrom(changed))
            {
                yield return new(importer, environment);
            }
        }
    }

    /// <summary>The environment as an error or a review may name it.</summary>
    public string NameFor(ConfigRights viewer) =>
        viewer.MayReadSome(Scope.Application, Scope.Environment)
        || Paths.Any(path => path.Application == Scope.Application && viewer.MayRead(path))
            ? $"{Scope.Application}/{Scope.Environment}"
            : "another application";

    public bool Grants(ConfigRights rights, ConfigurationRight right) =>
        rights.Has(right, Scope.Application, Scope.Environment);

    /// <summary>Why somebody cannot approve here with their present rights. Null if they can.</summary>
    public ConfigException? Refuses(ConfigState state, Actor actor)
    {
        var (auth, name) = (state.Store.Auth, NameFor(state.Rights));
        var user = auth.IsEnabled ? auth.AccountOf(actor.User) : null;
        var rights = ConfigRights.Of(state.Store, actor.User);
        if (rights is null || !Grants(rights, ConfigurationRight.Approve))
        {
            return Denied(
                $"may not approve changes of {name}",
                "'concord role grant-config ROLE approve APP/ENV' grants it."
            );
        }

        if (Policy.Approvers.Count > 0 && !Policy.Approvers.Any(Names))
        {
            return Denied($"is not an approver of {name}", $"Ask {string.Join(" or ", Policy.Approvers)}.");
        }

        return Paths.FirstOrDefault(path => !rights.MayRead(path) || !rights.MayReadDraft(path)) is { } hidden
            ? Denied(
                $"may not see all that changes in {name}",
                $"'concord role grant-config ROLE approve {hidden.Application}/{hidden.Environment}' shows it."
            )
            : null;

        bool Names(string approver) =>
            user is null ? People.Name(approver) == People.Name(actor.Author)
            : approver.StartsWith(PublishPolicy.RolePrefix, StringComparison.Ordinal)
                ? user.Roles.Contains(approver[PublishPolicy.RolePrefix.Length..])
            : approver == actor.User;

        ConfigException Denied(string problem, string remedy) =>
            Refusal.Of(ConfigErrorCode.PermissionDenied, $"{actor.Author} {problem}.", remedy);
    }

    private static IEnumerable<string> Environments(ConfigState state, ScopePattern pattern, Scope reached) =>
        reached.Environment != ConfigNames.DefaultEnvironment ? [reached.Environment]
        : !pattern.Environment.Contains('*', StringComparison.Ordinal) ? [pattern.Environment]
        : state
            .PublishedEnvironments(reached.Application)
            .Where(one => one != ConfigNames.DefaultEnvironment && pattern.MatchesEnvironment(one))
            .DefaultIfEmpty(pattern.Environment);
}
