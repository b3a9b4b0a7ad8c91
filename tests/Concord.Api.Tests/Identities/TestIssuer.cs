using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Concord.Tests.MachineAccess;

/// <summary>Signs JWTs, and serves its key on loopback.</summary>
internal sealed class TestIssuer : IAsyncDisposable
{
    private readonly WebApplication _app;
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private int _keyId;
    private int _requests;

    private TestIssuer()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        _app = builder.Build();
        _app.Run(http =>
        {
            Interlocked.Increment(ref _requests);
            http.Response.StatusCode = IsDown ? 503 : 200;
            return http.Response.WriteAsync(http.Request.Path == "/keys" ? Keys : $$"""{"jwks_uri":"{{Url}}/keys"}""");
        });
    }

    public string Url => _app.Urls.Single();

    public bool IsDown { get; set; }

    public int Requests => Volatile.Read(ref _requests);

    public string Keys
    {
        get
        {
            var point = _key.ExportParameters(false).Q;
            var (x, y) = (Base64Url.EncodeToString(point.X), Base64Url.EncodeToString(point.Y));
            return $$"""{"keys":[{"kty":"EC","crv":"P-256","kid":"{{_keyId}}","x":"{{x}}","y":"{{y}}"}]}""";
        }
    }

    public static async Task<TestIssuer> StartAsync()
    {
        var issuer = new TestIssuer();
        await issuer._app.StartAsync();
        return issuer;
    }

    public void RotateKey()
    {
        _key.GenerateKey(ECCurve.NamedCurves.nistP256);
        _keyId++;
    }

    public string Sign(string payload, string algorithm = "ES256")
    {
        var text = $"{Encode($$"""{"alg":"{{algorithm}}","kid":"{{_keyId}}"}""")}.{Encode(payload)}";
        var signature =
            algorithm == "none" ? [] : _key.SignData(Encoding.UTF8.GetBytes(text), HashAlgorithmName.SHA256);
        return $"{text}.{Base64Url.EncodeToString(signature)}";
    }

    public ValueTask DisposeAsync()
    {
        _key.Dispose();
        return _app.DisposeAsync();
    }

    private static string Encode(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json));
}
