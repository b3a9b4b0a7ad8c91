using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Concord.Admission;

namespace Concord.Tests.Tls;

public sealed class HandshakeListsTests
{
    /// <summary>SSL_KEY_UPDATE_REQUESTED.</summary>
    private const int KeysRequested = 1;

    private delegate nint OpenSslFunction(nint first, int second);

    [Fact]
    public Task The_authorities_of_the_other_side_are_dropped_after_a_certificate_was_chosen() =>
        ConnectAsync(static (_, client) => Assert.Equal(0, HandshakeLists.AuthorityCount(client)));

    [Fact]
    public Task Neither_side_accepts_compressed_certificates() =>
        ConnectAsync(
            static (server, client) =>
            {
                Assert.True(CostlyCertificates.RefusesCompression(server));
                Assert.True(CostlyCertificates.RefusesCompression(client));
            }
        );

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task The_answers_to_requests_for_new_keys_do_not_pile_up(bool clientAsks) =>
        UseAsync((server, client) => clientAsks ? CheckUnsentAsync(client, server) : CheckUnsentAsync(server, client));

    [Fact]
    public Task A_side_that_writes_now_and_then_may_be_asked_for_any_number_of_keys() =>
        UseAsync(
            static async (server, client) =>
            {
                for (var i = 0; i < 10; i++)
                {
                    await AskForKeysAsync(client, server, 100);
                    await SendAsync(server, client);
                }
            }
        );

    private static async Task CheckUnsentAsync(SslStream asking, SslStream asked)
    {
        // Some versions of OpenSSL answer only with the next write, so the connection need not end.
        var error = await Record.ExceptionAsync(() => AskForKeysAsync(asking, asked, 1_000));

        Assert.True(error is null or IOException, error?.ToString());
        var unsent = (long)Call("BIO_ctrl_pending", Call("SSL_get_wbio", Native(asked)));
        Assert.InRange(unsent, 0, 2 * UnsentAnswers.ShortBytesMax);
    }

    private static async Task AskForKeysAsync(SslStream asking, SslStream asked, int times)
    {
        for (var i = 0; i < times; i++)
        {
            Call("SSL_key_update", Native(asking), KeysRequested);
            await SendAsync(asking, asked);
        }
    }

    private static nint Call(string name, nint first, int second = 0) =>
        Marshal.GetDelegateForFunctionPointer<OpenSslFunction>(
            NativeLibrary.GetExport(NativeLibrary.Load("libssl.so.3"), name)
        )(first, second);

    private static async Task SendAsync(SslStream from, SslStream to)
    {
        var text = new byte[1];
        await from.WriteAsync(text, TestContext.Current.CancellationToken);
        await to.ReadExactlyAsync(text, TestContext.Current.CancellationToken);
    }

    /// <param name="check">Gets OpenSSL's connections of the server and the client after their handshake.</param>
    private static Task ConnectAsync(Action<nint, nint> check) =>
        UseAsync(
            (server, client) =>
            {
                check(Native(server), Native(client));
                return Task.CompletedTask;
            }
        );

    private static async Task UseAsync(Func<SslStream, SslStream, Task> use)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Other systems do not use OpenSSL.");
        var cancellation = TestContext.Current.CancellationToken;
        CostlyCertificates.Refuse();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var own = new CertificateRequest("CN=one", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UnixEpoch,
            DateTimeOffset.UnixEpoch.AddYears(1)
        );
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var outgoing = new TcpClient();
        await outgoing.ConnectAsync((IPEndPoint)listener.LocalEndpoint, cancellation);
        using var incoming = await listener.AcceptTcpClientAsync(cancellation);
        await using var server = new SslStream(incoming.GetStream(), false, (_, shown, _, _) => own.Equals(shown));
        await using var client = new SslStream(outgoing.GetStream(), false, (_, shown, _, _) => own.Equals(shown));
        var trust = SslCertificateTrust.CreateForX509Collection(new(own), sendTrustInHandshake: true);

        await Task.WhenAll(
            server.AuthenticateAsServerAsync(
                new SslServerAuthenticationOptions
                {
                    ClientCertificateRequired = true,
                    ServerCertificateContext = SslStreamCertificateContext.Create(own, null, offline: true, trust),
                },
                cancellation
            ),
            client.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions
                {
                    TargetHost = "one",
                    AllowTlsResume = false,
                    LocalCertificateSelectionCallback = (_, _, _, _, issuers) => issuers is ["CN=one"] ? own : null!,
                },
                cancellation
            )
        );

        Assert.True(server.IsMutuallyAuthenticated);
        await use(server, client);
    }

    private static nint Native(SslStream stream)
    {
        var handle = typeof(SslStream).GetField("_securityContext", BindingFlags.Instance | BindingFlags.NonPublic)!;
        return ((SafeHandle)handle.GetValue(stream)!).DangerousGetHandle();
    }
}
