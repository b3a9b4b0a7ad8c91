using System.Net;
using System.Net.Sockets;
using System.Text;
using Concord.AccessControl;
using Concord.Client;
using Concord.Client.Configs;
using Concord.Protocol.Etcd;
using Concord.Tests.Client;
using Grpc.Core;
using static Concord.Tests.Etcd.EtcdServer;

namespace Concord.Tests.MachineAccess;

public sealed class AccessTokenTests : IdentityTestBase
{
    [Fact]
    public async Task A_token_works_in_every_api_until_it_is_revoked()
    {
        var token = await CreateAsync("c_i", ["r"]);
        await using var client = Connect(ConcordCredentials.FromToken(token));
        var kv = Server.Kv(Server.With(token));

        // Repeated calls take the fast path.
        for (var i = 0; i < 20; i++)
        {
            await kv.PutAsync(new() { Key = Bytes("a") });
        }

        Assert.Equal("token:c_i", (await client.Identities.WhoAmIAsync(new())).User);
        await RefusedAsync(StatusCode.PermissionDenied, client.Kv.PutAsync("b", "1"));
        Assert.Equal("OK OK +OK", await TryOtherApisAsync(token));
        Assert.DoesNotContain(token[^64..], Store.View.Auth.User("token:c_i")!.PasswordHash, StringComparison.Ordinal);

        await Root.Identities.RevokeTokenAsync(new() { Name = "c_i" });
        await CreateAsync("c_i", ["r"]);

        await Assert.ThrowsAsync<RpcException>(() => kv.PutAsync(new() { Key = Bytes("a") }).ResponseAsync);
        await RefusedAsync(StatusCode.InvalidArgument, client.Identities.WhoAmIAsync(new()).ResponseAsync);
        Assert.Equal("Unauthorized Unauthorized -WRONGPASS", await TryOtherApisAsync(token));
    }

