using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Concord.Mvcc.Auth;
using Concord.Protocol.V1;
using Concord.Store;

namespace Concord.AccessControl.Logins;

/// <summary>
/// Signs a command line in through a browser, like the device flow of RFC 8628. The signed request travels in the link.
/// So any member can serve each step, and nothing is kept for it until a signed-in person answers.
/// </summary>
public sealed class LoginRequests(IStore store, LoginSessions sessions, TokenKeyRotation keys, TimeProvider time)
{
    internal static readonly TimeSpan Lasts = TimeSpan.FromMinutes(10);

    private const int PollSeconds = 1;
    private const string StartAgain = "Run 'concord login' again.";

    private readonly LoginSeal _seal = new(store, time, "login request");

    /// <summary>The response is empty while access control is off.</summary>
    public async Task<StartLoginResponse> StartAsync(string machine, string address, CancellationToken cancellation)
    {
        var state = await keys.RenewAsync((await store.ReadForPageAsync(cancellation)).Auth, cancellation);
        if (state.Key is not { } key)
        {
            return new();
        }

        await Task.Yield();
        var (token, login) = sessions.Prepare(machine, address);
        var signed = _seal.Seal(key, login);
        return new()
        {
            Token = token,
            Request = Base64Url.EncodeToString(signed),
            UserCode = _seal.CodeOf(state, signed),
            ExpiresInSeconds = (int)Lasts.TotalSeconds,
            IntervalSeconds = PollSeconds,
        };
    }

    /// <summary>It reads only this member's state. If that is behind, a later poll gets the answer.</summary>
    public PollLoginResponse Poll(string token)
    {
        var view = store.View;
        return sessions.Find(view, Login.IdOf(token)) switch
        {
            null => new(),
            var login when sessions.IsValid(view, login) => new() { Session = login.Summary() },
            _ => new() { Denied = true },
        };
    }

    /// <summary>The machine that asks.</summary>
    /// <exception cref="IdentityException">The request is not genuine, has expired or has been answered.</exception>
    public async Task<LoginSession> DescribeAsync(string request, CancellationToken cancellation) =>
        (await OpenAsync(request, cancellation)).Login.Summary();

    /// <param name="code">As it was typed. Case, spaces and punctuation do not count.</param>
    /// <exception cref="IdentityException">The code is wrong, or the request cannot be answered.</exception>
    public async Task ConfirmAsync(string request, string code, Approver person, CancellationToken cancellation)
    {
        var (login, expected) = await OpenAsync(request, cancellation);
        if (!CryptographicOperations.FixedTimeEquals(Letters(code), Letters(expected)))
        {
            throw IdentityException.Invalid("", "The code is wrong.", "Type the code that your terminal shows.");
        }

        await sessions.AddAsync(login, person.Caller, person.Until, person.Address, cancellation);

        static byte[] Letters(string text) =>
            Encoding.UTF8.GetBytes([.. text.Where(char.IsLetterOrDigit).Select(char.ToUpperInvariant)]);
    }

    /// <exception cref="IdentityException">The request cannot be answered.</exception>
    public async Task DenyAsync(string request, Approver person, CancellationToken cancellation)
    {
        var (login, _) = await OpenAsync(request, cancellation);
        await sessions.AddAsync(login, person.Caller, expires: null, person.Address, cancellation);
    }

    internal static IdentityException Used() =>
        IdentityException.Invalid("", "This link has been used already.", StartAgain);

    private async Task<(Login Login, string Code)> OpenAsync(string request, CancellationToken cancellation)
    {
        var view = await store.ReadAsync(cancellation);
        await Task.Yield();
        var signed = Base64Url.IsValid(request) ? Base64Url.DecodeFromChars(request) : [];
        if (_seal.Open(view.Auth, signed) is not { } login)
        {
            throw IdentityException.Invalid("", "This link is incomplete, or not from this cluster.", StartAgain);
        }

        if (time.GetUtcNow() - DateTimeOffset.FromUnixTimeMilliseconds(login.StartedUnixMs) >= Lasts)
        {
            throw IdentityException.Invalid("", "This link has expired.", StartAgain);
        }

        return sessions.Find(view, login.Id) is null ? (login, _seal.CodeOf(view.Auth, signed)) : throw Used();
    }
}

/// <summary>The person who answers a request in the console.</summary>
/// <param name="Until">The end of a session that they confirm.</param>
public sealed record Approver(Caller Caller, string Address, DateTimeOffset Until);
