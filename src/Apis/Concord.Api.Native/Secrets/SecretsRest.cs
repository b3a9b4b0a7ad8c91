using System.Text.Json.Serialization;
using Concord.Api.Native.Configs;
using Concord.Api.Native.Configs.Rest;
using Concord.Api.Native.Rest;
using Concord.Configuration.Secrets;
using Concord.Protocol.V1;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Concord.Api.Native.Secrets;

internal sealed record DataKeyBody(string Id, string MasterKey, DateTimeOffset Created, string State, long Values);

internal sealed record KeyMemberBody(string Name, bool Ready, string Problem);

internal sealed record SecretsStatusBody(
    IReadOnlyList<string> MasterKeys,
    IReadOnlyList<DataKeyBody> DataKeys,
    IReadOnlyList<KeyMemberBody> Members,
    IReadOnlyList<string> Unprotected
)
{
    public static SecretsStatusBody Of(SecretsStatus status) =>
        new(
            status.MasterKeys,
            [
                .. status.DataKeys.Select(static key => new DataKeyBody(
                    key.Id,
                    key.MasterKey,
                    DateTimeOffset.FromUnixTimeMilliseconds(key.CreatedUnixMs),
                    key.State,
                    key.Values
                )),
            ],
            [.. status.Members.Select(static one => new KeyMemberBody(one.Name, one.Ready, one.Problem))],
            status.Unprotected
        );
}

internal sealed record RotateBody(string? MasterKey = null, bool Force = false);

internal sealed record ProtectHistoryBody(IReadOnlyList<string>? Keys);

internal sealed record ProtectedHistoryBody(IReadOnlyList<string> Warnings);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow
)]
[JsonSerializable(typeof(SecretsStatusBody))]
[JsonSerializable(typeof(RotateBody))]
[JsonSerializable(typeof(ProtectHistoryBody))]
[JsonSerializable(typeof(ProtectedHistoryBody))]
internal sealed partial class SecretsRestJson : JsonSerializerContext;

internal static class SecretsRest
{
    public static void Map(RouteGroupBuilder v1)
    {
        var keys = v1.MapGroup("/secrets")
            .WithTags("Secrets")
            .WithMetadata(EndpointPolicy.Root with { Errors = NativeApi.Rest.Errors });
        keys.MapGet("/status", StatusAsync)
            .WithName("GetSecretsStatus")
            .WithSummary("The keys that encrypt secrets, and the members that can use them");
        keys.MapPost("/rotate", RotateAsync)
            .WithName("RotateSecrets")
            .WithSummary("Begins to encrypt all secrets with a new data key")
            .ProducesWriteProblems()
            .Accepts<RotateBody>("application/json", RestDescription.AnyType);
        v1.MapPost("/apps/{app}/{env}/configurations/{name}/protect-history", ProtectAsync)
            .WithName("ProtectHistory")
            .WithTags("Secrets")
            .WithMetadata(ConfigsRest.Edit)
            .WithSummary("Encrypts the earlier values of keys that the configuration no longer has")
            .ProducesWriteProblems()
            .Accepts<ProtectHistoryBody>("application/json", RestDescription.AnyType);
    }

    private static async Task<Ok<SecretsStatusBody>> StatusAsync(
        SecretsAdministration secrets,
        ConfigAccess access,
        HttpContext http
    ) => TypedResults.Ok(SecretsStatusBody.Of(await secrets.StatusAsync(access.Store(http), http.RequestAborted)));

    private static async Task<Ok<SecretsStatusBody>> RotateAsync(
        SecretsAdministration secrets,
        ConfigAccess access,
        HttpContext http
    )
    {
        var body = await RestRequests.JsonAsync(http.Request, SecretsRestJson.Default.RotateBody, http.RequestAborted);
        var request = new RotateSecretsRequest { MasterKey = body.MasterKey ?? "", Force = body.Force };
        return TypedResults.Ok(
            SecretsStatusBody.Of(await secrets.RotateAsync(access.Store(http), request, http.RequestAborted))
        );
    }

    private static async Task<Ok<ProtectedHistoryBody>> ProtectAsync(
        string app,
        string env,
        string name,
        string? selector,
        SecretsAdministration secrets,
        ConfigAccess access,
        HttpContext http
    )
    {
        var path = ConfigRequests.Path(app, env, name, selector);
        var body = await RestRequests.JsonAsync(
            http.Request,
            SecretsRestJson.Default.ProtectHistoryBody,
            http.RequestAborted
        );
        var keys = JsonBody.NotNull(body.Keys, "keys");
        return TypedResults.Ok(
            new ProtectedHistoryBody(
                await secrets.ProtectHistoryAsync(access.Store(http), path, keys, http.RequestAborted)
            )
        );
    }
}
