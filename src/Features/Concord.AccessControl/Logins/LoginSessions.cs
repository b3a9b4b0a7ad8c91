using System.Security.Cryptography;
using System.Text;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol.V1;
using Concord.Store;

namespace Concord.AccessControl.Logins;

/// <summary>
/// The sessions of <c>concord login</c>. A token stands for its user while the store has a record under its hash.
/// Nothing renews a session. It ends when it expires or is revoked, and when its user changes.
/// </summary>
public sealed class LoginSessions(IStore store, TokenKeyRotation keys, TimeProvider time)
{
    /// <summary>People have a few machines. A further session ends the one that would end first.</summary>
    public const int PerUserMax = 32;

    private const string Prefix = "/concord/sessions/";
    private const string TokenPrefix = "concord_session_";

    /// <summary>It is longer than that of an access token, which may have the name "session".</summary>
    private const int SecretCharacters = 80;

    private const int MachineCharactersMax = 64;

    /// <summary>Each new session removes some old ones, and its transaction stays small.</summary>
    private const int RemovalsMax = 64;

    private static readonly TimeSpan RevocationInterval = TimeSpan.FromSeconds(5);

    private readonly LoginSeal _seal = new(store, time, "login session");

    private long Now => time.GetUtcNow().ToUnixTimeMilliseconds();

    public static bool HasShape(string text) =>
        text.Length == TokenPrefix.Length + SecretCharacters
        && text.StartsWith(TokenPrefix, StringComparison.Ordinal)
        && !text.AsSpan(TokenPrefix.Length).Contains('_');

    /// <summary>Begins a session for a caller whose password was checked.</summary>
    public async Task<LoginResponse> CreateAsync(RequestContext request, Caller caller, string machine)
    {
        var (token, login) = Prepare(machine, request.Address);
        await AddAsync(login, caller, time.GetUtcNow() + ConsoleSessions.Lasts, request.Address, request.Cancellation);
        return new() { Token = token, Session = Find(store.View, login.Id)?.Summary() };
    }

    public async ValueTask<(Caller? Caller, AuthRefusal Refusal)> IdentifyAsync(
        string token,
        CancellationToken cancellation
    )
    {
        try
        {
            // Another member may have added or revoked it a moment ago. People also need it without a leader.
            // Only the newest state can tell that it has ended.
            var caller = await FindAsync(store.ReadForPageAsync(cancellation))
                ?? await FindAsync(store.ReadAsync(cancellation));
            return (caller, caller is null ? AuthRefusal.InvalidToken : AuthRefusal.None);
        }
        catch (StoreException)
        {
            return (null, AuthRefusal.Unavailable);
        }

        async ValueTask<Caller?> FindAsync(ValueTask<KeySpaceView> read)
        {
            var view = await read;
            await Task.Yield();
            return Find(view, Login.IdOf(token)) is { } login && IsValid(view, login) ? CallerOf(login) : null;
        }
    }

    /// <summary>Ends a call when its session is revoked. Dispose of the timer when the call has ended.</summary>
    /// <returns>Null if the caller has no session.</returns>
    public ITimer? Watch(Caller? caller, Action end) =>
        caller?.Session is not { } id
            ? null
            : time.CreateTimer(
                _ =>
                {
                    if (store.View is { Auth.IsEnabled: true } view && Find(view, id) is not { ExpiresUnixMs: > 0 })
                    {
                        end();
                    }
                },
                null,
                RevocationInterval,
                RevocationInterval
            );

    /// <summary>The caller's sessions. Root gets those of all users.</summary>
    public async Task<IReadOnlyList<LoginSession>> ListAsync(RequestContext request)
    {
        var view = await store.ReadForPageAsync(request.Cancellation);
        await Task.Yield();
        return
        [
            .. Records(view)
                .Select(record => Open(view, record.Value))
                .OfType<Login>()
                .Where(login => IsValid(view, login) && MayManage(view, request.Caller, login))
                .OrderBy(static login => login.StartedUnixMs)
                .Select(static login => login.Summary()),
        ];
    }

    /// <exception cref="IdentityException">The caller has no such session.</exception>
    public async Task RevokeAsync(RequestContext request, string id)
    {
        var view = await store.ReadAsync(request.Cancellation);
        if (Find(view, id) is not { } login || !IsValid(view, login) || !MayManage(view, request.Caller, login))
        {
            throw IdentityException.NotFound("id", "You have no session with this id.", "See 'concord session list'.");
        }

        // The record stays, so that its code cannot be confirmed again.
        var ended = new PutOperation(KeyOf(id), _seal.Seal(view.Auth.Key!, login with { ExpiresUnixMs = 0 }));
        var command = new WriteCommand(ended)
        {
            Caller = Caller.Server,
            Audit = Audit("session.end", login).By(request),
        };
        Check(await store.ProposeAnywayAsync(command, request.Cancellation));
    }

