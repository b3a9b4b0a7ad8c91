using System.Security.Cryptography;
using Concord.Api.Etcd;
using Concord.Protocol.Etcd;
using Concord.Tests.Client;
using Concord.Tests.Hosting;
using Concord.Tests.Tls;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.DependencyInjection;
using static Concord.Tests.Etcd.EtcdServer;
using static Concord.Tests.Hosting.StrictHttp2Client;

namespace Concord.Tests.Auth;

/// <summary>Calls that bypass the web server have the rights of their user at that moment, and no others.</summary>
public sealed class BypassAccessTests : IDisposable
{
    private const string Denied = "etcdserver: permission denied";
    private const string InvalidToken = "etcdserver: invalid auth token";

    private readonly string _folder = Directory.CreateTempSubdirectory("concord-test-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("simple", "token", "")]
    [InlineData("simple", "authorization", "Bearer ")]
    [InlineData("jwt", "token", "")]
    public async Task Each_method_runs_with_the_rights_of_its_token(string kind, string header, string scheme)
    {
        await using var server = await StartAsync(kind);
        var alice = Header(header, scheme + await server.TokenAsync("alice", "alice"));
        var root = Header(header, scheme + await server.TokenAsync("root", "root"));
        (string Method, Func<string, IMessage> Request)[] methods =
        [
            ("Put", Put),
            ("Range", Get),
            ("Txn", static key => new TxnRequest { Success = { new RequestOp { RequestPut = Put(key) } } }),
            ("DeleteRange", static key => new DeleteRangeRequest { Key = Bytes(key) }),
        ];
        using var client = await ConnectAsync(new(server.Url));
        foreach (var (method, request) in methods)
        {
            byte[] ofAlice = [.. Block(method), .. alice],
                ofRoot = [.. Block(method), .. root];
            Assert.Equal((false, null), await CallAsync(client, ofRoot, request("other/a")));
            Assert.Equal((false, null), await CallAsync(client, ofAlice, request("own/a")));

            Assert.Equal((true, null), await CallAsync(client, ofRoot, request("other/a")));
            Assert.Equal((true, null), await CallAsync(client, ofAlice, request("own/a")));
            Assert.Equal((method != "Range", Denied), await CallAsync(client, ofAlice, request("other/a")));
        }
    }

    [Theory]
    [InlineData("simple", InvalidToken)]
    [InlineData("jwt", "etcdserver: revision of auth store is old")]
    public async Task A_repeated_call_is_refused_when_the_password_has_changed(string kind, string refusal)
    {
        await using var server = await StartAsync(kind);
        byte[] block = [.. Block("Put"), .. Header("token", await server.TokenAsync("alice", "alice"))];
        using var client = await ConnectAsync(new(server.Url));
        await client.CallAsync(block, Put("own/a"));
        Assert.Equal((true, null), await CallAsync(client, block, Put("own/a")));

        await server
            .Auth(await server.AsAsync("root"))
            .UserChangePasswordAsync(new() { Name = "alice", Password = "new" });

        Assert.Equal((false, refusal), await CallAsync(client, block, Put("own/a")));
    }

    [Fact]
    public async Task A_repeated_call_is_refused_when_its_permission_was_revoked()
    {
        await using var server = await StartAsync();
        byte[] block = [.. Block("Put"), .. Header("token", await server.TokenAsync("alice", "alice"))];
        using var client = await ConnectAsync(new(server.Url));
        await client.CallAsync(block, Put("own/a"));

        await server
            .Auth(await server.AsAsync("root"))
            .RoleRevokePermissionAsync(
                new()
                {
                    Role = "r",
                    Key = Bytes("own/"),
                    RangeEnd = Bytes("own0"),
                }
            );

        Assert.Equal((true, Denied), await CallAsync(client, block, Put("own/a")));
    }

    [Theory]
    [InlineData("x-other", "a", "etcdserver: user name is empty")]
    [InlineData("token", "invented", InvalidToken)]
    [InlineData("authorization", "Basic YWxpY2U6YWxpY2U=", null)]
    public async Task Calls_without_a_known_token_always_pass_the_gate(string header, string value, string? refusal)
    {
        await using var server = await StartAsync();
        using var client = await ConnectAsync(new(server.Url));
        await client.CallAsync(
            [.. Block("Put"), .. Header("token", await server.TokenAsync("root", "root"))],
            Put("own/a")
        );
        for (var i = 0; i < 3; i++)
        {
            Assert.Equal(
                (false, refusal),
                await CallAsync(client, [.. Block("Put"), .. Header(header, value)], Put("own/a"))
            );
        }
    }

    /// <summary>The way of a call would tell whether its range is short.</summary>
    [Fact]
    public async Task Keys_that_a_user_may_not_see_are_not_measured()
    {
        await using var server = await StartAsync();
        await server.GrantAsync(Permission.Types.Type.Read, "/", "0");
        var token = Header("token", await server.TokenAsync("alice", "alice"));
        (RangeRequest Range, bool IsMeasured)[] reads =
        [
            (Get("own/a"), true),
            (new() { Key = Bytes("/app/"), RangeEnd = Bytes("/app0") }, true),
            (Get("other/a"), false),
            (new() { Key = Bytes("other/"), RangeEnd = Bytes("own0") }, false),
            (Get(StoredSecrets.FormKeys), false),
            (new() { Key = Bytes("/"), RangeEnd = Bytes("0") }, false),
        ];
        using var client = await ConnectAsync(new(server.Url));
        await client.CallAsync([.. Block("Range"), .. token], Get("own/a"));
        await client.CallAsync([.. Block("Txn"), .. token], new TxnRequest());
        foreach (var (range, isMeasured) in reads)
        {
            var transaction = new TxnRequest { Failure = { new RequestOp { RequestRange = range } } };
            Assert.Equal(isMeasured, (await client.CallAsync([.. Block("Range"), .. token], range)).HasBypassed);
            Assert.Equal(isMeasured, (await client.CallAsync([.. Block("Txn"), .. token], transaction)).HasBypassed);
        }
    }

    [Fact]
    public async Task A_user_can_lock_only_in_its_ranges_and_cannot_end_the_lock_of_another()
    {
        await using var server = await StartAsync();
        var alice = Header("token", await server.TokenAsync("alice", "alice"));
        var root = Header("token", await server.TokenAsync("root", "root"));
        byte[] grant = [.. BypassLockTests.Grant, .. alice],
            enter = [.. Block("Txn"), .. alice],
            revoke = [.. BypassLockTests.Revoke, .. alice];
        using var client = await ConnectAsync(new(server.Url));
        await client.CallAsync([.. BypassLockTests.Grant, .. root], new LeaseGrantRequest { ID = 1, TTL = 600 });
        await client.CallAsync([.. Block("Txn"), .. root], BypassLockTests.Enter("other/lock", lease: 1));
        await client.CallAsync(grant, new LeaseGrantRequest { TTL = 600 });
        await client.CallAsync(enter, new TxnRequest());
        await client.CallAsync(revoke, new LeaseRevokeRequest());

        Assert.Equal((true, null), await CallAsync(client, grant, new LeaseGrantRequest { ID = 2, TTL = 600 }));
        Assert.Equal((true, null), await CallAsync(client, enter, BypassLockTests.Enter("own/lock", lease: 2)));
        Assert.Equal((false, Denied), await CallAsync(client, enter, BypassLockTests.Enter("other/lock", lease: 2)));
        Assert.Equal((true, Denied), await CallAsync(client, revoke, new LeaseRevokeRequest { ID = 1 }));
        Assert.Equal((true, null), await CallAsync(client, revoke, new LeaseRevokeRequest { ID = 2 }));
    }

    /// <summary>These calls have no address, so all users would wait in one line.</summary>
    [Fact]
    public async Task A_short_range_with_a_high_limit_waits_for_no_place()
    {
        await using var server = await StartAsync();
        byte[] block = [.. Block("Range"), .. Header("token", await server.TokenAsync("alice", "alice"))];
        var page = new RangeRequest
        {
            Key = Bytes("own/"),
            RangeEnd = Bytes("own0"),
            Limit = 500,
        };
        using var client = await ConnectAsync(new(server.Url));
        await client.CallAsync(block, page);
        var places = server.Server.Services.GetRequiredService<EtcdStore>().LongReads.Short;
        for (var i = 0; i < Environment.ProcessorCount; i++)
        {
            await places.OccupyAsync("other", default);
        }

        var read = CallAsync(client, block, page);
        await Wait.UntilAsync(() => places.HasWaitingBesides("other") || read.IsCompleted, "the read arrives");
        var hasWaited = places.HasWaitingBesides("other");
        for (var i = 0; i < Environment.ProcessorCount; i++)
        {
            places.Vacate();
        }

        Assert.Equal((true, null), await read);
        Assert.False(hasWaited);
    }

    /// <summary>The gate knows the address of a call. So it can count its memory and give it a turn.</summary>
    [Fact]
    public async Task Calls_that_may_need_a_place_or_much_memory_pass_the_gate()
    {
        await using var server = await StartAsync();
        var token = Header("token", await server.TokenAsync("alice", "alice"));
        var compares = Enumerable.Repeat(new Compare { Key = Bytes("own/a") }, 128);
        (string Method, IMessage Cheap, IMessage Costly)[] calls =
        [
            ("Txn", new TxnRequest { Compare = { compares.Take(8) } }, new TxnRequest { Compare = { compares } }),
            (
                "DeleteRange",
                new DeleteRangeRequest { Key = Bytes("own/") },
                new DeleteRangeRequest { Key = Bytes("own/"), RangeEnd = Bytes("own0") }
            ),
        ];
        using var client = await ConnectAsync(new(server.Url));
        foreach (var (method, cheap, costly) in calls)
        {
            byte[] block = [.. Block(method), .. token];
            await client.CallAsync(block, cheap);

            Assert.Equal((true, null), await CallAsync(client, block, cheap));
            Assert.Equal((false, null), await CallAsync(client, block, costly));
        }
    }

    /// <summary>The first calls come before access control begins, and the connection stays open.</summary>
    [Fact]
    public async Task A_certificate_names_the_user_of_repeated_calls_until_the_user_is_deleted()
    {
        using var authority = new TestAuthority();
        var own = authority.Issue("server");
        await using var server = await TlsServer.StartAsync(
            new()
            {
                CertFile = own.File,
                KeyFile = own.KeyFile,
                TrustedCaFile = authority.File,
                ClientCertAuth = true,
            }
        );
        using GrpcChannel root = Channel("root"),
            ada = Channel("ada");
        var auth = new Protocol.Etcd.Auth.AuthClient(root);
        Assert.Equal((false, false), (await HasBypassedAsync(root), await HasBypassedAsync(ada)));
        await auth.UserAddAsync(new() { Name = "root", Password = "root" });
        await auth.UserAddAsync(
            new()
            {
                Name = "ada",
                Options = new() { NoPassword = true },
            }
        );
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await auth.AuthEnableAsync(new());

        Assert.True(await HasBypassedAsync(root) || await HasBypassedAsync(root));
        Assert.Equal(Denied, (await Assert.ThrowsAsync<RpcException>(() => HasBypassedAsync(ada))).Status.Detail);
        await auth.UserGrantRoleAsync(new() { User = "ada", Role = "root" });
        Assert.True(await HasBypassedAsync(ada) || await HasBypassedAsync(ada));
        await auth.UserDeleteAsync(new() { Name = "ada" });
        Assert.Equal(Denied, (await Assert.ThrowsAsync<RpcException>(() => HasBypassedAsync(ada))).Status.Detail);

        // A proxy may have the certificate of root. That must not count for a call with a token or a password.
        await auth.UserAddAsync(new() { Name = "alice", Password = "alice" });
        var token = (await auth.AuthenticateAsync(new() { Name = "alice", Password = "alice" })).Token;
        foreach (var value in new[] { token, "Basic YWxpY2U6YWxpY2U=", "invented" })
        {
            for (var i = 0; i < 3; i++)
            {
                var error = await Assert.ThrowsAsync<RpcException>(() =>
                    HasBypassedAsync(root, new() { { "authorization", value } })
                );
                Assert.Equal(value == "invented" ? InvalidToken : Denied, error.Status.Detail);
            }
        }

        GrpcChannel Channel(string user) =>
            GrpcChannel.ForAddress(
                server.Url,
                new() { HttpClient = server.Client(authority, authority.Issue(user)), DisposeHttpClient = true }
            );

        // Kestrel adds the date to each answer. It also gets one call every ten seconds.
        static async Task<bool> HasBypassedAsync(GrpcChannel channel, Metadata? headers = null)
        {
            using var call = new KV.KVClient(channel).PutAsync(Put("a"), headers);
            await call;
            return (await call.ResponseHeadersAsync).Get("date") is null;
        }
    }

    private static RangeRequest Get(string key) => new() { Key = Bytes(key) };

    private static PutRequest Put(string key) => new() { Key = Bytes(key) };

    private static async Task<(bool HasBypassed, string? Refusal)> CallAsync(
        StrictHttp2Client client,
        byte[] block,
        IMessage request
    )
    {
        var call = await client.CallAsync(block, request);
        Assert.Equal(call.Status.Text is null, call.Status.Code == "0");
        return (call.HasBypassed, call.Status.Text);
    }

    /// <summary>Alice may read and write the keys that begin with "own/".</summary>
    private async Task<AuthServer> StartAsync(string tokens = "simple")
    {
        if (tokens == "jwt")
        {
            using var key = RSA.Create(2048);
            var file = Path.Combine(_folder, "key.pem");
            await File.WriteAllTextAsync(file, key.ExportPkcs8PrivateKeyPem());
            tokens = $"jwt,sign-method=RS256,priv-key={file}";
        }

        var server = await AuthServer.EnabledAsync(options => options with { AuthToken = tokens });
        await server.GrantAsync(Permission.Types.Type.Readwrite, "own/", "own0");
        return server;
    }
}
