using System.Text;
using Concord.Configuration.Encryption;
using Concord.Settings;
using Concord.Shared.Files;
using Concord.Store;

namespace Concord.Server.Secrets;

/// <summary>Finds the master keys that the options name, and checks them at the start.</summary>
internal static class MasterKeys
{
    /// <summary>A member must also start while its cluster has no quorum.</summary>
    private static readonly TimeSpan CatchUpWait = TimeSpan.FromSeconds(3);

    private static readonly Lock CreatingDevKey = new();

    /// <param name="options">With the real data directory.</param>
    /// <exception cref="MasterKeyException">A file or a variable holds no key.</exception>
    public static Keyring Open(ServerOptions options)
    {
        Read(options.Secrets);
        return new(
            () => Read(options is { Dev: true, Secrets.HasKey: false } ? DevKey(options.DataDir) : options.Secrets),
            TimeProvider.System
        );
    }

    /// <summary>
    /// A member without any key starts, and so does one whose Vault is down. They serve all other data.
    /// </summary>
    /// <exception cref="MasterKeyException">The stored secrets need another key.</exception>
    public static async Task RequireRightAsync(
        ServerOptions options,
        Keyring keyring,
        IStore store,
        CancellationToken cancellation
    )
    {
        if (!options.Secrets.HasKey || (DataKeys.Of(store.View) is not null && Mismatch() is null))
        {
            return;
        }

        // A new member has no data yet, and an old one may have missed a rotation.
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(CatchUpWait);
        await ((Task)store.ReadAsync(limit.Token).AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.Yield();
        if (Mismatch() is { } wrong)
        {
            throw new MasterKeyException(
                $"The master key is wrong. {wrong.Message} Give it the key that this data was written with.",
                wrong
            );
        }

        MasterKeyException? Mismatch() =>
            DataKeys.Of(store.View) is { } keys
                ? keys
                    .Retiring.Append(keys.Active)
                    .Select(keyring.Check)
                    .FirstOrDefault(static one => one?.IsTransient == false)
                : null;
    }

    private static List<IMasterKey> Read(SecretsOptions options)
    {
        List<IMasterKey> keys = [];
        if (options.VaultKey is { } url)
        {
            var file = options.VaultTokenFile;
            keys.Add(
                new VaultMasterKey(url, () =>
                    file.Length > 0 ? TextOf(file, "--secrets-vault-token-file") : options.VaultToken
                )
                {
                    DownloadsIssuers = !options.VaultSendsChain,
                }
            );
        }

        if (options.KeyFile.Length > 0)
        {
            keys.AddRange(LocalMasterKey.Parse(TextOf(options.KeyFile, "--secrets-key-file"), options.KeyFile));
        }

        if (options.Key.Length > 0)
        {
            keys.AddRange(LocalMasterKey.Parse(options.Key, SecretsOptions.KeyVariable));
        }

        return keys;
    }

    private static string TextOf(string file, string flag)
    {
        try
        {
            return File.ReadAllText(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new MasterKeyException($"{flag}: {e.Message}", e) { IsTransient = true };
        }
    }

    /// <summary>The key lies beside the data, so it protects only backups.</summary>
    private static SecretsOptions DevKey(string directory)
    {
        var path = Path.Combine(directory, "dev-secrets.key");
        lock (CreatingDevKey)
        {
            if (!File.Exists(path))
            {
                using var file = LocalFiles.Create(path, FileMode.CreateNew);
                file.Write(Encoding.UTF8.GetBytes(LocalMasterKey.Generate() + "\n"));
                file.Flush(flushToDisk: true);
            }
        }

        return new() { KeyFile = path };
    }
}
