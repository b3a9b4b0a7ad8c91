using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Concord.Admission;
using Concord.Http.Calls;
using Concord.Http.Tls;
using Concord.Settings;
using Concord.Tests.Replica;
using Concord.Transport.Streams;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Tls;

/// <summary>A client decides how much memory the TLS library takes for its handshake.</summary>
public sealed class HandshakeLimitTests
{
    [Fact]
    public async Task A_long_handshake_is_refused()
    {
        await using var server = await TlsServer.StartAsync(new() { AutoTls = true });

        await using var usual = await server.ShakeHandsAsync(Protocols(30));
        await Assert.ThrowsAsync<IOException>(() => server.ShakeHandsAsync(Protocols(100)));

        static SslApplicationProtocol[] Protocols(int count) =>
            [
                .. Enumerable.Repeat(new SslApplicationProtocol(new string('a', 250)), count),
                SslApplicationProtocol.Http11,
            ];
    }

    [Fact]
    public async Task A_handshake_counts_until_it_succeeds_or_fails()
    {
        await using var server = await TlsServer.StartAsync(new() { AutoTls = true });
        var handshakes = server.Server.Services.GetRequiredService<Handshakes>().InProgress;
        await using var finished = await server.ShakeHandsAsync();
        await ReplicaGroup.UntilAsync(() => handshakes.InUse == 0);

        // One record with the beginning of a first message of 128,000 bytes.
        byte[] begun = [0x16, 3, 1, 0, 64, 1, 1, 0xf4, 0, 3, 3, .. new byte[58]];
        using (var socket = new Socket(SocketType.Stream, ProtocolType.Tcp))
        {
            await socket.ConnectAsync(IPAddress.Loopback, server.Url.Port, TlsServer.Patience);
            await socket.SendAsync(begun, TlsServer.Patience);
            await ReplicaGroup.UntilAsync(() => handshakes.InUse == 1);
        }

        await ReplicaGroup.UntilAsync(() => handshakes.InUse == 0);
    }

    [Fact]
    public async Task A_handshake_with_a_client_certificate_waits_for_its_turn()
    {
        using var authority = new TestAuthority();
        await using var server = await TlsServer.StartAsync(Demanding(authority));
        var handshakes = server.Server.Services.GetRequiredService<Handshakes>();
        using var silent = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await silent.ConnectAsync(IPAddress.Loopback, server.Url.Port, TlsServer.Patience);
        byte[] begun = [0x16, 3, 1, 0, 64, 1, 1, 0xf4, 0, 3, 3, .. new byte[58]];
        await silent.SendAsync(begun, TlsServer.Patience);
        await ReplicaGroup.UntilAsync(() => handshakes.InProgress.InUse == 1);
        using var client = server.Client(authority, authority.Issue("usual"));

        await handshakes.Scheduler.AssertQueuesAsync(() => client.GetStringAsync("/version", TlsServer.Patience));
    }

    [Fact]
    public async Task Large_certificates_count_until_their_connection_ends()
    {
        using var authority = new TestAuthority();
        await using var server = await TlsServer.StartAsync(Demanding(authority));
        var calls = server.Server.Services.GetRequiredService<MemoryBudget>();
        using var usual = server.Client(authority, authority.Issue("usual"));
        await usual.GetStringAsync("/version", TlsServer.Patience);
        await ReplicaGroup.UntilAsync(() => calls.Used == 0);

        using (var large = server.Client(authority, IssueLarge(authority)))
        {
            await large.GetStringAsync("/version", TlsServer.Patience);
            Assert.InRange(calls.Used, 512 << 10, 2 << 20);
        }

        await ReplicaGroup.UntilAsync(() => calls.Used == 0);
    }

    [Fact]
    public async Task A_handshake_with_large_certificates_waits_for_more_room()
    {
        using var authority = new TestAuthority();
        await using var server = await TlsServer.StartAsync(Demanding(authority));
        var room = server.Server.Services.GetRequiredService<Handshakes>().OfLong;
        var held = Enumerable.Range(0, room.Class.Concurrency).Select(_ => room.TryAcquire("127.0.0.1")).ToList();

        using var large = server.Client(authority, IssueLarge(authority));
        var waiting = large.GetStringAsync("/version", TlsServer.Patience);
        using var usual = server.Client(authority, authority.Issue("usual"));
        await usual.GetStringAsync("/version", TlsServer.Patience);
        Assert.False(waiting.IsCompleted);

        held.ForEach(static permit => permit?.Dispose());
        await waiting;
        Assert.Equal(0, room.InUse);
    }

