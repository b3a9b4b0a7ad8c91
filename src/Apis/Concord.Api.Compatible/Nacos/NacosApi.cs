using System.Text.Json.Nodes;
using Concord.AccessControl;
using Concord.AccessControl.Machines;
using Concord.Api.Errors;
using Concord.Http;
using Concord.Kernel;
using Concord.Settings;
using Concord.Store;

namespace Concord.Api.Compatible.Nacos;

/// <summary>The routes for clients of Nacos 2 and 3, and their login, which is HTTP even for gRPC clients.</summary>
internal sealed class NacosApi(
    IStore store,
    CallerAuthenticator callers,
    TokenIssuer tokens,
    TokenKeyRotation keys,
    ServerOptions options
) : IAdapter
{
    /// <summary>Half the real lifetime, because clients look at their clock only now and then.</summary>
    private readonly TimeSpan _renewAfter =
        (AuthTokenOption.Parse(options.AuthToken) is { IsSimple: false } jwt ? jwt.Ttl : options.AuthTokenTtl) / 2;

    /// <summary>Credentials are in the bodies, so the handlers identify the caller.</summary>
    public static EndpointPolicy Policy => SpringBootJson.Open;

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
            group.Map("/nacos/{**path}", static http =>
                throw AdapterErrors.Unsupported(http, "Use a client of Nacos 2 or 3, which speaks gRPC.")
            );
        });
    }

    private static async Task<IFormCollection> FormOfAsync(HttpRequest request)
    {
        try
        {
            // Multipart forms are not read, because their files would go to the disk.
            return
                request.ContentType?.StartsWith("application/x-www-form", StringComparison.OrdinalIgnoreCase) == true
                && request.HasFormContentType
                ? await request.ReadFormAsync(
                    new() { ValueCountLimit = 16, ValueLengthLimit = RequestCredentials.CharactersMax },
                    request.HttpContext.RequestAborted
                )
                : FormCollection.Empty;
        }
        catch (InvalidDataException e)
        {
            throw AdapterErrors.Invalid(e.Message, "", "Send username and password.");
        }
    }

    private async Task LoginAsync(HttpContext http)
    {
        var form = await FormOfAsync(http.Request);
        var (user, password) = (Field("username"), Field("password"));
        await http.RespondAsync(
            new JsonObject
            {
                ["accessToken"] = store.View.Auth.IsEnabled ? await IssueAsync(http.Context(), user, password) : "none",
                ["tokenTtl"] = (long)Math.Ceiling(_renewAfter.TotalSeconds),
                ["globalAdmin"] = false,
                ["username"] = user,
            }
        );

        string Field(string name) => form[name].FirstOrDefault() ?? http.Request.Query[name].FirstOrDefault() ?? "";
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
            return !isGood ? throw Refused(AuthRefusal.WrongPassword)
                : !tokens.CanIssue
                    ? throw AdapterErrors.Invalid(
                        "This member has no key to sign tokens.",
                        "password",
                        "Use a token from 'concord token create' as the password."
                    )
                : await tokens.IssueAsync(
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

        // Nacos answers 403 where others answer 401.
        static AdapterException Refused(AuthRefusal refusal) =>
            new(
                ApiError.Of(refusal) is var error && error.Kind == ErrorKind.Unauthenticated
                    ? new ApiError(ErrorKind.PermissionDenied, error.Word, error.Message, error.Remedy)
                    : error
            );
    }
}
