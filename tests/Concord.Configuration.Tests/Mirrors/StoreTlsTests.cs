using Concord.Connectors;
using Concord.Engines;
using Concord.Mirrors;
using Concord.Raft.Stores;
using Concord.Replica.Stores;
using Concord.Settings;
using Concord.Tests.Cli;
using Concord.Tests.Redis;
using Concord.Tests.Tls;

namespace Concord.Tests.Mirrors;

public sealed class StoreTlsTests : IDisposable
{
    private readonly TestAuthority _authority = new();

    public void Dispose() => _authority.Dispose();

    [SystemTest]
    [Theory]
    [InlineData("redis")]
    [InlineData("etcd")]
    [InlineData("zookeeper")]
    public async Task Engine_mirror_and_import_show_a_client_certificate(string kind)
    {
        var port = ReservedPorts.Next();
        await using var real = await RealStore.StartWithTlsAsync(kind, port, _authority);
        using var intermediate = new TestAuthority("intermediate", _authority);
        var (url, files) = ($"{kind}s://127.0.0.1:{port}", DirectoryWith(intermediate.Issue("concord")));
        var mirrorFiles = DirectoryWith(null);

        // The store's alert races with the first request, and each order must give the cause.
        for (var i = 0; i < 10; i++)
        {
            await RefusedAsync(url, mirrorFiles, "asks for a client certificate");
        }

        var peers = new Uri($"http://127.0.0.1:{ReservedPorts.Next()}");
        await using var concord = await RedisPortServer.StartAsync(options =>
            options with
            {
                Engine = new(url),
                AcceptsVolatileEngine = true,
                EngineTls = files,
                MirrorTls = $"127.0.0.1:{port}={mirrorFiles}",
                HasPeerPort = true,
                ListenPeerUrls = [peers],
                InitialAdvertisePeerUrls = [peers],
            }
        );
        await concord.ReleaseAsync("orders/prod", "a=1");
        var cli = new CliStart { Endpoint = concord.Server.ClientUrls[0].ToString() };

        // The mirror does not get the certificate of the engine. Its own one needs no restart.
        await cli.RunAsync("mirror", "add", url, "--app", "orders", "--env", "prod");
        var refused = await MirrorTests.StateAsync(concord, static state => state.Error is not null);
        Assert.Contains("asks for a client certificate", refused.Remedy, StringComparison.Ordinal);
        Install(_authority.Issue("mirror"), mirrorFiles);
        await MirrorTests.AddAsync(concord, url);
        await MirrorTests.HoldsAsync(real.Url, "a=1");

        var run = await cli.RunAsync("config", "import", url, "orders/dev", "--dry-run", "--store-tls", files);
        Assert.True(run.Out.StartsWith("a = 1", StringComparison.Ordinal), run.Out + run.Error);

        using var other = new TestAuthority("other");
        File.Delete(Path.Combine(mirrorFiles, "ca.crt"));
        await RefusedAsync(url, mirrorFiles, "DIR/ca.crt, and pass --engine-tls");
        await RefusedAsync(url, DirectoryWith(other.Issue("concord")), "which 'CN=other' has issued");
        await RefusedAsync(url, DirectoryWith(_authority.Issue("concord", days: -1)), "has expired");
    }

    [SystemTest]
    [Fact]
    public async Task Only_an_announced_node_may_show_the_certificate_of_a_host_in_the_address()
    {
        var port = ReservedPorts.Next();
        var settings = RealStore.RedisTls(port, _authority.Issue("store", host: "redis.example"), _authority);
        await using var real = RealStore.Start("redis", ReservedPorts.Next(), settings);
        await real.ReadyAsync();
        var tls = new StoreTls("--mirror-tls", DirectoryWith(_authority.Issue("concord")));

        await ConnectAsync("rediss://redis.example");
        await Assert.ThrowsAsync<MirrorException>(() => ConnectAsync("rediss://other.example"));
        await RefusedAsync($"rediss://localhost:{port}", tls.Setting, "such as 'redis.example'");

        async Task ConnectAsync(string url)
        {
            var address = RedisAddress.Parse(url, out _)! with { Tls = tls };
            await using var client = await RedisLogin.OpenAsync(address, ("localhost", port), default);
        }
    }

