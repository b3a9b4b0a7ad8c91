using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Security.Claims;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Concord.Tests.WebConsole;

/// <summary>
/// A small OpenID Connect provider on this machine. Every visitor is already signed in there as <see cref="Person"/>.
/// </summary>
internal sealed class TestProvider : IAsyncDisposable
{
    public const string ClientId = "concord";

    private readonly WebApplication _app;
    private readonly RSA _rsa = RSA.Create(2048);
    private readonly RsaSecurityKey _key;
    private readonly ConcurrentDictionary<string, IQueryCollection> _codes = new();

    private TestProvider(WebApplication app)
    {
        (_app, _key) = (app, new(_rsa) { KeyId = "1" });
        SecretFile = Path.Combine(Path.GetTempPath(), $"concord-secret-{Guid.NewGuid():N}");
        File.WriteAllText(SecretFile, "a secret\n");
    }

    public sealed record Account(string Name, string Subject, params string[] Groups);

    public Account Person { get; set; } = new("ann", "1", "shop");

    /// <summary>The JSON of the user info, if it is not that of <see cref="Person"/>.</summary>
    public string? UserInfo { get; set; }

    public string SecretFile { get; }

    public Uri Url => new(_app.Urls.Single());

    public static async Task<TestProvider> StartAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var provider = new TestProvider(builder.Build());
        provider.Map();
        await provider._app.StartAsync(TestContext.Current.CancellationToken);
        return provider;
    }

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        _rsa.Dispose();
        File.Delete(SecretFile);
    }

    private void Map()
    {
        _app.MapGet("/.well-known/openid-configuration", () => Json(
                new()
                {
                    ["issuer"] = Issuer,
                    ["authorization_endpoint"] = Issuer + "/authorize",
                    ["token_endpoint"] = Issuer + "/token",
                    ["userinfo_endpoint"] = Issuer + "/userinfo",
                    ["jwks_uri"] = Issuer + "/keys",
                }
            ));
        _app.MapGet("/keys", () =>
        {
            var key = _rsa.ExportParameters(false);
            return Json(
                new()
                {
                    ["keys"] = new[]
                    {
                        new Dictionary<string, string>
                        {
                            ["kty"] = "RSA",
                            ["use"] = "sig",
                            ["kid"] = "1",
                            ["n"] = Base64Url.EncodeToString(key.Modulus),
                            ["e"] = Base64Url.EncodeToString(key.Exponent),
                        },
                    },
                }
            );
        });
        _app.MapGet("/authorize", (HttpRequest request) =>
        {
            var code = Guid.NewGuid().ToString("N");
            _codes[code] = request.Query;
            return request.Query["client_id"] == ClientId
                ? Results.Redirect(
                    $"{request.Query["redirect_uri"]}?code={code}&state={Uri.EscapeDataString(request.Query["state"]!)}"
                )
                : Results.BadRequest();
        });
        _app.MapPost("/token", async (HttpRequest request) =>
        {
            var form = await request.ReadFormAsync();
            var isGood =
                _codes.TryRemove(form["code"]!, out var asked)
                && form["client_secret"] == "a secret"
                && form["redirect_uri"] == asked["redirect_uri"]
                && Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes(form["code_verifier"]!)))
                    == asked["code_challenge"];
            return isGood
                ? Json(
                    new()
                    {
                        ["access_token"] = "any",
                        ["token_type"] = "Bearer",
                        ["id_token"] = Token(asked!["nonce"]!),
                    }
                )
                : Results.BadRequest();
        });

        // The groups are reported only here, as some providers do it.
        _app.MapGet("/userinfo", () =>
            UserInfo is { } json
                ? Results.Text(json, "application/json")
                : Json(new() { ["sub"] = Person.Subject, ["groups"] = Person.Groups })
        );
    }

    private string Issuer => Url.GetLeftPart(UriPartial.Authority);

    private string Token(string nonce) =>
        new JsonWebTokenHandler().CreateToken(
            new SecurityTokenDescriptor
            {
                Issuer = Issuer,
                Audience = ClientId,
                Subject = new ClaimsIdentity([
                    new("sub", Person.Subject),
                    new("preferred_username", Person.Name),
                    new("nonce", nonce),
                ]),
                SigningCredentials = new(_key, SecurityAlgorithms.RsaSha256),
            }
        );

    private static IResult Json(Dictionary<string, object> what) =>
        Results.Text(System.Text.Json.JsonSerializer.Serialize(what), "application/json");
}
