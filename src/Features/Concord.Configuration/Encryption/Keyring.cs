using System.Collections.Concurrent;
using System.Security.Cryptography;
using Concord.Documents.Model;

namespace Concord.Configuration.Encryption;

/// <summary>The master keys of this member, and the data keys that it has unwrapped. Thread-safe.</summary>
/// <param name="masterKeys">Called for each new data key, so a changed key file needs no restart.</param>
public sealed class Keyring(Func<IReadOnlyList<IMasterKey>> masterKeys, TimeProvider time)
{
    private const string Remedy =
        "Start every member with the same --secrets-key-file ('concord secrets keygen' prints a first key), "
        + "and check them with 'concord secrets status'.";

    private readonly ConcurrentDictionary<DataKey, Lazy<Attempt>> _attempts = new();

    public static Keyring Empty => new(static () => [], TimeProvider.System);

    /// <exception cref="ConfigException">They cannot be read.</exception>
    public IReadOnlyList<IMasterKey> MasterKeys => Ask(masterKeys);

    /// <param name="masterKey">The id of the key that wraps it. Empty for the first one.</param>
    /// <exception cref="ConfigException">There is no such master key, or it fails.</exception>
    public DataKey Create(string masterKey = "")
    {
        var master = MasterKeys.FirstOrDefault(one => masterKey.Length == 0 || one.Id == masterKey)
            ?? throw new ConfigException(
                new(
                    ConfigErrorCode.NoMasterKey,
                    $"This member has no master key {ConfigNames.Shorten(masterKey)}".TrimEnd()
                        + ", so it cannot encrypt secrets.",
                    "secret",
                    Remedy
                )
            );
        var key = new DataKey(
            RandomNumberGenerator.GetHexString(SecretRecords.KeyIdBytes, lowercase: true),
            master.Id,
            Ask(() => master.Wrap(RandomNumberGenerator.GetBytes(Cipher.KeyBytes))),
            time.GetUtcNow().ToUnixTimeMilliseconds()
        );

        // A token of Vault may be allowed to encrypt but not to decrypt.
        Unwrap(key);
        return key;
    }

    /// <summary>Why a key cannot be unwrapped, or null. Only this method repeats a failed attempt, so requests do not
    /// queue for a service that is down.</summary>
    public MasterKeyException? Check(DataKey key)
    {
        if (_attempts.TryGetValue(key, out var earlier) && earlier.Value.Failure is not null)
        {
            _attempts[key] = new(TryUnwrap(key));
        }

        return AttemptFor(key).Failure;
    }

    /// <exception cref="ConfigException">This member cannot unwrap the key.</exception>
    internal byte[] Unwrap(DataKey key)
    {
        var (bytes, failure) = AttemptFor(key);
        return bytes ?? throw Unavailable(failure!);
    }

    private static T Ask<T>(Func<T> call)
    {
        try
        {
            return call();
        }
        catch (MasterKeyException e)
        {
            throw Unavailable(e);
        }
    }

    private static ConfigException Unavailable(MasterKeyException failure) =>
        new(
            new(
                ConfigErrorCode.SecretsUnavailable,
                $"This member cannot use secrets. {failure.Message}",
                "",
                "Use another member. 'concord secrets status' shows which members have the master key."
            ),
            failure
        );

    private Attempt AttemptFor(DataKey key) => _attempts.GetOrAdd(key, one => new(() => TryUnwrap(one))).Value;

    private Attempt TryUnwrap(DataKey key)
    {
        try
        {
            var known = masterKeys();
            var master = known.FirstOrDefault(one => one.Id == key.MasterKey)
                ?? throw new MasterKeyException(
                    $"The secrets need the master key {key.MasterKey}, but the member has "
                        + $"{string.Join(", ", known.Select(static one => one.Id).DefaultIfEmpty("none"))}."
                );
            return new(master.Unwrap(key.Wrapped), null);
        }
        catch (MasterKeyException e)
        {
            return new(null, e);
        }
    }

    private sealed record Attempt(byte[]? Key, MasterKeyException? Failure);
}
