using System.Text;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Store;
using Microsoft.IdentityModel.Tokens;

namespace Concord.AccessControl.Machines;

/// <summary>
/// The current keys of one trust rule. The store has a copy, so that a member which restarts while the issuer is down
/// still lets services in.
/// </summary>
internal sealed class IssuerKeys(TrustedIssuer trust, byte[] copyKey, IStore store, TimeProvider time, MachineLog log)
{
    private static readonly TimeSpan FreshFor = TimeSpan.FromMinutes(10);

    /// <summary>Anybody can send an unknown key id. It causes one request to the issuer in this time.</summary>
    private static readonly TimeSpan ReloadInterval = TimeSpan.FromSeconds(5);

    /// <summary>With a known key, a slow issuer delays a sign-in by at most this time.</summary>
    private static readonly TimeSpan KnownKeyWait = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private IReadOnlyList<SecurityKey>? _keys;
    private Task<bool>? _loading;
    private long _attempted;

    /// <summary>Null if the key is unknown and the issuer does not answer.</summary>
    public async ValueTask<IReadOnlyList<SecurityKey>?> ForAsync(string keyId, CancellationToken cancellation)
    {
        Task<bool> loading;
        bool isKnown;
        lock (_lock)
        {
            _keys ??= (trust.Keys.Length > 0 ? trust.Keys : Copy()) is { } text ? IssuerClient.ParseKeys(text) : [];
            if (trust.Keys.Length > 0)
            {
                return _keys;
            }

            isKnown = _keys.Any(key => keyId.Length == 0 || key.KeyId == keyId);
            var interval = isKnown ? FreshFor : ReloadInterval;
            if (_loading is null || (_loading.IsCompleted && time.GetElapsedTime(_attempted) >= interval))
            {
                (_attempted, _loading) = (time.GetTimestamp(), Task.Run(TryLoadAsync, CancellationToken.None));
            }

            loading = _loading;
        }

        if (isKnown)
        {
            Task waiting = loading.WaitAsync(KnownKeyWait, time, cancellation);
            await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return isKnown || await loading.WaitAsync(cancellation) ? Volatile.Read(ref _keys) : null;
    }

    private async Task<bool> TryLoadAsync()
    {
        try
        {
            var text = await IssuerClient.LoadAsync(trust);
            Volatile.Write(ref _keys, IssuerClient.ParseKeys(text));
            if (text != Copy())
            {
                var put = new PutOperation(copyKey, Encoding.UTF8.GetBytes(text));
                await store.ProposeAsync(new WriteCommand(put) { Caller = Caller.Server }, CancellationToken.None);
            }
        }
        catch (IdentityException error)
        {
            log.KeysNotLoaded(trust.Issuer, error.Message);
            return false;
        }
        catch (StoreException error)
        {
            log.NotWritten(error.Message);
        }

        return true;
    }

    private string? Copy() => store.View.Get(copyKey) is { } copy ? Encoding.UTF8.GetString(copy.Value.Span) : null;
}
