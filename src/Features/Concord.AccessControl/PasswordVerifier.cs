using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Concord.Admission;
using Concord.Mvcc.Auth;

namespace Concord.AccessControl;

/// <summary>
/// Hashes and checks passwords, a few at a time. Each takes about fifty milliseconds of processor time, and a starting
/// fleet sends thousands at once. Correct passwords are remembered for a while, so many clients with the same user need
/// one check. The others wait in <see cref="PasswordQueue"/>, and <see cref="WrongPasswordDelay"/> slows down guesses.
/// </summary>
/// <remarks>
/// The verifier remembers a keyed hash (HMAC) of the name, the bcrypt hash and the password. This process made the key
/// itself and never shows it. So the verifier keeps no password, and nothing that is useful outside this process. A
/// changed password has another bcrypt hash, so no remembered value matches it.
/// </remarks>
/// <param name="typicalCheck">How long a check takes. Null: it is measured.</param>
public sealed class PasswordVerifier(int cost, TimeProvider time, TimeSpan? typicalCheck = null) : IDisposable
{
    /// <summary>
    /// How many calls may wait per check that can run at the same time. That is about ten seconds of work; callers do
    /// not wait longer.
    /// </summary>
    private const int WaitingPerSlot = 200;

    private const int RememberedMax = 16_384;

    /// <summary>Long enough for a fleet to come back after a restart of its servers.</summary>
    private static readonly TimeSpan Remembered = TimeSpan.FromMinutes(10);

    /// <summary>Half of the processors. The others stay free to serve keys and send heartbeats.</summary>
    private static readonly int Slots = Math.Max(1, Environment.ProcessorCount / 2);

    private readonly byte[] _key = RandomNumberGenerator.GetBytes(32);
    private readonly Recent<Guid, bool> _good = new(RememberedMax, Remembered, time);

    /// <summary>The correct passwords of each address. Guesses from there cannot keep these users out.</summary>
    private readonly Recent<(Guid Digest, string Address), bool> _goodFrom = new(RememberedMax, Remembered, time);

    private readonly ConcurrentDictionary<Guid, Lazy<Task<WrongPasswordDelay.Verdict>>> _running = [];
    private readonly PasswordQueue _turns = new(Slots, Slots * WaitingPerSlot, () => PasswordHashes.Hash("", cost));
    private readonly WrongPasswordDelay _wrong = new();
    private readonly GuessThrottle _pace = new(time);
    private readonly Lazy<Task<TimeSpan>> _typicalCheck = new(() => Task.Run(() => typicalCheck ?? Measure(cost)));
    private long _computed;

    /// <summary>How many checks and hashes were computed for real users.</summary>
    public long Computed => Interlocked.Read(ref _computed);

    /// <param name="address">The address of the client.</param>
    /// <exception cref="TooManySignInsException">Too many calls wait already.</exception>
    public Task<string> HashAsync(string password, string address) =>
        _turns.RunAsync(address, () => Counted(PasswordHashes.Hash(password, cost)));

    /// <summary>Whether a hash that somebody else made is the hash of the empty password.</summary>
    /// <inheritdoc cref="HashAsync"/>
    public Task<bool> IsOfEmptyAsync(string hash, string address) =>
        _turns.RunAsync(address, () => Counted(PasswordHashes.Verify("", hash)));

