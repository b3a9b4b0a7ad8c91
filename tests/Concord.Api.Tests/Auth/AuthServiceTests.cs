using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Concord.AccessControl;
using Concord.Api;
using Concord.Protocol.Etcd;
using Concord.Store;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using static Concord.Tests.Etcd.EtcdServer;
using PermissionType = Concord.Protocol.Etcd.Permission.Types.Type;

namespace Concord.Tests.Auth;

/// <summary>All codes and texts of etcd's Auth service.</summary>
public sealed class AuthServiceTests
{
    [Fact]
    public async Task Permissions_that_fill_their_share_of_the_memory_can_only_be_removed()
    {
        await using var server = await AuthServer.StartAsync();
        var room = server.Server.Services.GetRequiredService<AuthRoom>();
        room.Most = 5_000;
        var auth = server.Auth(server.Anonymous);
        var key = ByteString.CopyFromUtf8(new string('k', 1_000));
        await auth.RoleAddAsync(new() { Name = "r" });
        await auth.RoleGrantPermissionAsync(
            new()
            {
                Name = "r",
                Perm = new() { Key = key },
            }
        );

        await RefusedAsync(StatusCode.ResourceExhausted, $"etcdserver: {room.Reason}", () =>
            auth.UserAddAsync(new() { Name = "alice", Password = "x" }).ResponseAsync
        );

        await auth.RoleRevokePermissionAsync(new() { Role = "r", Key = key });
        await auth.UserAddAsync(new() { Name = "alice", Password = "x" });
    }

    [Fact]
    public async Task Users_and_roles_are_refused_with_etcds_texts()
    {
        await using var server = await AuthServer.StartAsync();
        var auth = server.Auth(server.Anonymous);
        const StatusCode Failed = StatusCode.FailedPrecondition;
        const StatusCode Invalid = StatusCode.InvalidArgument;

        await RefusedAsync(Failed, "etcdserver: root user does not exist", () =>
            auth.AuthEnableAsync(new()).ResponseAsync
        );
        await auth.UserAddAsync(new() { Name = "root", Password = "x" });
        await RefusedAsync(Failed, "etcdserver: root user does not have root role", () =>
            auth.AuthEnableAsync(new()).ResponseAsync
        );
        await RefusedAsync(Failed, "etcdserver: authentication is not enabled", () =>
            auth.AuthenticateAsync(new() { Name = "root", Password = "x" }).ResponseAsync
        );

        await RefusedAsync(Invalid, "etcdserver: user name is empty", () =>
            auth.UserAddAsync(new() { Password = "x" }).ResponseAsync
        );
        await RefusedAsync(Failed, "etcdserver: user name already exists", () =>
            auth.UserAddAsync(new() { Name = "root", Password = "x" }).ResponseAsync
        );
        await RefusedAsync(Failed, "etcdserver: user name not found", () =>
            auth.UserGetAsync(new() { Name = "none" }).ResponseAsync
        );
        await RefusedAsync(Failed, "etcdserver: user name not found", () =>
            auth.UserDeleteAsync(new() { Name = "none" }).ResponseAsync
        );
        await RefusedAsync(Failed, "etcdserver: user name not found", () =>
            auth.UserChangePasswordAsync(new() { Name = "none", Password = "x" }).ResponseAsync
        );
        await RefusedAsync(Failed, "etcdserver: role name not found", () =>
            auth.UserGrantRoleAsync(new() { User = "root", Role = "none" }).ResponseAsync
        );
        await RefusedAsync(Failed, "etcdserver: role is not granted to the user", () =>
            auth.UserRevokeRoleAsync(new() { Name = "root", Role = "none" }).ResponseAsync
        );

        await RefusedAsync(Invalid, "etcdserver: role name is empty", () => auth.RoleAddAsync(new()).ResponseAsync);
        await auth.RoleAddAsync(new() { Name = "r" });
        await RefusedAsync(Failed, "etcdserver: role name already exists", () =>
            auth.RoleAddAsync(new() { Name = "r" }).ResponseAsync
        );
        await RefusedAsync(Failed, "etcdserver: role name not found", () =>
            auth.RoleGetAsync(new() { Role = "none" }).ResponseAsync
        );
        await RefusedAsync(Failed, "etcdserver: role name not found", () =>
            auth.RoleDeleteAsync(new() { Role = "none" }).ResponseAsync
        );
        await RefusedAsync(Invalid, "etcdserver: permission not given", () =>
            auth.RoleGrantPermissionAsync(new() { Name = "r" }).ResponseAsync
        );
        await RefusedAsync(Invalid, "etcdserver: invalid auth management", () =>
            auth.RoleGrantPermissionAsync(new() { Name = "r", Perm = Perm("b", "a") }).ResponseAsync
        );
        await RefusedAsync(Failed, "etcdserver: role name not found", () =>
            auth.RoleGrantPermissionAsync(new() { Name = "none", Perm = Perm("a") }).ResponseAsync
        );
        await RefusedAsync(Failed, "etcdserver: permission is not granted to the role", () =>
            auth.RoleRevokePermissionAsync(new() { Role = "r", Key = Bytes("a") }).ResponseAsync
        );
    }

