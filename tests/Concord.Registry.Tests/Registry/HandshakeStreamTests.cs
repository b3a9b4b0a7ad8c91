using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Security.Cryptography.X509Certificates;
using Concord.Checks;
using Concord.Tests.Tls;

namespace Concord.Tests.Registry;

public sealed class HandshakeStreamTests
{
    [Fact]
    public async Task A_target_that_does_not_read_keeps_no_place()
    {
        var patience = TlsServer.Patience;
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Server.ReceiveBufferSize = 4096;
        listener.Start();
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { SendBufferSize = 4096 };
        await socket.ConnectAsync(listener.LocalEndpoint, patience);
        using var target = await listener.AcceptSocketAsync(patience);
        var turns = TestAdmission.Scheduler(1);
        await using var stream = new HandshakeStream(socket, () => Task.CompletedTask, turns, "target");
        await target.SendAsync(new byte[1], patience);
        await stream.ReadExactlyAsync(new byte[1], patience);
        var other = turns.OccupyAsync("other", patience);
        Assert.False(other.IsCompleted);

        var writing = stream.WriteAsync(new byte[1 << 20], patience).AsTask();

        await other;
        target.Close();
        await Assert.ThrowsAsync<IOException>(() => writing);
    }

    [Fact]
    public async Task A_check_stops_reading_frames_that_are_no_answer()
    {
        byte[] settings = [0, 0, 0, 4, 0, 0, 0, 0, 0];
        byte[] priority = [0, 0, 5, 2, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0];

        var result = await CheckAsync(CheckKind.Grpc, settings, priority);

        Assert.Equal(ProbeResult.Critical("the target sent more than 256 KiB"), result);
    }

    [Fact]
    public async Task A_body_beyond_the_limit_does_not_change_the_result()
    {
        var result = await CheckAsync(
            CheckKind.Http,
            [.. "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"u8],
            [.. "1;padding\r\na\r\n"u8]
        );

        Assert.Equal(ProbeResult.Passing, result);
    }

    [Fact]
    [SupportedOSPlatform("linux")]
    public async Task A_check_refuses_a_second_handshake()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The target needs OpenSSL.");
        var patience = TlsServer.Patience;
        using var authority = new TestAuthority();
        var issued = authority.Issue("target");
        using var own = X509Certificate2.CreateFromPemFile(issued.File, issued.KeyFile);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var probes = new HealthProbes(TestAdmission.Create(), new([IPNetwork.Parse("127.0.0.0/8")], []))
        {
            Trusts = (_, shown, _, _) => own.Equals(shown),
        };
        var check = new CheckSpec(CheckKind.Http, $"https://{listener.LocalEndpoint}", "", 1000, 60_000, 1, 1);
        var checking = probes.RunAsync(check, patience);
        await using var target = await Tls12Target.AcceptAsync(listener, own, patience);

        await Assert.ThrowsAnyAsync<IOException>(() => target.NegotiateClientCertificateAsync(patience));

        Assert.Contains("renegotiation", (await checking).Reason, StringComparison.Ordinal);
    }

    private static async Task<ProbeResult> CheckAsync(CheckKind kind, byte[] first, byte[] repeated)
    {
        var patience = TlsServer.Patience;
        byte[] answer = [.. first, .. Enumerable.Repeat(repeated, 50_000).SelectMany(static one => one)];
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var probes = new HealthProbes(TestAdmission.Create(), new([IPNetwork.Parse("127.0.0.0/8")], []));
        var checking = probes.RunAsync(new(kind, $"http://{listener.LocalEndpoint}", "", 1000, 60_000, 1, 1), patience);
        using var target = await listener.AcceptSocketAsync(patience);

        // The library would repeat a request that it has not sent yet. Both protocols send the path as plain text.
        var path = kind == CheckKind.Grpc ? "/Check"u8.ToArray() : "GET /"u8.ToArray();
        var request = new byte[4096];
        for (var filled = 0; request.AsSpan().IndexOf(path) < 0; )
        {
            var count = await target.ReceiveAsync(request.AsMemory(filled), patience);
            Assert.NotEqual(0, count);
            filled += count;
        }

        Task sending = target.SendAsync(answer, patience).AsTask();
        var result = await checking;
        target.Close();
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return result;
    }
}
