using System.Security.Cryptography;
using System.Text;
using Concord.Configuration.Encryption;
using Concord.Documents.Model;
using Concord.Mvcc;

namespace Concord.Configuration.Storage;

/// <summary>
/// Encrypts and decrypts the secrets of one state, for one thread. The key of a value in the store is its associated
/// data, so a ciphertext is useless under another configuration or mask.
/// </summary>
internal sealed class SecretValues(ConfigState state) : IDisposable
{
    private readonly Dictionary<string, AesGcm> _ciphers = [];
    private DataKeys? _keys = DataKeys.Of(state.Store);

    /// <exception cref="ConfigException">The store has no such value.</exception>
    public static KeyVersion Find(ConfigState state, ConfigPath path, string mask) =>
        state.Store.Get(SecretRecords.Value(path, mask)) ?? throw Lost(path, mask);

    public static ConfigException Lost(ConfigPath path, string mask) =>
        new(
            new(
                ConfigErrorCode.SecretsUnavailable,
                $"The value of {mask} in {path} was deleted from the store.",
                "",
                "Put the secret again, and publish it."
            )
        );

    public static bool Exists(ConfigState state, ConfigPath path, string mask) =>
        state.Store.Get(SecretRecords.Value(path, mask)) is not null;

    /// <exception cref="ConfigException">This member lacks the master key.</exception>
    public string Open(KeyVersion value) => Encoding.UTF8.GetString(Open(value.ValueSpan, value.KeySpan));

    /// <inheritdoc cref="Open(KeyVersion)"/>
    public byte[] Open(ReadOnlySpan<byte> stored, ReadOnlySpan<byte> key) =>
        CipherOf(SecretRecords.KeyIdOf(stored)).Open(stored[SecretRecords.KeyIdBytes..], key);

    /// <summary>Stores values by their masks. It fails if the data keys have changed, so no value is ever written with
    /// a retiring key. The first secret creates the first data key.</summary>
    /// <exception cref="ConfigException">This member lacks the master key.</exception>
    public TransactionOperation Put(ConfigPath path, IEnumerable<KeyValuePair<string, string>> values) =>
        Put(
            values.Select(one => (SecretRecords.Value(path, one.Key), Encoding.UTF8.GetBytes(one.Value))),
            static (key, stored) => new(key, stored)
        );

    /// <summary>The same for any keys of the store.</summary>
    /// <param name="put">Gets a key and its ciphertext, which it may store within a record.</param>
    public TransactionOperation Put(
        IEnumerable<(byte[] Key, byte[] Plain)> values,
        Func<byte[], byte[], PutOperation> put
    )
    {
        List<Operation> writes = [];
        if (_keys is null)
        {
            _keys = new(state.Keyring.Create(), null, []);
            writes.Add(_keys.Put());
        }

        var id = _keys.Active.Id;
        foreach (var (key, plain) in values)
        {
            writes.Add(put(key, [.. Encoding.UTF8.GetBytes(id), .. CipherOf(id).Seal(plain, key)]));
        }

        return new([Unchanged.In(state.Store, SecretRecords.Keys)], writes, []);
    }

    public void Dispose()
    {
        foreach (var cipher in _ciphers.Values)
        {
            cipher.Dispose();
        }
    }

    private AesGcm CipherOf(string id)
    {
        if (!_ciphers.TryGetValue(id, out var cipher))
        {
            var key = _keys?.All.FirstOrDefault(one => one.Id == id)
                ?? throw new InvalidDataException($"The store has no data key {id}.");
            _ciphers[id] = cipher = Cipher.Of(state.Keyring.Unwrap(key));
        }

        return cipher;
    }
}
