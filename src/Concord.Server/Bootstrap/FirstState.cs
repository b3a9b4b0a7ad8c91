using Concord.AccessControl;
using Concord.Backups;
using Concord.Configuration.Approvals;
using Concord.Kernel;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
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
        var rootHash = options.InitialRootPasswordFile is { Length: > 0 } file
            ? PasswordHashes.Hash(ReadPassword(file), options.BcryptCost)
            : null;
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

    private static string ReadPassword(string file)
    {
        string problem;
        try
        {
            var password = File.ReadAllText(file).TrimEnd('\r', '\n');
            var isText = !password.Any(static one => char.IsControl(one) || one == '\uFFFD');
            if (isText && password == password.Trim() && password.Length > 0 && !PasswordHashes.IsTooLong(password))
            {
                return password;
            }

            problem =
                $"'{file}' must have one line of UTF-8, with 1 to {PasswordHashes.PasswordBytesMax} bytes "
                + "and no space at either end.";
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            problem = error.Message;
        }

        throw new FoundingException($"--initial-root-password-file: {problem}");
    }

    /// <summary>A backup that has access control keeps its own root.</summary>
    private static void Protect(KeySpace space, string? rootHash)
    {
        var auth = space.Publish().Auth;
        if (rootHash is null || auth.IsEnabled)
        {
            return;
        }

        if (auth.User(AuthNames.Root) is not null)
        {
            Apply(new DeleteUser(AuthNames.Root));
        }

        if (auth.Role(AuthNames.Root) is null)
        {
            Apply(new AddRole(AuthNames.Root));
        }

        Apply(new AddUser(AuthNames.Root, rootHash, HasNoPassword: false));
        Apply(new GrantRole(AuthNames.Root, AuthNames.Root));
        Apply(TokenKeyRotation.EnablingAt(TimeProvider.System.GetUtcNow()));

        void Apply(AuthChange change)
        {
            var error = space.Apply(new AuthCommand(change)).Error;
            Invariant.Check(error == StoreError.None, $"root can be set up, but got {error}");
        }
    }
}
