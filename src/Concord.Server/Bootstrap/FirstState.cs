using Concord.Backups;
using Concord.Configuration.Approvals;
using Concord.Kernel;
using Concord.Mvcc;
using Concord.Server.Administration;
using Concord.Settings;
using Concord.Storage;

namespace Concord.Server.Bootstrap;

/// <summary>
/// Writes the snapshot with which a founder begins. It has access control already, so no member ever holds a state
/// without it.
/// </summary>
internal static class FirstState
{
    /// <exception cref="FoundingException">The password or the backups do not allow it.</exception>
    public static void Write(
        FileDisk disk,
        Founding founding,
        ServerOptions options,
        ILoggerFactory logging,
        CancellationToken cancellation
    )
    {
        var rootHash = InitialRoot.GivenHash(options);
        if (options.Backups.RestoreFrom.Length > 0)
        {
            BackupFounding.Restore(
                founding,
                disk,
                options.Backups,
                isRunning: static _ => false,
                logging,
                cancellation,
                data => Protect(data, rootHash)
            );
            return;
        }

        BackupFounding.RequireNoBackupsSince(0, options.Backups.Target, cancellation);
        var space = new KeySpace();
        if (options.InitialCanaryPolicy.Length > 0)
        {
            var error = space.Apply(new WriteCommand(ConfigPolicies.First(options.InitialCanaryPolicy))).Error;
            Invariant.Check(error == StoreError.None, $"an empty store takes a policy, but got {error}");
        }

        Protect(space, rootHash);
        var identity = founding.Identity with { HasDefaultRetention = true };
        new NewDataDirectory(disk.Root).Fill(new(identity, founding.First, space.Publish()), null, cancellation);
    }

    /// <summary>A backup that has access control keeps its own root.</summary>
    private static void Protect(KeySpace space, string? rootHash)
    {
        var auth = space.Publish().Auth;
        if (rootHash is not null && !auth.IsEnabled)
        {
            var error = space.Apply(new AuthCommand(InitialRoot.Creation(auth, rootHash))).Error;
            Invariant.Check(error == StoreError.None, $"root can be set up, but got {error}");
        }
    }
}
