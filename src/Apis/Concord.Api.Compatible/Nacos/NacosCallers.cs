using Concord.AccessControl;
using Concord.Admission;
using Concord.Api.Errors;
using Concord.Http;
using Concord.Mvcc.Auth;
using Concord.Store;

namespace Concord.Api.Compatible.Nacos;

/// <summary>Identifies clients. Their tokens are in the bodies, where the gates do not look.</summary>
internal sealed class NacosCallers(CallerAuthenticator callers, IStore store, AdmissionControl admission) : IDisposable
{
    /// <summary>
    /// Only this API accepts them, for as long as their key lasts. A refusal does not make Nacos' clients sign in again
    /// soon, and some sign in only once (https://github.com/alibaba/nacos/issues/13935).
    /// </summary>
    public SignedTokens Tokens { get; } =
        new(store.Status.ClusterId, TokenKeyRotation.IsKnownFor, store.Time, use: "nacos") { AllowsEarly = true };

    /// <inheritdoc cref="CallerAuthenticator.Recall"/>
    public Caller? Recall(AuthState state, TokenId token) =>
        Tokens.Recall(state, token) ?? callers.Recall(state, new(token, ""));

    public async Task<RequestContext> IdentifyAsync(HttpContext http, string? token)
    {
        var (caller, refusal) = store.View.Auth.IsEnabled
            ? await FindAsync(http, AdapterCredentials.From(token))
            : (null, AuthRefusal.None);
        return caller is null && refusal != AuthRefusal.None
            ? throw new AdapterException(ApiError.Of(refusal))
            : new(admission)
            {
                Caller = caller,
                Address = http.Context().Address,
                Memory = http.Context().Memory,
                Cancellation = http.RequestAborted,
            };
    }

    public void Dispose() => Tokens.Dispose();

    private async ValueTask<(Caller? Caller, AuthRefusal Refusal)> FindAsync(
        HttpContext http,
        RequestCredentials? claim
    ) =>
        claim is RequestCredentials.Token token
        && await callers.ByTokenAsync(Tokens, token.Text, null, http.RequestAborted) is var own
        && own.Refusal != AuthRefusal.InvalidToken
            ? own
            : await callers.IdentifyAsync(http, claim);
}