    [Theory]
    [InlineData("token.revoke")]
    [InlineData("token.expire")]
    public async Task The_end_of_a_token_ends_its_streams_and_is_recorded(string end)
    {
        var token = await CreateAsync("ci", ["r"], TimeSpan.FromDays(1));
        var (tokens, keeper) = FreshMember();
        using var watch = new Watch.WatchClient(Server.With(token)).Watch();
        await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Bytes("a") } });
        Assert.True(await watch.ResponseStream.MoveNext() && !watch.ResponseStream.Current.Canceled);
        Assert.Equal("token:ci", await UserOfAsync(tokens, token));

        if (end == "token.revoke")
        {
            await new Lease.LeaseClient(Server.With(token)).LeaseGrantAsync(new() { TTL = 3600 });
            await Root.Identities.RevokeTokenAsync(new() { Name = "ci" });
            Assert.False(Store.View.HasLeases);
        }
        else
        {
            Time.Advance(TimeSpan.FromDays(2));
        }

        Assert.Equal("InvalidToken", await UserOfAsync(tokens, token));
        await keeper.SweepAsync(Cancellation);
        await keeper.SweepAsync(Cancellation);
        Assert.True(await watch.ResponseStream.MoveNext() && watch.ResponseStream.Current.Canceled);
        Assert.Equal(
            ["token.create", end],
            Store
                .View.Audit.Entries()
                .Where(static one => one.Event.Target == "ci")
                .Select(static one => one.Event.Action)
        );
    }

    [Fact]
    public async Task Other_members_learn_the_last_use_and_an_open_call_counts()
    {
        var token = await CreateAsync("ci", ["r"]);
        var (tokens, keeper) = FreshMember();
        Assert.Equal(0, (await Root.Identities.ListTokensAsync(new())).Tokens[0].LastUsedUnixMs);

        using var call = tokens.BeginCall((await tokens.IdentifyAsync(token, "test", Cancellation)).Caller!);
        Time.Advance(TimeSpan.FromDays(30));
        await keeper.SweepAsync(Cancellation);
        var written = Time.GetUtcNow().ToUnixTimeMilliseconds();
        Time.Advance(TimeSpan.FromMinutes(9));
        await keeper.SweepAsync(Cancellation);

        Assert.Equal(written, (await Root.Identities.ListTokensAsync(new())).Tokens[0].LastUsedUnixMs);
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public async Task A_fleet_signs_in_without_a_write_or_a_hash_for_each_instance(bool hasToken, int hashes)
    {
        var token = await CreateAsync("fleet", ["r"]);
        var callers = Service<Api.CallerAuthenticator>();
        var (computed, entries) = (Service<PasswordVerifier>().Computed, Store.Status.AppliedIndex);

        var results = await Task.WhenAll(
            Enumerable
                .Range(0, 10_000)
                .Select(i =>
                    callers
                        .ByPasswordAsync("alice", hasToken ? token : "alice", $"host {i % 100}", Cancellation)
                        .AsTask()
                )
        );

        Assert.Equal(10_000, results.Count(static result => result.Caller is not null));
        Assert.Equal(hashes, Service<PasswordVerifier>().Computed - computed);
        Assert.InRange((long)(Store.Status.AppliedIndex - entries), 0, 12);
    }

    [Fact]
    public async Task A_service_continues_with_the_new_token_in_its_file()
    {
        var file = Path.Combine(Server.Server.DataDirectory, "token");
        await File.WriteAllTextAsync(file, await CreateAsync("old", ["r"]) + "\n");
        await using var client = Connect(ConcordCredentials.FromTokenFile(file));
        await Root.Identities.GrantRightAsync(
            new()
            {
                Role = "r",
                Right = "read",
                Target = "*/prod",
            }
        );
        await Server.GrantAsync(Permission.Types.Type.Readwrite, "/concord/registry/", "/concord/registry0");
        await PublishAsync("k=1");
        await using var subscription = client.Subscribe(new("shop", "prod"));
        await subscription.WaitForServerAsync(Cancellation);
        await using var registration = await client.Registry.RegisterAsync(
            new()
            {
                Service = "shop",
                Id = "a",
                Endpoints = [new("http", "127.0.0.1", 80)],
            },
            new() { DrainTime = TimeSpan.Zero },
            Cancellation
        );

        await File.WriteAllTextAsync(file, await CreateAsync("new", ["r"]));
        await Root.Identities.RevokeTokenAsync(new() { Name = "old" });

        await PublishAsync("k=2");
        await Wait.UntilAsync(() => subscription.Current!.Settings["k"] == "2", "the release arrives");
        await Wait.UntilAsync(() => registration.IsConnected, "the registration continues");
        await registration.StopAsync();
        Assert.True(registration.IsDeregistered);
        Assert.Equal("token:new", (await client.Identities.WhoAmIAsync(new())).User);

        async Task PublishAsync(string text)
        {
            Assert.True(ConfigurationPath.TryParse("shop/prod", out var path, out _));
            await Root.Configs.PutDraftAsync(path, new ConfigurationDocument(DocumentFormat.Properties, text), "a");
            await Root.Configs.PublishAsync([new ReleaseTarget("shop", "prod")], new() { Author = "a", Message = "m" });
        }
    }

    [Fact]
    public async Task A_refused_token_leaves_nothing_behind()
    {
        await CreateAsync("ci", ["r"]);
        var before = Store.View.Auth.Changes;

        await RefusedAsync(StatusCode.FailedPrecondition, CreateAsync("ci", ["root"]));
        await RefusedAsync(StatusCode.NotFound, CreateAsync("b", ["r", "missing"]));
        await RefusedAsync(StatusCode.InvalidArgument, CreateAsync("a/b", ["r"]));
        await RefusedAsync(StatusCode.InvalidArgument, CreateAsync("b", ["r"], TimeSpan.MaxValue));

        Assert.Equal(before, Store.View.Auth.Changes);
    }

    /// <summary>As a bearer token for REST, as a password for etcd's JSON API, and on the Redis port.</summary>
    private async Task<string> TryOtherApisAsync(string token)
    {
        using var http = new HttpClient { BaseAddress = new(Server.Url) };
        http.DefaultRequestHeaders.Authorization = new("Bearer", token);
        using var rest = await http.GetAsync("v1/services");
        http.DefaultRequestHeaders.Authorization = new(
            "Basic",
            Convert.ToBase64String(Encoding.UTF8.GetBytes($"root:{token}"))
        );
        using var body = new StringContent("""{"key":"YQ=="}""");
        using var etcd = await http.PostAsync("v3/kv/range", body);

        using var redis = new TcpClient();
        await redis.ConnectAsync(IPAddress.Loopback, Server.Server.RedisUrls[0].Port);
        await redis.GetStream().WriteAsync(Encoding.UTF8.GetBytes($"AUTH {token}\r\n"));
        using var reader = new StreamReader(redis.GetStream());
        return $"{rest.StatusCode} {etcd.StatusCode} {(await reader.ReadLineAsync())!.Split(' ')[0]}";
    }

    private async Task<string> CreateAsync(string name, string[] roles, TimeSpan lifetime = default)
    {
        var request = new Protocol.V1.CreateTokenRequest
        {
            Name = name,
            Roles = { roles },
            LifetimeSeconds = (long)lifetime.TotalSeconds,
        };
        return (await Root.Identities.CreateTokenAsync(request)).Token;
    }
}