    [Fact]
    public async Task Users_and_roles_are_read_back_as_they_were_written()
    {
        await using var server = await AuthServer.StartAsync();
        var auth = server.Auth(server.Anonymous);
        await auth.UserAddAsync(new() { Name = "u", Password = "x" });
        await auth.UserAddAsync(
            new()
            {
                Name = "root",
                Options = new() { NoPassword = true },
            }
        );
        await auth.RoleAddAsync(new() { Name = "r" });
        await auth.RoleAddAsync(new() { Name = "root" });
        await auth.UserGrantRoleAsync(new() { User = "u", Role = "r" });
        await auth.RoleGrantPermissionAsync(new() { Name = "r", Perm = Perm("b", type: PermissionType.Write) });
        await auth.RoleGrantPermissionAsync(new() { Name = "r", Perm = Perm("a", "c", PermissionType.Readwrite) });

        Assert.Equal(["root", "u"], (await auth.UserListAsync(new())).Users);
        Assert.Equal(["r", "root"], (await auth.RoleListAsync(new())).Roles);
        Assert.Equal(["r"], (await auth.UserGetAsync(new() { Name = "u" })).Roles);
        Assert.Equal(
            [Perm("a", "c", PermissionType.Readwrite), Perm("b", type: PermissionType.Write)],
            (await auth.RoleGetAsync(new() { Role = "r" })).Perm
        );
        Assert.Equal(
            new Permission { PermType = PermissionType.Readwrite, RangeEnd = ByteString.CopyFrom(0) },
            Assert.Single((await auth.RoleGetAsync(new() { Role = "root" })).Perm)
        );
        var status = await auth.AuthStatusAsync(new());
        Assert.Equal((false, 8UL), (status.Enabled, status.AuthRevision));

        await auth.RoleRevokePermissionAsync(
            new()
            {
                Role = "r",
                Key = Bytes("a"),
                RangeEnd = Bytes("c"),
            }
        );
        await auth.RoleDeleteAsync(new() { Role = "r" });
        Assert.Empty((await auth.UserGetAsync(new() { Name = "u" })).Roles);
        await auth.UserDeleteAsync(new() { Name = "u" });
        Assert.Equal(["root"], (await auth.UserListAsync(new())).Users);
    }

    [Fact]
    public async Task Passwords_come_plain_or_hashed_but_within_bounds()
    {
        await using var server = await AuthServer.EnabledAsync();
        var root = server.Auth(await server.AsAsync("root"));
        var hash = BCrypt.Net.BCrypt.HashPassword("pw", 4);
        await root.UserAddAsync(new() { Name = "plain", HashedPassword = hash });
        await root.UserAddAsync(
            new() { Name = "coded", HashedPassword = Convert.ToBase64String(System.Text.Encoding.ASCII.GetBytes(hash)) }
        );
        await server.TokenAsync("plain", "pw");
        await server.TokenAsync("coded", "pw");

        foreach (
            var bad in new[]
            {
                "nonsense!",
                "$2a$31$" + new string('a', 53),
                "$2a$10$short",
                Convert.ToBase64String("pw"u8),
            }
        )
        {
            var error = await Assert.ThrowsAsync<RpcException>(() =>
                root.UserAddAsync(new() { Name = "bad", HashedPassword = bad }).ResponseAsync
            );
            Assert.Equal(StatusCode.InvalidArgument, error.StatusCode);
        }

        await RefusedAsync(StatusCode.InvalidArgument, "etcdserver: a password has at most 72 bytes", () =>
            root.UserAddAsync(new() { Name = "long", Password = new string('x', 73) }).ResponseAsync
        );
        await RefusedAsync(StatusCode.InvalidArgument, "etcdserver: give a password or its hash, not both", () =>
            root.UserAddAsync(
                new()
                {
                    Name = "both",
                    Password = "x",
                    HashedPassword = hash,
                }
            ).ResponseAsync
        );
        await root.UserAddAsync(
            new()
            {
                Name = "card",
                Options = new() { NoPassword = true },
            }
        );
        const string Wrong = "etcdserver: authentication failed, invalid user ID or password";
        await RefusedAsync(StatusCode.InvalidArgument, Wrong, () => server.TokenAsync("card", ""));
        await RefusedAsync(StatusCode.InvalidArgument, Wrong, () => server.TokenAsync("nobody", "x"));
        await RefusedAsync(StatusCode.InvalidArgument, Wrong, () => server.TokenAsync("alice", "x"));
        await RefusedAsync(StatusCode.InvalidArgument, Wrong, () => server.TokenAsync("alice", new string('x', 100)));
    }

