using System.Security.Cryptography;
using System.Text;
using Concord.AccessControl;
using Concord.Mvcc.Auth;
using Concord.Server.Administration;
using Concord.Settings;
using Concord.Shared.Files;
using Concord.Storage;

namespace Concord.Server.Bootstrap;

/// <summary>The user root of a new cluster: where its password comes from, and the change that creates it.</summary>
internal static class InitialRoot
{
    /// <summary>The file in the data directory for a password that the server has generated.</summary>
    public const string GeneratedFile = "root-password";

    /// <summary>Switches access control on in one step. An earlier root, as in a backup, is replaced.</summary>
    public static AuthBatch Creation(AuthState auth, string passwordHash)
    {
        List<AuthChange> changes = [];
        if (auth.User(AuthNames.Root) is not null)
        {
            changes.Add(new DeleteUser(AuthNames.Root));
        }

        if (auth.Role(AuthNames.Root) is null)
        {
            changes.Add(new AddRole(AuthNames.Root));
        }

        changes.Add(new AddUser(AuthNames.Root, passwordHash, HasNoPassword: false));
        changes.Add(new GrantRole(AuthNames.Root, AuthNames.Root));
        changes.Add(TokenKeyRotation.EnablingAt(TimeProvider.System.GetUtcNow()));
        return new(changes);
    }

    /// <summary>The hash of the password in <c>--initial-root-password-file</c>. Null without that flag.</summary>
    /// <exception cref="FoundingException">The file has no usable password.</exception>
    public static string? GivenHash(ServerOptions options) =>
        options.InitialRootPasswordFile is { Length: > 0 } file
            ? PasswordHashes.Hash(Read(file), options.BcryptCost)
            : null;

    /// <summary>The hash of a random password, which is on the disk before anything depends on it.</summary>
    /// <exception cref="DiskException">The file cannot be written.</exception>
    public static string GeneratedHash(ServerOptions options)
    {
        var password = RandomNumberGenerator.GetHexString(32, lowercase: true);
        try
        {
            using var file = LocalFiles.Create(Path.Combine(options.DataDir, GeneratedFile), FileMode.Create);
            file.Write(Encoding.ASCII.GetBytes($"{password}\n"));
            file.Flush(flushToDisk: true);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new DiskException($"root's password cannot be written: {error.Message}");
        }

        new FileDisk(options.DataDir).FlushDirectory("");
        return PasswordHashes.Hash(password, options.BcryptCost);
    }

    private static string Read(string file)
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
}
