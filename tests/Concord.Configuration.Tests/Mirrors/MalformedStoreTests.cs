using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Concord.Connectors;
using Concord.Engines;
using Concord.Regions;
using Concord.Replica.Stores;
using Concord.Tests.Tls;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Concord.Tests.Mirrors;

public sealed class MalformedStoreTests
{
    [Fact]
    public async Task A_malformed_certificate_is_not_trusted()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=malformed", key, HashAlgorithmName.SHA256);

        // The policies must be a sequence, and this is a null.
        request.CertificateExtensions.Add(new("2.5.29.32", [5, 0], critical: false));
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UtcNow.AddDays(1));
        var shown = SslStreamCertificateContext.Create(certificate, null, offline: true);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var port = ((IPEndPoint)listener.LocalEndpoint).Port;

        await using var mirror = MirrorStores.Open($"rediss://127.0.0.1:{port}", "orders");
        var connecting = mirror.ReadAsync(default);
        using var client = await listener.AcceptTcpClientAsync();
        await using var store = new SslStream(client.GetStream());
        var accepting = store.AuthenticateAsServerAsync(new() { ServerCertificateContext = shown }, default);

        var error = await Assert.ThrowsAsync<MirrorException>(() => connecting);
        Assert.Contains("The TLS certificate", error.Message, StringComparison.Ordinal);
        await Task.WhenAny(accepting);
    }

    [Theory]
    [InlineData("rediss")]
    [InlineData("etcds")]
    [InlineData("zookeepers")]
    [InlineData("https")]
    public async Task No_issuer_is_loaded_for_the_certificate_of_a_store_or_a_region(string scheme)
    {
        using var issuer = new TcpListener(IPAddress.Loopback, 0);
        issuer.Start();
        using var authority = new TestAuthority();
        var place = new X509AuthorityInformationAccessExtension(null, [$"http://{issuer.LocalEndpoint}/ca.cer"]);
        var issued = authority.Issue("store", extension: place);
        using var own = X509Certificate2.CreateFromPemFile(issued.File, issued.KeyFile);
        var shown = SslStreamCertificateContext.Create(own, null, offline: true);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();

        var reading = FailToReadAsync($"{scheme}://{listener.LocalEndpoint}");
        using var client = await listener.AcceptTcpClientAsync();
        listener.Stop();
        await using var store = new SslStream(client.GetStream());
        await Task.WhenAny(store.AuthenticateAsServerAsync(new() { ServerCertificateContext = shown }, default));
        await reading;

        Assert.False(issuer.Pending());
    }

    [Theory]
    [InlineData("etcd")]
    [InlineData("http")]
    public async Task A_redirect_of_a_store_or_a_region_is_not_followed(string scheme)
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        await using var store = await StartAsync(call =>
        {
            call.Response.StatusCode = (int)HttpStatusCode.TemporaryRedirect;
            call.Response.Headers.Location = $"http://{other.LocalEndpoint}/";
            return Task.CompletedTask;
        });

        await FailToReadAsync($"{scheme}://{new Uri(store.Urls.Single()).Authority}");

        Assert.False(other.Pending());
    }

    [Fact]
    public async Task An_etcd_that_is_the_engine_may_not_send_a_huge_answer()
    {
        var frame = new byte[5];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), 129 << 20);
        await using var etcd = await StartAsync(async call =>
        {
            call.Response.ContentType = "application/grpc";
            await call.Response.Body.WriteAsync(frame);
            call.Response.AppendTrailer("grpc-status", "0");
        });
        var address = EtcdAddress.Parse($"etcd://{new Uri(etcd.Urls.Single()).Authority}", out _)!;
        using var store = new EtcdStore(address, "c", static _ => { });

        var error = await Assert.ThrowsAsync<VoterStoreException>(() => store.HasAsync(new byte[1], 1, default));

        Assert.Contains("message size", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_Redis_that_is_the_engine_may_send_long_answers_only_with_data(bool isData)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var address = RedisAddress.Parse($"redis://{listener.LocalEndpoint}", out _)!;
        using var store = new RedisStore(address, "c", static _ => { });
        var text = new string('x', 300_000);

        Task asking = isData ? Task.Run(() => store.LoadPiece("s", 0)) : store.RisksAsync(default);
        using var redis = await listener.AcceptTcpClientAsync();
        var answers = Encoding.ASCII.GetBytes(
            $"-ERR no cluster\r\n*2\r\n+policy\r\n+noeviction\r\n${text.Length}\r\n{text}\r\n"
        );
        await Task.WhenAny(redis.GetStream().WriteAsync(answers).AsTask());

        var error = await Record.ExceptionAsync(() => asking);
        Assert.Equal(isData ? null : $"An answer of {address} is too large.", error?.Message);
    }

    [Fact]
    public void A_long_marker_names_no_release() =>
        Assert.Equal("", MirroredSettings.Of($"1 {new string('s', 5000)}", new Dictionary<string, string>()).Source);

    [Fact]
    public void An_error_quotes_only_the_beginning_of_a_long_text() =>
        Assert.InRange(new MirrorException(new string('e', 100_000), "").Message.Length, 1, 3000);

    private static async Task<WebApplication> StartAsync(RequestDelegate answer)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(static web =>
                web.Listen(IPAddress.Loopback, 0, static port => port.Protocols = HttpProtocols.Http2)
            );
        var store = builder.Build();
        store.Run(answer);
        await store.StartAsync();
        return store;
    }

    private static async Task FailToReadAsync(string url)
    {
        if (url.StartsWith("http", StringComparison.Ordinal))
        {
            using var region = new RemoteRegion(new("other", [url]));
            await Assert.ThrowsAsync<RegionException>(() => region.ListAsync("a/", 0, default));
            return;
        }

        await using var mirror = MirrorStores.Open(url, "orders");
        await Assert.ThrowsAsync<MirrorException>(() => mirror.ReadAsync(default));
    }
}