    /// <summary>Makes a token that stands for nobody yet.</summary>
    internal (string Token, Login Login) Prepare(string machine, string address)
    {
        // People decide by this name, so it has no invisible characters, and none that imitate others.
        if (machine.Length is 0 or > MachineCharactersMax || machine.AsSpan().ContainsAnyExceptInRange('!', '~'))
        {
            throw IdentityException.Invalid(
                "machine",
                $"The name of a machine has 1 to {MachineCharactersMax} visible ASCII characters.",
                "Send its host name."
            );
        }

        var token = TokenPrefix + RandomNumberGenerator.GetHexString(SecretCharacters, lowercase: true);
        return (token, new(Login.IdOf(token), machine, address, Now));
    }

    /// <summary>Stores the one answer that a request can get.</summary>
    /// <param name="expires">Null denies the request.</param>
    internal async Task AddAsync(
        Login request,
        Caller caller,
        DateTimeOffset? expires,
        string address,
        CancellationToken cancellation
    )
    {
        var state = await keys.RenewAsync((await store.ReadAsync(cancellation)).Auth, cancellation);
        await Task.Yield();
        var login = request with
        {
            User = caller.User,
            AuthRevision = caller.AuthRevision,
            ExpiresUnixMs = expires?.ToUnixTimeMilliseconds() ?? 0,
        };
        var key = KeyOf(login.Id);
        var signed = _seal.Seal(state.Key ?? throw IdentityException.Of(AuthRefusal.OldRevision), login);
        var add = new TransactionOperation(
            [new(KeyRange.Single(key), ComparisonTarget.ModRevision, ComparisonResult.Equal) { Number = 0 }],
            [
                .. Obsolete(store.View, caller.User).Select(static old => new DeleteOperation(KeyRange.Single(old))),
                new PutOperation(key, signed),
            ],
            []
        );
        var audit = Audit(expires is null ? "session.deny" : "session.start", login);
        var result = await store.ProposeOverQuotaAsync(
            new WriteCommand(add)
            {
                Caller = Caller.Server,
                Audit = audit with { User = caller.User, Address = address },
            },
            cancellation
        );
        Check(result);
        if (result.Result is not TransactionResult { Succeeded: true })
        {
            throw LoginRequests.Used();
        }
    }

    internal Login? Find(KeySpaceView view, string id) =>
        view.Get(KeyOf(id)) is { } record && Open(view, record.Value) is { } login && login.Id == id ? login : null;

    internal bool IsValid(KeySpaceView view, Login login) =>
        Now < login.ExpiresUnixMs && view.Auth.Identify(CallerOf(login), out _) == StoreError.None;

    /// <summary>The keys of the records that have ended, and of those that the user has too many.</summary>
    private IEnumerable<ReadOnlyMemory<byte>> Obsolete(KeySpaceView view, string user)
    {
        var records = Records(view)
            .Where(static record => record.Value.Span is [LoginSeal.Version, ..])
            .Select(record => (record.Key, Login: Open(view, record.Value)))
            .ToLookup(record => record.Login is { } login && Now < KeptUntil(login));
        var surplus = records[true]
            .Where(record => record.Login!.User == user)
            .OrderByDescending(static record => KeptUntil(record.Login!))
            .Skip(PerUserMax - 1);
        return surplus.Concat(records[false]).Take(RemovalsMax).Select(static record => record.Key);
    }

    /// <summary>A record outlives its code, also on a member whose clock is behind.</summary>
    private static long KeptUntil(Login login) =>
        Math.Max(login.ExpiresUnixMs, login.StartedUnixMs + (2 * (long)LoginRequests.Lasts.TotalMilliseconds));

    private Login? Open(KeySpaceView view, ReadOnlyMemory<byte> record) => _seal.Open(view.Auth, record.ToArray());

    private static IReadOnlyList<KeyVersion> Records(KeySpaceView view)
    {
        view.Range(new RangeOperation(KeyRange.Prefix(KeyOf(""))), out var found);
        return found!.Items;
    }

    private static bool MayManage(KeySpaceView view, Caller? caller, Login login) =>
        view.Auth.Identify(caller, out var rights) == StoreError.None && (rights!.IsRoot || caller!.User == login.User);

    private static Caller CallerOf(Login login) =>
        new(login.User, login.AuthRevision) { ExpiresUnixMs = login.ExpiresUnixMs, Session = login.Id };

    private static AuditEvent Audit(string action, Login login) =>
        new(action, login.User) { Detail = $"{login.Id} of {login.Machine} at {login.Address}" };

    private static byte[] KeyOf(string id) => Encoding.UTF8.GetBytes(Prefix + id);

    private static void Check(CommandResult result)
    {
        if (!result.IsOk)
        {
            throw StoreException.Overloaded($"The session could not be written: {result.Error}.");
        }
    }
}
