using Concord.Configuration.Approvals;
using Concord.Configuration.Model;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>
/// Refuses a release that locks somebody out of an environment whose policy forbids that. As with the other rules of a
/// policy, previews, emergencies and going back pass. So does a kill switch.
/// </summary>
public sealed class LockOutPolicy : IChangePolicy
{
    public void Apply(ChangeContext context)
    {
        if (
            context.Request.DryRun
            || context.Request.IsKillSwitch
            || context.Clearance is { Emergency.Length: > 0 }
            || !ApprovalRecords.Policies(context.Before).Any(static one => one.RefusesLockOuts)
        )
        {
            return;
        }

        var protections = new PolicyCheck(context, review: null).Protections.Where(static one =>
            one.Policy.RefusesLockOuts
        );
        foreach (var protection in protections.DistinctBy(static one => one.Policy))
        {
            if (context.Analysis.LocksOutOf(ScopePattern.Parse(protection.Policy.Pattern, "pattern")))
            {
                var line = context.Impact.Lines.First(static one => one.Kind == "lock-out");
                throw Refusal.Of(
                    ConfigErrorCode.LocksOut,
                    $"A policy refuses releases that lock services out. {line.Text}",
                    $"{line.Remedy} A dry run shows the whole impact.".TrimStart()
                );
            }
        }
    }
}
