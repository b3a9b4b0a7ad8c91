using Concord.Server.Bootstrap;
using Concord.Server.Hosting.Logging;
using Concord.Settings;

namespace Concord.Server.Hosting;

/// <summary>
/// Refuses a start that would serve other hosts without credentials (<see cref="Exposure"/>), as early as possible.
/// docs/design/0070-safe-start.md.
/// </summary>
internal static class ExposureCheck
{
    /// <summary>Checks the options, before any address or file is opened.</summary>
    /// <exception cref="ExposureException">An address would not be protected, and the options forbid that.</exception>
    public static void RequireProtectedAddresses(ServerOptions options)
    {
        if (options.RequireProtection && Exposure.OfAddresses(options).ToList() is { Count: > 0 } problems)
        {
            throw new ExposureException(problems, "--require-protection allows none of this.");
        }

        if (
            options is { AllowsAnonymous: false, AllowsAnonymousPeers: false }
            && Exposure.OfPeers(options).ToList() is { Count: > 0 } open
        )
        {
            throw new ExposureException(
                open,
                "If a firewall keeps others away from these ports, add --allow-anonymous-peers.",
                "To keep a cluster without access control as it is, add --allow-anonymous instead."
            );
        }
    }

    /// <summary>Checks a server with an empty data directory, before that is set up.</summary>
    /// <inheritdoc cref="RequireProtectedAddresses"/>
    public static void RequireProtectedFounding(ServerOptions options)
    {
        // A cluster that this server joins, and a backup, may have users.
        if (
            options is { InitialClusterState: "new", FoundsWithRoot: false, Backups.RestoreFrom.Length: 0 }
            && Exposure.NeedingUsers(options).Any()
        )
        {
            throw ExposureException.OfNewCluster(options);
        }
    }

    /// <summary>Checks the newest state of the cluster, before the addresses for clients are opened.</summary>
    /// <inheritdoc cref="RequireProtectedAddresses"/>
    public static async Task RequireUsersAsync(
        ServerOptions options,
        InitialAccess access,
        CancellationToken cancellation
    )
    {
        if (Exposure.NeedingUsers(options).Any() && await access.IsOffAsync(cancellation))
        {
            throw access.IsNew ? ExposureException.OfNewCluster(options) : ExposureException.OfOpenCluster(options);
        }
    }

    public static void WarnOfClearText(ServerOptions options, HostLog log)
    {
        foreach (var problem in Exposure.OfClearText(options))
        {
            log.Exposed(problem.ToString());
        }
    }
}
