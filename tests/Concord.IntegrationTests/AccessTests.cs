using Concord.Client;
using Google.Protobuf;

namespace Concord.IntegrationTests;

/// <summary>Access control with real processes.</summary>
[SystemTest]
public sealed class AccessTests
{
    /// <summary>Tokens last for one second, so the client has to sign in again and again while members die.</summary>
    [Fact]
    public async Task A_client_works_on_while_tokens_run_out_and_members_die_and_rights_survive()
    {
        await using var cluster = await ClusterProcesses.StartAsync(3, "--auth-token-ttl", "1", "--bcrypt-cost", "4");
        await using (var nobody = Client(cluster, null))
        {
            await nobody.Auth.UserAddAsync(new() { Name = "root", Password = "root" });
            await nobody.Auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
            await nobody.Auth.UserAddAsync(new() { Name = "app", Password = "app" });
            await nobody.Auth.RoleAddAsync(new() { Name = "app" });
            await nobody.Auth.UserGrantRoleAsync(new() { User = "app", Role = "app" });
            var permission = new Protocol.Etcd.Permission
            {
                PermType = Protocol.Etcd.Permission.Types.Type.Readwrite,
                Key = ByteString.CopyFromUtf8("app/"),
                RangeEnd = ByteString.CopyFromUtf8("app0"),
            };
            await nobody.Auth.RoleGrantPermissionAsync(new() { Name = "app", Perm = permission });
            await nobody.Auth.AuthEnableAsync(new());
        }

        await using var client = Client(cluster, new("app", "app"));
        var last = 0;
        foreach (var victim in new[] { -1, 0, 1 })
        {
            if (victim >= 0)
            {
                await cluster.KillAsync(victim);
            }

            var until = DateTime.UtcNow.AddSeconds(3);
            while (DateTime.UtcNow < until)
            {
                await WriteAsync(client, ++last);
            }

            if (victim >= 0)
            {
                await cluster.StartAsync(victim);
            }
        }

        Assert.Equal($"{last}", (await client.Kv.GetAsync("app/counter"))!.Value.ToString());
        foreach (var address in cluster.Addresses)
        {
            await using var one = Client([new(address)], new("app", "app"));
            Assert.Equal($"{last}", (await one.Kv.GetAsync("app/counter"))!.Value.ToString());
            var denied = await Assert.ThrowsAsync<ConcordServerException>(() => one.Kv.GetAsync("other"));
            Assert.Equal(Grpc.Core.StatusCode.PermissionDenied, denied.Status);
            await using var nobody = Client([new(address)], null);
            await Assert.ThrowsAsync<ConcordServerException>(() => nobody.Kv.GetAsync("app/counter"));
        }
    }

    /// <summary>Repeats a write, because it can fail while there is no leader.</summary>
    private static async Task WriteAsync(ConcordClient client, int value)
    {
        var until = DateTime.UtcNow.AddSeconds(30);
        while (true)
        {
            try
            {
                await client.Kv.PutAsync("app/counter", $"{value}");
                return;
            }
            catch (ConcordException error) when (error.IsTransient && DateTime.UtcNow < until) { }
        }
    }

    private static ConcordClient Client(ClusterProcesses cluster, ConcordCredentials? credentials) =>
        Client([.. cluster.Addresses.Select(address => new Uri(address))], credentials);

    private static ConcordClient Client(IReadOnlyList<Uri> endpoints, ConcordCredentials? credentials) =>
        new(new ConcordClientOptions { Endpoints = endpoints, Credentials = credentials });
}
