using Concord.Client;
using Concord.Client.Subscriptions;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Sidecar;

/// <summary>
/// Keeps a fallback from restoring what a revert or a rollback has taken back. Only the history tells: a program may
/// have skipped that release, or have started after the one that it takes back.
/// </summary>
internal static class Reverts
{
    /// <summary>Usually only one release has followed the former settings.</summary>
    private const int PageSize = 4;

    /// <summary>False also if no server can tell.</summary>
    public static async Task<bool> MayReturnToAsync(
        this SidecarContext context,
        SettingsSnapshot former,
        CancellationToken stop
    )
    {
        try
        {
            if (await FindAsync(context, former, stop) is not { } undo)
            {
                return true;
            }

            context.Log.Note($"Release {undo} has taken back settings of {former.Release}, so they are no fallback.");

            // Otherwise a start without servers would bring them back.
            context.Cache.Delete();
        }
        catch (ConcordException error)
        {
            context.Log.Warn($"Release {former.Release} is no fallback, since it may be reverted. {error.Message}");
        }

        return false;
    }

    private static async Task<long?> FindAsync(SidecarContext context, SettingsSnapshot former, CancellationToken stop)
    {
        try
        {
            return await FindInAsync(context, context.View.Environment, former, stop);
        }
        catch (ConcordServerException error) when (error.Code is "unknown_environment" or "permission_denied")
        {
            // The defaults alone serve this environment, so it has no history of its own.
            return await FindInAsync(context, V1.ConfigurationGrant.Defaults, former, stop);
        }
    }

    private static async Task<long?> FindInAsync(
        SidecarContext context,
        string environment,
        SettingsSnapshot former,
        CancellationToken stop
    )
    {
        var (client, view) = (context.Call.Client, context.View);
        var configs = new V1.Configs.ConfigsClient(client.Invoker);
        var request = new V1.ListReleasesRequest
        {
            Application = view.Application,
            Environment = environment,
            Inherited = true,
            Limit = PageSize,
        };
        while (true)
        {
            var page = await configs.ListReleasesAsync(request, cancellationToken: stop);
            foreach (var undo in page.Releases.Where(one => one.Number > former.Release && Undoes(one, former.Release)))
            {
                // It may concern only other configurations or overlays of the environment.
                var after = await client.Configs.GetMaskedAsync(
                    view with
                    {
                        Release = undo.Number,
                    },
                    cancellationToken: stop
                );
                if (after.Version != former.Version)
                {
                    return undo.Number;
                }
            }

            if (page is not { More: true, Releases: [.., var oldest] } || oldest.Number <= former.Release)
            {
                return null;
            }

            request.Before = oldest.Number;
        }
    }

    /// <summary>True if it takes back that release or an earlier one.</summary>
    private static bool Undoes(V1.Release later, long release) =>
        (later.Reverts > 0 && later.Reverts <= release) || (later.RollbackTo > 0 && later.RollbackTo < release);
}
