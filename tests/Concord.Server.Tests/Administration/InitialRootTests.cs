using Concord.AccessControl;
using Concord.Server.Administration;
using Concord.Server.Hosting;
using Concord.Settings;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Engines;
using Concord.Tests.Mirrors;

namespace Concord.Tests.Administration;

/// <summary>Each kind of new cluster has its root when its first port opens, and no other cluster gets one.</summary>
public sealed class InitialRootTests : EngineServers, IDisposable
{
    private readonly TemporaryDirectory _folder = new();

    private ServerOptions Alone => Options(null, 1) with { DataDir = Path.Combine(_folder.Path, "s1"), BcryptCost = 4 };

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_single_server_needs_the_file_only_once()
    {
        var options = WithPassword(Alone);
        await using (var first = await StartAsync(options))
        {
            AssertRoot(first, "secret");
        }

        File.Delete(options.InitialRootPasswordFile);
        await using var again = await StartAsync(options);
        AssertRoot(again, "secret");
    }

    [Fact]
    public async Task A_missing_file_is_reported_and_can_be_supplied()
    {
        var options = Alone with { InitialRootPasswordFile = Path.Combine(_folder.Path, "root") };
        var error = await Assert.ThrowsAsync<FoundingException>(() => StartAsync(options));
        Assert.StartsWith("--initial-root-password-file", error.Message, StringComparison.Ordinal);

        await using var server = await StartAsync(WithPassword(options));
        AssertRoot(server, "secret");
    }

    [Fact]
    public async Task Founders_agree_on_one_root()
    {
        var all = Enumerable.Range(1, 3).Select(peer => WithPassword(Options(null, peer))).ToArray();
        InitialMember[] members = [.. all.Select(static one => new InitialMember(one.Name, one.ListenPeerUrls))];

        await AssertAllHaveRootAsync(all.Select(one => one with { HasPeerPort = true, InitialCluster = members }));
    }

    [Fact]
    [SystemTest]
    public async Task Servers_that_start_together_on_an_engine_agree_on_one_root()
    {
        await using var redis = await RealStore.StartAsync("redis");

        await AssertAllHaveRootAsync([WithPassword(Options(redis.Url, 1)), WithPassword(Options(redis.Url, 2))]);
    }

    [Fact]
    public async Task A_generated_password_is_in_a_file_for_its_owner_only()
    {
        await using var server = await StartAsync(Alone with { GeneratesRootPassword = true });

        var file = Path.Combine(server.DataDirectory, "root-password");
        AssertRoot(server, File.ReadAllLines(file).Single());
        Assert.True(
            OperatingSystem.IsWindows()
                || File.GetUnixFileMode(file) == (UnixFileMode.UserRead | UnixFileMode.UserWrite)
        );
    }

    [Fact]
    public async Task The_wish_for_an_open_server_has_priority_over_a_generated_password()
    {
        await using var server = await StartAsync(Alone with { GeneratesRootPassword = true, AllowsAnonymous = true });

        Assert.False(server.Replica.View.Auth.IsEnabled);
    }

    [Fact]
    public Task A_server_that_has_served_keeps_its_clients() => AssertStaysOpenAsync(Alone);

    [Fact]
    [SystemTest]
    public async Task An_engine_keeps_its_clients_although_its_only_server_has_lost_its_disk()
    {
        await using var redis = await RealStore.StartAsync("redis");

        await AssertStaysOpenAsync(Options(redis.Url, 1));
    }

    private static Task<ConcordServer> StartAsync(ServerOptions options) =>
        Task.Run(() => ConcordServer.StartAsync(options, cancellation: TestContext.Current.CancellationToken));

    private static void AssertRoot(ConcordServer server, string password)
    {
        var auth = server.Replica.View.Auth;
        Assert.True(auth.IsEnabled);
        Assert.True(PasswordHashes.Verify(password, auth.User("root")!.PasswordHash));
    }

    private static async Task AssertAllHaveRootAsync(IEnumerable<ServerOptions> members)
    {
        var servers = await Task.WhenAll(members.Select(StartAsync));
        try
        {
            Assert.All(servers, static server => AssertRoot(server, "secret"));
            Assert.Single(servers.DistinctBy(static server => server.Replica.View.Auth.User("root")!.PasswordHash));
        }
        finally
        {
            await Task.WhenAll(servers.Select(static server => server.DisposeAsync().AsTask()));
        }
    }

    private async Task AssertStaysOpenAsync(ServerOptions options)
    {
        await using (var open = await StartAsync(options))
        {
            await Wait.UntilAsync(
                () =>
                    open.Replica.Members.Any(static member => member.ClientUrls.Count > 0)
                    && (!options.HasEngine || Text(open.Replica.View, Connectors.EngineRecords.StateKey) is not null),
                "the server has announced itself"
            );
        }

        await using var again = await StartAsync(WithPassword(options));
        Assert.False(again.Replica.View.Auth.IsEnabled);
    }

    private ServerOptions WithPassword(ServerOptions options) =>
        options with
        {
            InitialRootPasswordFile = _folder.Write("root", "secret\n"),
            BcryptCost = 4,
        };
}
