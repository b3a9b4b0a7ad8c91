using System.Net;
using Concord.Server.Hosting;
using Concord.Settings;
using Concord.Tests.Tls;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Hosting;

/// <summary>
/// Tests which addresses are open to others, and that the server reports them. No test listens where others could
/// connect. 192.0.2.1 belongs to nobody (RFC 5737).
/// </summary>
public sealed class ExposureTests
{
    private static readonly TlsOptions Demanding = new()
    {
        CertFile = "c",
        KeyFile = "k",
        TrustedCaFile = "ca",
    };

    [Fact]
    public void Nothing_is_open_on_loopback() =>
        Assert.Empty(
            Exposure.Find(
                new()
                {
                    HasPeerPort = true,
                    GossipListen = new(IPAddress.Loopback, 1),
                    ListenClientUrls = [new("http://localhost:1"), new("http://127.0.0.1:2"), new("http://[::1]:3")],
                },
                isAccessChecked: false
            )
        );

    [Fact]
    public void Each_open_address_is_named_with_what_can_be_done_and_the_remedy()
    {
        var options = new ServerOptions
        {
            ListenClientUrls = [new("http://0.0.0.0:2379")],
            ListenPeerUrls = [new("http://10.0.0.1:2380")],
            HasPeerPort = true,
            GossipListen = new(IPAddress.Any, 7946),
        };
        Assert.Equal(
            [
                "--listen-client-urls --cert-file",
                "--listen-peer-urls --peer-trusted-ca-file",
                "--gossip-listen --gossip-key-file",
                "--listen-client-urls concord auth enable",
            ],
            Exposure.Find(options, isAccessChecked: false).Select(static one => $"{one.Where} {Remedy(one.What)}")
        );
        Assert.Equal(3, Exposure.Find(options, isAccessChecked: true).Count());
        Assert.Empty(
            Exposure.Find(
                options with
                {
                    ListenClientUrls = [new("https://0.0.0.0:2379")],
                    ClientTls = Demanding,
                    PeerTls = Demanding,
                    GossipKeyFile = "k",
                },
                isAccessChecked: false
            )
        );

        // Nobody can verify this certificate, so it does not tell members from others.
        Assert.Single(
            Exposure.Find(
                new()
                {
                    ListenPeerUrls = [new("https://10.0.0.1:2380")],
                    HasPeerPort = true,
                    PeerTls = new() { AutoTls = true },
                },
                isAccessChecked: true
            )
        );

        static string Remedy(string text) =>
            new[] { "--cert-file", "--peer-trusted-ca-file", "--gossip-key-file", "concord auth enable" }.First(
                remedy => text.Contains(remedy, StringComparison.Ordinal)
            );
    }

    [Fact]
    public async Task A_server_that_demands_protection_does_not_open_an_address_without_it()
    {
        var options = new ServerOptions { ListenClientUrls = [new("http://192.0.2.1:0")], RequireProtection = true };
        var error = await Assert.ThrowsAsync<ExposureException>(() =>
            ConcordServer.StartAsync(options, NullLoggerFactory.Instance)
        );
        Assert.Contains("does not use TLS", error.Message, StringComparison.Ordinal);
        var members = new ServerOptions
        {
            ListenClientUrls = [new("http://127.0.0.1:0")],
            ListenPeerUrls = [new("http://192.0.2.1:1")],
            HasPeerPort = true,
            RequireProtection = true,
        };
        error = await Assert.ThrowsAsync<ExposureException>(() =>
            ConcordServer.StartAsync(members, NullLoggerFactory.Instance)
        );
        Assert.Contains("can pretend to be a member", error.Message, StringComparison.Ordinal);

        var encrypted = options with
        {
            ListenClientUrls = [new("https://192.0.2.1:0")],
            ClientTls = new() { AutoTls = true },
        };
        error = await Assert.ThrowsAsync<ExposureException>(() =>
            ConcordServer.StartAsync(encrypted, NullLoggerFactory.Instance)
        );
        Assert.Contains("anybody who connects can read and change everything", error.Message, StringComparison.Ordinal);

        await using var local = await ConcordServer.StartAsync(
            options with
            {
                ListenClientUrls = [new("http://127.0.0.1:0")],
            },
            NullLoggerFactory.Instance
        );
        Assert.Single(local.ClientUrls);
    }

    [Fact]
    public async Task Unprotected_addresses_are_logged_at_start()
    {
        using var log = new RecordedLog();
        using var logging = new LoggerFactory([log]);
        await using var server = await ConcordServer.StartAsync(
            new() { ListenClientUrls = [new("http://127.0.0.1:0")] },
            logging
        );
        await ExposureCheck.WarnAsync(
            server.Options with
            {
                ListenClientUrls = [new("http://0.0.0.0:1")],
            },
            server.Replica,
            new(logging.CreateLogger("test")),
            default
        );
        Assert.Equal(
            2,
            log.Warnings.Count(static line =>
                line.Contains("Not protected: --listen-client-urls", StringComparison.Ordinal)
            )
        );
    }
}
