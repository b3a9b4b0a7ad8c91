using System.Text.Json.Nodes;
using Concord.AccessControl;
using Concord.AccessControl.Machines;
using Concord.Api.Errors;
using Concord.Http;
using Concord.Kernel;
using Concord.Settings;
using Concord.Store;

namespace Concord.Api.Compatible.Nacos;

/// <summary>The routes for Nacos' clients, and their login, which is HTTP even for gRPC clients.</summary>
internal sealed class NacosApi(
    NacosHttpConfigs configs,
    NacosHttpNaming naming,
    NacosCallers clients,
    AnonymousStreams anonymousStreams,
    IStore store,
    CallerAuthenticator callers,
    PasswordVerifier passwords,
    TokenIssuer tokens,
    TokenKeyRotation keys,
    ServerOptions options
) : IAdapter
{
    public const string Text = "text/plain; charset=utf-8";

    /// <summary>Escapes can triple the largest content. A poll for 3,000 data ids is shorter.</summary>
    private const int FormBytesMax = 3 * DubboMetadata.ContentBytesMax;

    /// <summary>Without access control, a client's user may be added later. It needs a token soon after.</summary>
    private static readonly TimeSpan RenewEarlyAfter = TimeSpan.FromSeconds(5);

    /// <summary>A wrong password is answered late, and must not delay a client that needs none.</summary>
    private static readonly TimeSpan EarlyCheckMax = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Half the lifetime of other tokens, because clients look at their clock only now and then. It is also the time
    /// after which a client replaces a token that is refused.
    /// </summary>
    private readonly TimeSpan _renewAfter =
        (AuthTokenOption.Parse(options.AuthToken) is { IsSimple: false } jwt ? jwt.Ttl : options.AuthTokenTtl) / 2;

    /// <summary>Credentials are in the bodies, so the handlers identify the caller.</summary>
    public static EndpointPolicy Policy { get; } = SpringBootJson.Open with { Errors = new NacosErrors() };

    public void Map(LazyRoutes routes)
    {
        var grpc = new EndpointPolicy(AccessLevel.Open);
        routes.AddGrpc<NacosCalls>("Request", grpc);
        routes.AddGrpc<NacosStreams>("BiRequestStream", grpc with { IsSubscription = true });
        routes.Add(Policy, group =>
        {
            group.MapPost("/nacos/v1/auth/login", LoginAsync);
            group.MapPost("/nacos/v1/auth/users/login", LoginAsync);
            group.MapPost("/nacos/v3/auth/user/login", LoginAsync);
            var v1 = group.MapGroup("/nacos/v1");
            v1.MapGet("/cs/configs", Identified(configs.GetAsync));
            v1.MapMethods("/cs/configs", ["POST", "DELETE"], Identified(configs.WriteAsync));
            v1.MapPost("/cs/configs/listener", Identified(configs.PollAsync))
                .WithMetadata(Policy with { IsSubscription = true });
            v1.MapGet("/ns/instance", Identified(naming.GetAsync));
            v1.MapPost("/ns/instance", Identified(naming.RegisterAsync));
            v1.MapPut("/ns/instance", Identified(naming.UpdateAsync));
            v1.MapDelete("/ns/instance", Identified(naming.DeregisterAsync));
            v1.MapPut("/ns/instance/beat", Identified(naming.BeatAsync));
            v1.MapGet("/ns/instance/list", Identified(naming.ListAsync));
            v1.MapGet("/ns/service/list", Identified(naming.ServicesAsync));
            v1.MapGet("/ns/operator/metrics", http =>
                http.RespondAsync(new JsonObject { ["status"] = store.Status.HasLeader ? "UP" : "DOWN" })
            );
            NacosHealth.Map(group, store);
            group.Map("/nacos/{**path}", static http =>
                throw AdapterErrors.Unsupported(http, "It serves gRPC, and what clients use of the v1 API.")
            );
        });
    }

    /// <summary>The client for Node never signs in, but sends its password with each request.</summary>
    private static string? CredentialsOf(NacosForm form) =>
        (form["accessToken"] ?? form.Http.Request.Headers["accessToken"].ToString()) is [_, ..] token ? token
        : form["password"] is not { } password ? null
        : MachineTokens.HasShape(password) ? password
        : $"{form["username"]}:{password}";

    private RequestDelegate Identified(Func<NacosForm, RequestContext, Task> handle) =>
        async http =>
        {
            // A token may be in the form, so a client that never sends it could hold the memory of a subscription.
            using var anonymous =
                http.Policy().IsSubscription && store.View.Auth.IsEnabled ? anonymousStreams.Add(http.Abort) : null;
            var form = await NacosForm.ReadAsync(http, FormBytesMax);
            using var request = await clients.IdentifyAsync(http, CredentialsOf(form));
            anonymous?.Dispose();
            await handle(form, request);
        };

    private async Task LoginAsync(HttpContext http)
    {
        var form = await NacosForm.ReadAsync(http, 4 * RequestCredentials.CharactersMax);
        var (user, password) = (form["username"] ?? "", form["password"] ?? "");
        var (token, renewAfter) =
            store.View.Auth.IsEnabled ? (await IssueAsync(http.Context(), user, password), _renewAfter)
            : MachineTokens.HasShape(password) ? (password, _renewAfter)
            : (await IssueEarlyAsync(http.Context(), user, password) ?? "none", RenewEarlyAfter);
        await http.RespondAsync(
            new JsonObject
            {
                ["accessToken"] = token,
                ["tokenTtl"] = (long)Math.Ceiling(renewAfter.TotalSeconds),
                ["globalAdmin"] = false,
                ["username"] = user,
            }
        );
    }

    /// <summary>A token that becomes valid when access control is enabled. Null unless the password is right.</summary>
    private async Task<string?> IssueEarlyAsync(RequestContext request, string user, string password)
    {
        var state = store.View.Auth;
        if (state.User(user) is not { HasNoPassword: false } known || !store.Has(Feature.NacosTokens))
        {
            return null;
        }

        using var limit = new CancellationTokenSource(EarlyCheckMax, store.Time);
        try
        {
            var isGood = await passwords.VerifyAsync(user, known, password, request.Address, limit.Token);
            return isGood ? clients.Tokens.Issue(state, user) : null;
        }
        catch (Exception e) when (e is OperationCanceledException or TooManySignInsException)
        {
            // The check goes on, and the client's next sign-in finds its result.
            return null;
        }
    }

    private async Task<string> IssueAsync(RequestContext request, string user, string password)
    {
        if (MachineTokens.HasShape(password))
        {
            var (machine, refusal) = await callers.ByPasswordAsync("", password, request.Address, request.Cancellation);
            return machine is not null ? password : throw Refused(refusal);
        }

        try
        {
            var (state, isGood) = await callers.CheckPasswordAsync(
                user,
                password,
                request.Address,
                request.Cancellation
            );
            var issuer = store.Has(Feature.NacosTokens) ? clients.Tokens : tokens;
            return !isGood ? throw Refused(AuthRefusal.WrongPassword)
                : !issuer.CanIssue
                    ? throw AdapterErrors.Invalid(
                        "This member has no key to sign tokens.",
                        "password",
                        "Use a token from 'concord token create' as the password."
                    )
                : await issuer.IssueAsync(
                    await keys.RenewAsync(state, request.Cancellation),
                    user,
                    request.Address,
                    request.Cancellation
                );
        }
        catch (TooManySignInsException)
        {
            throw Refused(AuthRefusal.TooBusy);
        }

        static AdapterException Refused(AuthRefusal refusal) => new(ApiError.Of(refusal));
    }

    private sealed class NacosErrors : ErrorFormat
    {
        /// <summary>
        /// Nacos answers 403 where others answer 401. A client that reads settings raises an error only for that
        /// status. On any other, it asks the next member, and then goes on with an old copy or none.
        /// </summary>
        public override Task WriteAsync(HttpContext http, RequestError failure)
        {
            var isRead =
                HttpMethods.IsGet(http.Request.Method)
                && http.Request.Path.Value?.Contains("/cs/", StringComparison.Ordinal) == true;
            return SpringBootJson.Errors.WriteAsync(
                http,
                failure.Kind == ErrorKind.Unauthenticated
                || (isRead && failure.Kind is not (ErrorKind.NotFound or ErrorKind.Unavailable or ErrorKind.Overloaded))
                    ? new ApiError(ErrorKind.PermissionDenied, "permission_denied", failure.Message, failure.Remedy)
                    : failure
            );
        }
    }
}