    [Fact]
    public void The_certificates_of_a_refused_client_do_not_wait_for_the_garbage_collector()
    {
        using var authority = new TestAuthority();
        using var stranger = new TestAuthority("stranger");
        var port = new TlsPort(Demanding(authority), TlsFlagNames.Clients, new(), NullLogger.Instance);
        var options = port.ForAccept("client");
        using var shown = X509CertificateLoader.LoadCertificateFromFile(stranger.Issue("client").File);
        using var extra = X509CertificateLoader.LoadCertificateFromFile(stranger.File);
        using var chain = new X509Chain { ChainPolicy = options.CertificateChainPolicy! };
        chain.ChainPolicy.ExtraStore.Add(extra);
        chain.Build(shown);

        Assert.False(
            options.RemoteCertificateValidationCallback!(
                this,
                shown,
                chain,
                SslPolicyErrors.RemoteCertificateChainErrors
            )
        );

        Assert.Equal([0, 0], chain.ChainElements.Select(element => element.Certificate.Handle));
        Assert.Equal(0, extra.Handle);
    }

    [Fact]
    public async Task A_client_that_begins_a_second_handshake_loses_its_connection()
    {
        await using var server = await TlsServer.StartAsync(new() { AutoTls = true }, options =>
            options with
            {
                TlsMaxVersion = 2,
            }
        );
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, server.Url.Port, TlsServer.Patience);
        await using var stream = new SslStream(new NetworkStream(socket));
        await stream.AuthenticateAsClientAsync(
            new() { RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null },
            TlsServer.Patience
        );
        using var reader = new StreamReader(stream);
        for (var i = 0; i < 2; i++)
        {
            await stream.WriteAsync("GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n"u8.ToArray(), TlsServer.Patience);
            while (!(await reader.ReadLineAsync(TlsServer.Patience))!.EndsWith("200 OK", StringComparison.Ordinal))
            {
                // These are the other lines of the answer before.
            }
        }

        // Only the header of a record, so the TLS library itself has no reason to end the connection.
        await socket.SendAsync(new byte[] { 22, 3, 3, 0, 64 }, TlsServer.Patience);

        var error = await Record.ExceptionAsync(() => reader.ReadToEndAsync(TlsServer.Patience));
        Assert.True(error is null or IOException, error?.ToString());
    }

    [Fact]
    public void A_whole_record_without_text_after_the_handshake_is_noticed()
    {
        var records = new Tls12Records();
        byte[] handshake = [22, 3, 3, 1, 0, .. new byte[256], 20, 3, 3, 0, 1, 1, 22, 3, 3, 0, 2, 22, 22];
        foreach (var one in (byte[])[.. handshake, 23, 3, 3, 0, 2, 22])
        {
            records.Follow(new([one]));
        }

        Assert.False(records.IsStuck);
        records.Follow(new([22]));
        Assert.True(records.IsStuck);
        Assert.False(records.HasSecondHandshake);
    }

    [Fact]
    public async Task A_handshake_without_room_waits_and_does_not_hold_up_another_address()
    {
        var time = new FakeTimeProvider();
        var admission = TestAdmission.With(WorkClass.TlsHandshake, 2);
        var handshakes = new Handshakes(admission, time, NullLogger<Handshakes>.Instance);
        var (answered, begun) = (new TaskCompletionSource(), 0);

        Task[] connections = [ShakeAsync("10.0.0.1"), ShakeAsync("10.0.0.1")];
        Assert.Equal(1, begun);
        var other = ShakeAsync("10.0.0.2");
        Assert.Equal(2, begun);

        answered.SetResult();
        await Task.WhenAll(connections[0], other);
        await connections[1];
        Assert.Equal(0, handshakes.InProgress.InUse);

        async Task ShakeAsync(string address)
        {
            await using var connection = new DefaultConnectionContext
            {
                RemoteEndPoint = new IPEndPoint(IPAddress.Parse(address), 1),
                Transport = new Silent(PipeReader.Create(Stream.Null), PipeWriter.Create(Stream.Null)),
            };
            await handshakes.LimitAsync(
                async one =>
                {
                    await handshakes.BeginAsync(one, TlsServer.Patience);
                    begun++;
                    await answered.Task;
                },
                connection,
                demandsCertificate: false
            );
        }
    }

    [Fact]
    public async Task The_library_gets_only_a_few_records_at_once()
    {
        byte[] record = [23, 3, 3, 0, 1, 0];
        var sent = Enumerable.Repeat(record, 500).SelectMany(static one => one).ToArray();
        var handshakes = new Handshakes(TestAdmission.Create(), TimeProvider.System, NullLogger<Handshakes>.Instance);
        await using var connection = new DefaultConnectionContext
        {
            Transport = new Silent(PipeReader.Create(new MemoryStream(sent)), PipeWriter.Create(Stream.Null)),
        };
        var shown = 0L;

        await handshakes.LimitAsync(
            async one => shown = (await one.Transport.Input.ReadAsync(TlsServer.Patience)).Buffer.Length,
            connection,
            demandsCertificate: false
        );

        Assert.Equal(RecordsInTurns.RecordsPerTurn * record.Length, shown);
    }

    private static TlsOptions Demanding(TestAuthority authority)
    {
        var own = authority.Issue("server");
        return new()
        {
            CertFile = own.File,
            KeyFile = own.KeyFile,
            TrustedCaFile = authority.File,
        };
    }

    private static IssuedCertificate IssueLarge(TestAuthority authority) =>
        authority.Issue(string.Join(',', Enumerable.Repeat("O=a", 1500)));

    private sealed record Silent(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
