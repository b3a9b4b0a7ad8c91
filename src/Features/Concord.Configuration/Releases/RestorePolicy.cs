using Concord.Configuration.Storage;

namespace Concord.Configuration.Releases;

/// <summary>Warns if a rollback returns to a release that has failed.</summary>
public sealed class RestorePolicy : IChangePolicy
{
    public void Apply(ChangeContext context)
    {
        foreach (
            var release in context.Change.Documents.Select(static one => one.RestoredFrom).OfType<long>().Distinct()
        )
        {
            if (context.Before.FailureOf(release) is { } failure)
            {
                context.Warn($"This restores settings of release {release}, which was {failure}.");
            }
        }
    }
}
