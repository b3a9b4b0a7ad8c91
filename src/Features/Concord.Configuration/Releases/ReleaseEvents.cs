using Concord.Configuration.Approvals;
using Concord.Configuration.Storage;
using Concord.Configuration.Webhooks;
using Concord.Documents.Model;
using Concord.Mvcc;

namespace Concord.Configuration.Releases;

internal static class ReleaseEvents
{
    /// <summary>As <see cref="Outbox.Enqueue"/>. It fills in the scopes that the configurations reach.</summary>
    /// <param name="happened">Its summary completes "Release 7 of orders/prod …".</param>
    public static IReadOnlyList<Operation> Enqueue(
        ConfigState state,
        IReadOnlyList<ConfigPath> paths,
        ConfigEvent happened
    )
    {
        if (!Outbox.Webhooks(state.Store).Any())
        {
            return [];
        }

        var targets = string.Join(
            ", ",
            paths.Select(static path => $"{path.Application}/{path.Environment}").Distinct()
        );
        var reached = paths.SelectMany(path =>
            Protection.Reach(state, new(path.Application, path.Environment), path.Name)
        );
        var summary = $"Release {happened.Release} of {ConfigNames.Shorten(targets)} {happened.Summary}";
        return Outbox.Enqueue(state.Store, happened with { Scopes = [.. reached.Distinct()], Summary = summary });
    }
}