    [Fact]
    public async Task A_long_password_stays_good_after_a_move_from_etcd()
    {
        await using var server = await AuthServer.EnabledAsync();
        var root = server.Auth(await server.AsAsync("root"));
        var password = new string('x', 100);
        await root.UserAddAsync(new() { Name = "moved", HashedPassword = BCrypt.Net.BCrypt.HashPassword(password, 4) });

        Assert.NotEmpty(await server.TokenAsync("moved", password));
        await RefusedAsync(
            StatusCode.InvalidArgument,
            "etcdserver: authentication failed, invalid user ID or password",
            () => server.TokenAsync("moved", new string('x', 71))
        );
    }

    [Fact]
    public async Task Anonymous_callers_and_users_without_permissions_are_refused()
    {
        await using var server = await AuthServer.EnabledAsync();
        var nobody = server.Kv(server.Anonymous);
        var alice = server.Kv(await server.AsAsync("alice"));
        var invalid = server.Kv(server.With("nonsense"));
        var get = new RangeRequest { Key = Bytes("a") };
        var put = new PutRequest { Key = Bytes("a") };
        await RefusedAsync(StatusCode.InvalidArgument, "etcdserver: user name is empty", () =>
            nobody.RangeAsync(get).ResponseAsync
        );
        await RefusedAsync(StatusCode.InvalidArgument, "etcdserver: user name is empty", () =>
            nobody.PutAsync(put).ResponseAsync
        );
        await RefusedAsync(StatusCode.Unauthenticated, "etcdserver: invalid auth token", () =>
            invalid.RangeAsync(get).ResponseAsync
        );
        await RefusedAsync(StatusCode.PermissionDenied, "etcdserver: permission denied", () =>
            alice.RangeAsync(get).ResponseAsync
        );
        await RefusedAsync(StatusCode.PermissionDenied, "etcdserver: permission denied", () =>
            alice.PutAsync(put).ResponseAsync
        );

        await server.GrantAsync(PermissionType.Readwrite, "a");
        await alice.PutAsync(put);
        Assert.Equal(1, (await alice.RangeAsync(get)).Count);
        Assert.Equal(
            1,
            (
                await server.Kv(server.With(await server.TokenAsync("alice", "alice"), "authorization")).RangeAsync(get)
            ).Count
        );
        Assert.Equal(
            1,
            (
                await server
                    .Kv(server.With("Bearer " + await server.TokenAsync("alice", "alice"), "authorization"))
                    .RangeAsync(get)
            ).Count
        );
        await RefusedAsync(StatusCode.PermissionDenied, "etcdserver: permission denied", () =>
            alice.CompactAsync(new() { Revision = 2 }).ResponseAsync
        );
    }

    [Theory]
    [InlineData("alice", 200)]
    [InlineData(null, 400)]
    public async Task Every_user_may_ask_whether_access_control_is_on(string? user, int status)
    {
        await using var server = await AuthServer.EnabledAsync();
        using var http = new HttpClient { BaseAddress = new(server.Url) };
        if (user is not null)
        {
            http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", await server.TokenAsync(user, user));
        }

        using var answer = await http.PostAsync("/v3/auth/status", new StringContent("{}"));

        Assert.Equal(status, (int)answer.StatusCode);
    }

