using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Protocol.V1;

namespace Concord.Configuration.Releases.Impacts;

/// <summary>Groups denials by their remedy, and leaves out the names that the caller may not see.</summary>
internal sealed class LockOutSummary(ConfigRights caller)
{
    /// <summary>Further groups are counted together, without their rights.</summary>
    private const int GroupsMax = 5;

    public List<LockOut> Of(IEnumerable<Denial> denials) =>
        [.. denials.GroupBy(static one => one.IsNew).OrderByDescending(static one => one.Key).SelectMany(Groups)];

    private IEnumerable<LockOut> Groups(IEnumerable<Denial> denials)
    {
        var groups = denials
            .GroupBy(one => string.Join('\n', MissingOf(one)))
            .OrderByDescending(static same => same.Sum(static one => one.Instances.Count))
            .ThenBy(static same => same.Key, StringComparer.Ordinal)
            .ToList();
        var listed = groups.Take(GroupsMax).Select(same => Group([.. MissingOf(same.First())], [.. same]));
        return groups.Count <= GroupsMax
            ? listed
            : listed.Append(Group([], [.. groups.Skip(GroupsMax).SelectMany(static same => same)]));
    }

    private IEnumerable<MissingGrant> MissingOf(Denial denial) =>
        denial
            .Missing.Select(one => new MissingGrant(
                one.Right.Name,
                caller.MayReadSome(one.Scope.Application, one.Scope.Environment)
                    ? $"{one.Scope.Application}/{one.Scope.Environment}"
                    : "",
                one.Scope.Application != denial.View.Application
            ))
            .Distinct();

    private LockOut Group(List<MissingGrant> missing, List<Denial> denials)
    {
        var seen = denials.ConvertAll(one =>
            (Denial: one, IsVisible: caller.MayReadSome(one.View.Application, one.View.Environment))
        );
        var instances = seen.SelectMany(static one => one.Denial.Instances, static (one, it) => (it, one.IsVisible));
        return new(
            missing,
            denials[0].IsNew,
            Tally.Of(instances.Select(static one => (one.it.Id, one.IsVisible))),
            Tally.Of(instances.Select(static one => (one.it.User, one.IsVisible))),
            Tally.Of(denials.Where(static one => one.Role is not null).Select(one => (one.Role!, MayGrant(one)))),
            Tally.Of(seen.Select(static one => (one.Denial.View.Application, one.IsVisible)))
        );
    }

    /// <summary>Only owners may list roles.</summary>
    private bool MayGrant(Denial denial) =>
        caller.Has(ConfigurationRight.Owner, denial.View.Application, denial.View.Environment);
}