    [Fact]
    public void Anonymous_callers_from_other_hosts_get_no_client_certificate()
    {
        var options = new ServerOptions
        {
            ListenClientUrls = [new("http://0.0.0.0:2379")],
            MirrorTargets = ["a", "b"],
            MirrorTls = $"a={DirectoryWith(_authority.Issue("concord"))},b={DirectoryWith(null)}",
        };

        Assert.Throws<MirrorException>(() => MirrorTargets.Require(options, "rediss://a", isAccessChecked: false));
        MirrorTargets.Require(options, "rediss://a", isAccessChecked: true);
        MirrorTargets.Require(options, "rediss://b", isAccessChecked: false);
    }

    [Theory]
    [InlineData("rest,a=one", "rediss://A", "one")]
    [InlineData("rest,a:1=one", "rediss://a:2", "rest")]
    [InlineData("a=one", "rediss://b", null)]
    [InlineData("*.svc=one", "etcds://a.svc,b.svc", "one")]
    [InlineData("[::1]:5=one,::1=two", "etcds://[::1]:5", "one")]
    [InlineData("[::1]:5=one,::1=two", "etcds://[::1]:6", "two")]
    [InlineData(@"C:\tls", "zookeepers://a", @"C:\tls")]
    public void The_hosts_choose_the_directory(string setting, string url, string? directory) =>
        Assert.Equal(directory, new StoreTls("", setting).DirectoryFor(MirrorStores.ServersOf(url)));

    [Fact]
    public void An_added_host_does_not_get_the_certificate_of_another_one() =>
        Assert.Throws<MirrorException>(() => new StoreTls("", "a=one").DirectoryFor([("a", 1), ("b", 1)]));

    [Theory]
    [InlineData("ca.crt", "hush")]
    [InlineData("tls.crt", null)]
    [InlineData("tls.key", null)]
    [InlineData("tls.key", "hush")]
    public void An_unusable_file_is_named_and_not_quoted(string name, string? content)
    {
        var tls = new StoreTls("", DirectoryWith(_authority.Issue("concord")));
        Assert.Null(tls.FindProblem());
        var file = Path.Combine(tls.Setting, name);
        File.Delete(file);
        if (content is not null)
        {
            File.WriteAllText(file, content);
        }

        Assert.StartsWith($"'{file}'", tls.FindProblem(), StringComparison.Ordinal);
        Assert.DoesNotContain("hush", tls.FindProblem(), StringComparison.Ordinal);
    }

    private static async Task RefusedAsync(string url, string files, string cause)
    {
        using var store = new EngineAddress(url) { TlsDirectories = files }.Open("c", static _ => { });
        var error = await Assert.ThrowsAsync<VoterStoreException>(() =>
            store.AskAsync(new StoreRequest.Read(), default)
        );
        Assert.True(error.Message.Contains(cause, StringComparison.Ordinal), error.ToString());
        Assert.False(error.IsAway, error.ToString());
    }

    private static void Install(IssuedCertificate certificate, string directory)
    {
        File.Copy(certificate.File, Path.Combine(directory, "tls.crt"));
        File.Copy(certificate.KeyFile, Path.Combine(directory, "tls.key"));
    }

    private string DirectoryWith(IssuedCertificate? certificate)
    {
        var directory = Directory.CreateDirectory(Path.Combine(_authority.Folder, Path.GetRandomFileName())).FullName;
        File.Copy(_authority.File, Path.Combine(directory, "ca.crt"));
        if (certificate is not null)
        {
            Install(certificate, directory);
        }

        return directory;
    }
}