    [Fact]
    public async Task Everybody_sees_themselves_and_root_everything()
    {
        await using var server = await AuthServer.EnabledAsync();
        var alice = server.Auth(await server.AsAsync("alice"));
        const StatusCode Denied = StatusCode.PermissionDenied;
        const string Text = "etcdserver: permission denied";
        Assert.Equal(["r"], (await alice.UserGetAsync(new() { Name = "alice" })).Roles);
        Assert.Empty((await alice.RoleGetAsync(new() { Role = "r" })).Perm);
        await RefusedAsync(Denied, Text, () => alice.UserGetAsync(new() { Name = "root" }).ResponseAsync);
        await RefusedAsync(Denied, Text, () => alice.RoleGetAsync(new() { Role = "other" }).ResponseAsync);
        await RefusedAsync(Denied, Text, () => alice.UserListAsync(new()).ResponseAsync);
        await RefusedAsync(Denied, Text, () => alice.AuthDisableAsync(new()).ResponseAsync);
        Assert.True((await alice.AuthStatusAsync(new())).Enabled);
        await RefusedAsync(Denied, Text, () =>
            alice.UserGrantRoleAsync(new() { User = "alice", Role = "root" }).ResponseAsync
        );

        var root = server.Auth(await server.AsAsync("root"));
        await RefusedAsync(StatusCode.InvalidArgument, "etcdserver: invalid auth management", () =>
            root.UserDeleteAsync(new() { Name = "root" }).ResponseAsync
        );
        await RefusedAsync(StatusCode.InvalidArgument, "etcdserver: invalid auth management", () =>
            root.UserRevokeRoleAsync(new() { Name = "root", Role = "root" }).ResponseAsync
        );
        Assert.True((await root.AuthStatusAsync(new())).Enabled);
        await root.AuthDisableAsync(new());
        await server.Kv(server.Anonymous).PutAsync(new() { Key = Bytes("free") });
    }

    [Fact]
    public async Task A_token_ends_with_its_users_password_and_with_the_user()
    {
        await using var server = await AuthServer.EnabledAsync();
        await server.GrantAsync(PermissionType.Read, "a");
        var root = server.Auth(await server.AsAsync("root"));
        var get = new RangeRequest { Key = Bytes("a") };
        var alice = server.Kv(await server.AsAsync("alice"));
        await root.RoleAddAsync(new() { Name = "unrelated" });
        await alice.RangeAsync(get);
        await root.UserChangePasswordAsync(new() { Name = "alice", Password = "new" });
        await RefusedAsync(StatusCode.Unauthenticated, "etcdserver: invalid auth token", () =>
            alice.RangeAsync(get).ResponseAsync
        );
        var again = server.Kv(server.With(await server.TokenAsync("alice", "new")));
        await again.RangeAsync(get);
        await root.UserDeleteAsync(new() { Name = "alice" });
        await root.UserAddAsync(new() { Name = "alice", Password = "new" });
        await root.UserGrantRoleAsync(new() { User = "alice", Role = "r" });
        await RefusedAsync(StatusCode.Unauthenticated, "etcdserver: invalid auth token", () =>
            again.RangeAsync(get).ResponseAsync
        );
        var last = await server.TokenAsync("alice", "new");
        await root.AuthDisableAsync(new());
        await server.Kv(server.With(last)).RangeAsync(get);
        await server.Auth(server.Anonymous).AuthEnableAsync(new());
        await RefusedAsync(StatusCode.Unauthenticated, "etcdserver: invalid auth token", () =>
            server.Kv(server.With(last)).RangeAsync(get).ResponseAsync
        );
    }

