using Concord.Configuration.Releases;
using Concord.Configuration.Storage;

namespace Concord.Configuration.Secrets;

/// <summary>
/// Tells a publisher of members that cannot deliver secrets, and of earlier values that are not encrypted yet. That
/// needs the commit, so it cannot be a stage of the pipeline.
/// </summary>
public sealed class SecretWarnings(SecretsAdministration administration)
{
    public async Task<IReadOnlyList<string>> OfAsync(
        ConfigStore store,
        ChangeSet change,
        ReleaseOutcome outcome,
        CancellationToken cancellation
    )
    {
        store.Context?.ReleasePermit();
        var warnings = administration
            .Members(store.View())
            .Where(static one => one.Problem.Length > 0)
            .Select(static one => $"The member {one.Name} lacks a key for secrets. See 'concord secrets status'.")
            .ToList();
        return outcome.Revision == 0
            ? warnings
            : [.. warnings, .. await administration.AwaitProtectionAsync(store, change.Paths, cancellation)];
    }
}