    /// <summary>True if this is the user's password.</summary>
    /// <param name="name">The name as the client has sent it.</param>
    /// <param name="user">Null if there is no such user.</param>
    /// <param name="address">The address of the client.</param>
    /// <param name="cancellation">Ends the wait. The attempt still counts.</param>
    /// <exception cref="TooManySignInsException">Too many calls wait already.</exception>
    public async ValueTask<bool> VerifyAsync(
        string name,
        AuthUser? user,
        string password,
        string address,
        CancellationToken cancellation = default
    )
    {
        if (name.Length > AuthLimits.NameCharactersMax)
        {
            // No user has such a name. It must not be remembered, because it can be as long as a request.
            name = "";
        }

        var hash = user is { HasNoPassword: false } ? user.PasswordHash : "";

        // All spellings count as one. Otherwise a user could get any number of checks, and their times show who exists.
        var shortest = PasswordHashes.Shortest(password);
        var digest = Digest(name, hash, shortest);
        var isFull = _wrong.IsFull(address, name);
        if (isFull && Encoding.UTF8.GetCharCount(shortest) < GuessThrottle.LongPassword)
        {
            await _pace.WaitAsync(address, name, cancellation).ConfigureAwait(false);
        }

        if (_goodFrom.TryGet((digest, address), out _))
        {
            return true;
        }

        if (isFull)
        {
            // This comes before the search among all correct passwords. Otherwise each refusal would tell that a guess
            // is wrong, and a client could try thousands in a second.
            throw new TooManySignInsException();
        }

        // Many callers with the same password wait for one check. Later ones find its result.
        var own = new Lazy<Task<WrongPasswordDelay.Verdict>>(() =>
            CheckAsync(digest, name, hash, PasswordHashes.UsedPart(password), address)
        );
        var check = _running.GetOrAdd(digest, own);
        try
        {
            var verdict = await check.Value.WaitAsync(cancellation).ConfigureAwait(false);
            var isGood = await verdict.WaitAsync(cancellation).ConfigureAwait(false);
            if (isGood)
            {
                _goodFrom.Set((digest, address), true);
            }

            return isGood;
        }
        finally
        {
            _running.TryRemove(new(digest, own));
        }
    }

    public void Dispose() => CryptographicOperations.ZeroMemory(_key);

    /// <summary>It goes on if its callers leave, so that they find its result when they try again.</summary>
    private async Task<WrongPasswordDelay.Verdict> CheckAsync(
        Guid digest,
        string name,
        string hash,
        string password,
        string address
    )
    {
        if (_good.TryGet(digest, out _))
        {
            return new(IsGood: true);
        }

        var typical = await _typicalCheck.Value.ConfigureAwait(false);
        return await _wrong
            .RunAsync(address, name, typical, () => _turns.Enter<bool>(address, name, hash.Length > 0 ? Check : null))
            .ConfigureAwait(false);

        bool Check()
        {
            var isGood = Counted(PasswordHashes.Verify(password, hash));
            if (isGood)
            {
                _good.Set(digest, true);
            }

            return isGood;
        }
    }

    private T Counted<T>(T computed)
    {
        Interlocked.Increment(ref _computed);
        return computed;
    }

    /// <summary>
    /// How long a check takes here: each step of the cost doubles the work. The fastest of several runs is used,
    /// because it was least disturbed.
    /// </summary>
    private static TimeSpan Measure(int cost)
    {
        const int Samples = 4;
        var fastest = TimeSpan.MaxValue;
        for (var i = 0; i < Samples; i++)
        {
            var began = Stopwatch.GetTimestamp();
            PasswordHashes.Hash("", PasswordHashes.CostMin);
            var took = Stopwatch.GetElapsedTime(began);
            fastest = took < fastest ? took : fastest;
        }

        return fastest * (1 << (cost - PasswordHashes.CostMin));
    }

    /// <summary>
    /// Attempts with the same digest share a check, and the time of the answer shows that. So it must not depend on the
    /// existence of a user whether two digests are equal. Any character can be in a name, so the parts have lengths.
    /// </summary>
    private Guid Digest(string name, string hash, byte[] password)
    {
        using var hmac = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, _key);
        foreach (var part in (ReadOnlySpan<string>)[name, hash])
        {
            hmac.AppendData(BitConverter.GetBytes(part.Length));
            hmac.AppendData(MemoryMarshal.AsBytes(part.AsSpan()));
        }

        hmac.AppendData(password);
        return new(hmac.GetHashAndReset().AsSpan(0, 16));
    }
}

/// <summary>Too many passwords wait to be checked. This one was not checked.</summary>
public sealed class TooManySignInsException() : Exception("Too many sign-ins are waiting.");