    [Fact]
    public async Task Json_web_tokens_are_outdated_by_any_change_of_rights()
    {
        var key = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(key, new string('k', 64));
            await using var server = await AuthServer.EnabledAsync(options =>
                options with
                {
                    AuthToken = $"jwt,sign-method=HS256,priv-key={key},ttl=1m",
                }
            );
            await server.GrantAsync(PermissionType.Read, "a");
            var get = new RangeRequest { Key = Bytes("a") };
            var alice = server.Kv(await server.AsAsync("alice"));
            await alice.RangeAsync(get);
            await server.Auth(await server.AsAsync("root")).RoleAddAsync(new() { Name = "unrelated" });
            await RefusedAsync(StatusCode.InvalidArgument, "etcdserver: revision of auth store is old", () =>
                alice.RangeAsync(get).ResponseAsync
            );
            await server.Kv(await server.AsAsync("alice")).RangeAsync(get);
        }
        finally
        {
            File.Delete(key);
        }
    }

    [Fact]
    public async Task Tokens_with_a_key_pair_are_signed_and_checked_in_turns()
    {
        var file = Path.GetTempFileName();
        try
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            await File.WriteAllTextAsync(file, key.ExportPkcs8PrivateKeyPem());
            await using var server = await AuthServer.EnabledAsync(options =>
                options with
                {
                    AuthToken = $"jwt,sign-method=ES256,priv-key={file}",
                }
            );
            var places = server.Server.Services.GetRequiredService<TokenIssuer>().Signing!;

            var root = await places.AssertQueuesAsync(async () => await server.AsAsync("root"));
            await places.AssertQueuesAsync(() => server.Kv(root).RangeAsync(new() { Key = Bytes("a") }).ResponseAsync);
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public async Task A_password_is_not_empty()
    {
        await using var server = await AuthServer.StartAsync();
        var auth = server.Auth(server.Anonymous);
        await auth.UserAddAsync(new() { Name = "bob", Password = "bob" });
        var empty = PasswordHashes.Hash("", PasswordHashes.CostMin);
        foreach (
            var call in new Func<Task>[]
            {
                async () => await auth.UserAddAsync(new() { Name = "alice" }),
                async () => await auth.UserAddAsync(new() { Name = "alice", HashedPassword = empty }),
                async () => await auth.UserChangePasswordAsync(new() { Name = "bob" }),
                async () => await auth.UserChangePasswordAsync(new() { Name = "bob", HashedPassword = empty }),
            }
        )
        {
            var error = await Assert.ThrowsAsync<RpcException>(call);
            Assert.Equal(StatusCode.InvalidArgument, error.StatusCode);
            Assert.Contains("the password is empty", error.Status.Detail, StringComparison.Ordinal);
        }

        await auth.UserAddAsync(
            new()
            {
                Name = "machine",
                Options = new() { NoPassword = true },
            }
        );
    }

    /// <summary>
    /// Somebody who sends many names and passwords must not keep other users from signing in for the first time.
    /// </summary>
    [ResourceTest]
    [Theory]
    [InlineData("nobody {0}")]
    [InlineData("root")]
    public async Task A_flood_of_wrong_passwords_does_not_keep_others_out(string name)
    {
        await using var server = await AuthServer.EnabledAsync(static o => o with { BcryptCost = 8 });
        var auth = server.Auth(server.Anonymous);
        using var stop = new CancellationTokenSource();
        var flood = Enumerable
            .Range(0, 300)
            .Select(async client =>
            {
                for (var i = 0; !stop.IsCancellationRequested; i++)
                {
                    var error = await Assert.ThrowsAsync<RpcException>(async () =>
                        await auth.AuthenticateAsync(
                            new()
                            {
                                Name = string.Format(System.Globalization.CultureInfo.InvariantCulture, name, client),
                                Password = $"{client} {i}",
                            }
                        )
                    );
                    Assert.Contains(
                        error.StatusCode,
                        new[] { StatusCode.InvalidArgument, StatusCode.ResourceExhausted }
                    );
                }
            })
            .ToList();
        Assert.NotEmpty(await server.TokenAsync("alice", "alice"));
        await stop.CancelAsync();
        await Task.WhenAll(flood);
    }

    [Theory]
    [InlineData(true, "CN=alice, O=shop", "alice")]
    [InlineData(true, "O=shop", null)]
    [InlineData(false, "CN=alice", null)]
    public async Task A_certificates_common_name_is_the_user_where_certificates_are_checked(
        bool isChecked,
        string subject,
        string? user
    )
    {
        await using var server = await AuthServer.EnabledAsync(options =>
            options with
            {
                ClientTls = new() { ClientCertAuth = isChecked },
            }
        );
        using var key = RSA.Create(2048);
        using var certificate = new CertificateRequest(
            subject,
            key,
            HashAlgorithmName.SHA256,
            RSASignaturePadding.Pkcs1
        ).CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        var authenticator = server.Server.Services.GetRequiredService<CallerAuthenticator>();
        var http = new DefaultHttpContext { Connection = { ClientCertificate = certificate } };
        var (caller, refusal) = await authenticator.IdentifyAsync(http);
        Assert.Equal((user, user is null ? AuthRefusal.UserEmpty : AuthRefusal.None), (caller?.User, refusal));

        // The token names another user, and the token has priority.
        http.Request.Headers["token"] = await server.TokenAsync("root", "root");
        Assert.Equal("root", (await authenticator.IdentifyAsync(http)).Caller?.User);

        // Some clients send it twice.
        http.Request.Headers["token"] = new([http.Request.Headers["token"][0], http.Request.Headers["token"][0]]);
        Assert.Equal("root", (await authenticator.IdentifyAsync(http)).Caller?.User);
    }

    private static Permission Perm(string key, string end = "", PermissionType type = PermissionType.Read) =>
        new()
        {
            PermType = type,
            Key = Bytes(key),
            RangeEnd = Bytes(end),
        };
}
