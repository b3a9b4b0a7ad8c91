using System.Net;
using Concord.Server.CommandLine;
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
                "--listen-client-urls access control is off",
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
            new[] { "--cert-file", "--peer-trusted-ca-file", "--gossip-key-file", "access control is off" }.First(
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

    [Theory]
    [InlineData("listen-client-urls", "http://192.0.2.1:1", "--allow-anonymous.")]
    [InlineData("listen-redis-urls", "redis://192.0.2.1:1", "--allow-anonymous.")]
    [InlineData("listen-consul-urls", "http://192.0.2.1:1", "--allow-anonymous.")]
    [InlineData("listen-dns-urls", "dns://192.0.2.1:1", "--allow-anonymous.")]
    [InlineData("listen-peer-urls", "http://192.0.2.1:1", "--allow-anonymous-peers")]
    [InlineData("gossip-listen", "192.0.2.1:1", "--allow-anonymous-peers")]
    public async Task No_port_opens_to_other_hosts_without_credentials(string flag, string address, string remedy)
    {
        var error = await Assert.ThrowsAsync<ExposureException>(() =>
            ConcordServer.StartAsync(Read((flag, address), ("dev", "true")).Options, NullLoggerFactory.Instance)
        );

        Assert.Contains($"--{flag}: ", error.Message, StringComparison.Ordinal);
        Assert.Contains(remedy, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Open_peers_can_be_allowed_without_anonymous_clients()
    {
        var (options, _) = Read(
            ("listen-client-urls", "http://192.0.2.1:1"),
            ("listen-peer-urls", "http://192.0.2.1:2"),
            ("listen-metrics-urls", "http://192.0.2.1:3"),
            ("allow-anonymous-peers", "true")
        );

        ExposureCheck.RequireProtectedAddresses(options);
        Assert.Equal(options.ListenClientUrls, Exposure.NeedingUsers(options));

        var open = options with { AllowsAnonymousPeers = false, AllowsAnonymous = true };
        ExposureCheck.RequireProtectedAddresses(open);
        Assert.Empty(Exposure.NeedingUsers(open));
    }

    [Theory]
    [InlineData("allow-anonymous")]
    [InlineData("allow-anonymous-peers")]
    public void A_demand_for_protection_has_no_exceptions(string flag) =>
        Assert.Equal(
            $"--require-protection: contradicts --{flag}; leave one out",
            Assert.Single(Read((flag, "true"), ("require-protection", "true")).Problems).ToString()
        );

    [Fact]
    public void An_address_without_tls_is_logged()
    {
        using var log = new RecordedLog();
        using var logging = new LoggerFactory([log]);

        ExposureCheck.WarnOfClearText(
            new() { ListenClientUrls = [new("http://0.0.0.0:1")] },
            new(logging.CreateLogger("test"))
        );

        Assert.Contains("does not use TLS", Assert.Single(log.Warnings), StringComparison.Ordinal);
    }

    private static (ServerOptions Options, IReadOnlyList<OptionProblem> Problems) Read(
        params (string Name, string Value)[] flags
    ) => ServerOptionsReader.Read(flags.ToDictionary(), static _ => null);
}
