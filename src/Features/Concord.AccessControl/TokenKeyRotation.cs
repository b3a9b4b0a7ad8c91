using System.Security.Cryptography;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Store;

namespace Concord.AccessControl;

/// <summary>
/// Makes the keys that sign tokens. Each key is used for a day, so that nobody can make tokens with the key from an old
/// backup. Tokens of the previous key stay valid, so nobody has to sign in again when the key changes.
/// </summary>
public sealed class TokenKeyRotation(IStore store, TimeProvider time)
{
    private static readonly TimeSpan Serves = TimeSpan.FromDays(1);

    /// <summary>
    /// A signature is invalid when this time has passed since its key was created. That is true even if nobody signs in
    /// meanwhile.
    /// </summary>
    public static TimeSpan IsKnownFor { get; } = 2 * Serves;

    public EnableAuth Enabling() => EnablingAt(time.GetUtcNow());

    public static EnableAuth EnablingAt(DateTimeOffset now) => new(NewSecret(), now.ToUnixTimeSeconds());

    /// <summary>Returns the state for issuing a token. Its key is not too old.</summary>
    public async ValueTask<AuthState> RenewAsync(AuthState state, CancellationToken cancellation)
    {
        // A key with a future date comes from a wrong clock. It would stay in use until the other clocks reach that
        // date.
        if (state.Key is not { } key || Math.Abs(Now() - key.MadeUnixSeconds) < (long)Serves.TotalSeconds)
        {
            return state;
        }

        // Several members may replace the key at the same time. The command names the old key, so the first member
        // wins.
        await store
            .ProposeAsync(new AuthCommand(new ReplaceTokenKey(key.Number, NewSecret(), Now())), cancellation)
            .ConfigureAwait(false);
        var now = store.View.Auth;

        // The password was checked in the earlier state. A change since then must make the token invalid too.
        return now.IsEnabled ? now with { Revision = state.Revision } : state;
    }

    private long Now() => time.GetUtcNow().ToUnixTimeSeconds();

    private static byte[] NewSecret() => RandomNumberGenerator.GetBytes(32);
}
