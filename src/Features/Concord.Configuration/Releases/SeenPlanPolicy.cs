using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>Enforces <see cref="ReleaseRequest.IfPlan"/>: the release is the one that was previewed.</summary>
public sealed class SeenPlanPolicy : IChangePolicy
{
    public void Apply(ChangeContext context)
    {
        if (context.Request.IfPlan is { Length: > 0 } seen && seen != context.Change.Fingerprint())
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.Conflict,
                    "Somebody has saved or published something since these changes were shown.",
                    "if_plan",
                    "Ask for the plan again (dry_run), and review its changes."
                )
                {
                    Path = context.Change.Documents[0].Path,
                }
            );
        }
    }
}
