using Grpc.Core;
using Etcd = Concord.Protocol.Etcd;

namespace Concord.Client.Connection;

/// <summary>
/// Signs in and keeps the token until a server refuses it. All calls share one token, and callers that need one at the
/// same time share one sign-in. A token is valid at every member, so the sign-in can go to any of them.
/// </summary>
/// <param name="anywhere">Makes calls without a user, at any endpoint that answers.</param>
internal sealed class TokenSource(ConcordCredentials credentials, CallInvoker anywhere)
{
    public const string Header = "authorization";

    public const string Outdated = "etcdserver: revision of auth store is old";

    /// <summary>Twice what the servers accept.</summary>
    private const int TokenFileCharactersMax = 16 * 1024;

    private static readonly string[] Refusals =
    [
        "etcdserver: invalid auth token",
        Outdated,
        "etcdserver: user name is empty",
    ];

    private readonly Lock _gate = new();
    private readonly Etcd.Auth.AuthClient _auth = new(anywhere);
    private volatile Signed? _signed;
    private Task<Signed>? _signingIn;
    private int _version;

    /// <param name="Token">Null: the server does not check access, so there are no tokens.</param>
    private sealed record Signed(string? Token);

    /// <summary>Counts the tokens, so that the refusal of an old token does not remove the new one.</summary>
    public int Version => Volatile.Read(ref _version);

    /// <summary>True if another sign-in may help.</summary>
    public static bool IsRefusal(RpcException error) =>
        error.StatusCode == StatusCode.Unauthenticated
        || (error.StatusCode == StatusCode.InvalidArgument && IsRefusal(error.Status.Detail));

    public static bool IsRefusal(string text) =>
        Refusals.Any(refusal => text.EndsWith(refusal, StringComparison.Ordinal));

    /// <summary>
    /// True if the call may have had no token, because access control was off at the last sign-in. A server then takes
    /// the certificate as the user. So it denies the permission, and does not ask for a user.
    /// </summary>
    /// <param name="version">The version that the call was made with.</param>
    public bool WasMissed(RpcException error, int version) =>
        error.StatusCode == StatusCode.PermissionDenied && (_signed is { Token: null } || version != Version);

    /// <summary>The result adds a token to all its calls.</summary>
    public CallInvoker Authorize(CallInvoker invoker) => new AuthorizedInvoker(this, invoker);

    /// <summary>Notes that a server has refused the token of <paramref name="version"/>.</summary>
    public void Invalidate(int version)
    {
        if (Interlocked.CompareExchange(ref _version, version + 1, version) == version)
        {
            _signed = null;
        }
    }

    /// <summary>The token. Null if the servers do not need one.</summary>
    /// <exception cref="ConcordException">The sign-in failed.</exception>
    public ValueTask<string?> GetAsync(CancellationToken cancellationToken)
    {
        if (_signed is { } known)
        {
            return new(known.Token);
        }

        Task<Signed> signingIn;
        lock (_gate)
        {
            signingIn = _signingIn is { IsCompleted: false } ? _signingIn : _signingIn = SignInAsync();
        }

        return WaitAsync();

        // If one caller gives up, the sign-in continues for the others.
        async ValueTask<string?> WaitAsync() =>
            (await signingIn.WaitAsync(cancellationToken).ConfigureAwait(false)).Token;
    }

    private async Task<Signed> SignInAsync()
    {
        await Task.Yield();
        Signed signed;
        try
        {
            var secret =
                credentials.Issue is { } issue ? await issue().ConfigureAwait(false)
                : credentials.TokenFile is { } file ? await ReadAsync(file).ConfigureAwait(false)
                : credentials.Password;
            var request = new Etcd.AuthenticateRequest { Name = credentials.User, Password = secret };
            signed = new((await _auth.AuthenticateAsync(request).ResponseAsync.ConfigureAwait(false)).Token);
        }
        catch (ConcordServerException error) when (error.Status == StatusCode.FailedPrecondition)
        {
            // The answer was "authentication is not enabled". When it is enabled later, calls without a user are
            // refused, and then the client signs in again.
            signed = new(Token: null);
        }
        catch (ConcordServerException error) when (credentials.IsToken && error.Status == StatusCode.InvalidArgument)
        {
            var detail = new Protocol.V1.ErrorDetail
            {
                Code = CallErrors.Unauthenticated,
                Message = "The token is unknown, expired or revoked, or no trust rule accepts it.",
                Remedy = "Check 'concord token list', 'concord trust list' and the log of the server.",
            };
            throw new ConcordServerException(error.Status, detail, error);
        }

        return _signed = signed;
    }

    /// <summary>A file that is missing or empty may be about to be written, so this failure is temporary.</summary>
    private static async Task<string> ReadAsync(string file)
    {
        try
        {
            using var reader = new StreamReader(file);
            var buffer = new char[TokenFileCharactersMax];
            var count = await reader.ReadBlockAsync(buffer.AsMemory()).ConfigureAwait(false);
            return new string(buffer, 0, count).Trim() is { Length: > 0 } token
                ? token
                : throw new IOException("It is empty.");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new ConcordUnavailableException($"The token file {file} cannot be read: {error.Message}", error)
            {
                NothingSent = true,
            };
        }
    }

    /// <summary>
    /// Adds the token as call credentials. These are fetched asynchronously, before anything is sent.
    /// </summary>
    private sealed class AuthorizedInvoker : CallInvoker
    {
        private readonly CallInvoker _inner;
        private readonly CallCredentials _credentials;

        public AuthorizedInvoker(TokenSource source, CallInvoker inner)
        {
            _inner = inner;
            _credentials = CallCredentials.FromInterceptor(
                async (context, metadata) =>
                {
                    if (await source.GetAsync(context.CancellationToken).ConfigureAwait(false) is { } token)
                    {
                        metadata.Add(Header, token);
                    }
                }
            );
        }

        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method,
            string? host,
            CallOptions options,
            TRequest request
        ) => _inner.AsyncUnaryCall(method, host, With(options), request);

        public override TResponse BlockingUnaryCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method,
            string? host,
            CallOptions options,
            TRequest request
        ) => _inner.BlockingUnaryCall(method, host, With(options), request);

        public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method,
            string? host,
            CallOptions options,
            TRequest request
        ) => _inner.AsyncServerStreamingCall(method, host, With(options), request);

        public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method,
            string? host,
            CallOptions options
        ) => _inner.AsyncDuplexStreamingCall(method, host, With(options));

        public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method,
            string? host,
            CallOptions options
        ) => _inner.AsyncClientStreamingCall(method, host, With(options));

        private CallOptions With(CallOptions options) => options.WithCredentials(_credentials);
    }
}
