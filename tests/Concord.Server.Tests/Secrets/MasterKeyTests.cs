using Concord.Client;
using Concord.Configuration.Encryption;
using Concord.Server.Hosting;
using Concord.Settings;
using Concord.Tests.Administration;
using Concord.Tests.Client;
using Concord.Tests.Mirrors;

namespace Concord.Tests.Secrets;

public sealed class MasterKeyTests : SecretServers
{
    [Fact]
    public async Task The_development_key_outlasts_a_restart_and_a_member_without_a_key_serves_the_rest()
    {
        var options = OptionsIn("data", new());
        await using (var first = await ConcordServer.StartAsync(options with { Dev = true }))
        {
            await ReleaseAsync(first, "one");
        }

        await using (var keyless = await ConcordServer.StartAsync(options))
        {
            await RunAsync(keyless, "config put orders/prod Other=1");
            await RunAsync(keyless, "config publish orders/prod -m other");
            Assert.Contains("(secret-", await RunAsync(keyless, "config get orders/prod"), StringComparison.Ordinal);
            await using var client = Connect(keyless);
            await using var instance = client.Subscribe(new("orders", "prod"));
            await Wait.UntilAsync(
                () => instance.State.LastError?.Contains("master key", StringComparison.Ordinal) == true,
                "the reason is known"
            );
            Assert.Null(instance.Current);
        }

        await using var again = await ConcordServer.StartAsync(options with { Dev = true });
        Assert.Equal("one", await DeliveredAsync(again));
    }

    [Fact]
    [SystemTest]
    public async Task Three_members_change_their_master_key_only_when_all_have_the_new_one()
    {
        var (atStart, next) = (Key, LocalMasterKey.Generate());
        await using var cluster = await TestCluster.StartAsync(3, options => options with { Secrets = new()
                {
                    KeyFile = Files.Write(options.Name, atStart),
                }, ElectionTimeout = TimeSpan.FromSeconds(2) });
        await ReleaseAsync(cluster.Server(0), "one");
        await using var client = Connect(cluster.Server(2));
        await using var instance = client.Subscribe(new("orders", "prod"));
        Files.Write("n0", $"{next}\n{Key}\n");
        Files.Write("n1", $"{next}\r\n{Key}\r\n");

        Assert.Contains(
            "n2: The secrets need",
            await RunAsync(cluster.Server(0), "secrets rotate", 1),
            StringComparison.Ordinal
        );
        await ReleaseAsync(cluster.Server(1), "two");
        await Wait.UntilAsync(() => instance.Current?.Settings["Db:Password"] == "two", "the old key still works");

        Files.Write("n2", $"{next}\n{Key}");
        await Wait.UntilAsync(
            async () => (await client.SecretKeys.GetStatusAsync(new())).DataKeys.Count == 1,
            "it is rotated"
        );
        await RunAsync(cluster.Server(0), "config rollback orders/prod --to 1 -m back --confirm secrets");
        await Wait.UntilAsync(() => instance.Current?.Settings["Db:Password"] == "one", "the history has the new key");

        await cluster.StopAsync(1);
        await Assert.ThrowsAsync<MasterKeyException>(() => cluster.StartAsync(1));
        atStart = next;
        await cluster.StartAsync(1);
        Assert.Equal("one", await DeliveredAsync(cluster.Server(1)));
    }

    [Fact]
    [SystemTest]
    public async Task A_publisher_learns_of_an_instance_at_another_member_that_lacks_the_right()
    {
        await using var cluster = await TestCluster.StartAsync(3, options => options with { Secrets = new()
                {
                    Key = Key,
                }, BcryptCost = 4, ElectionTimeout = TimeSpan.FromSeconds(2) });
        var server = cluster.Server(0);
        await RunAsync(server, "auth enable --root-password root");
        User = "root:root";
        string[] setUp =
        [
            "user add app:app",
            "role add r",
            "role grant-config r read orders/prod",
            "user grant app r",
            "config put orders/prod a=1",
            "config publish orders/prod -m first",
        ];
        foreach (var line in setUp)
        {
            await RunAsync(server, line);
        }

        await using var client = new ConcordClient(
            new ConcordClientOptions { Endpoints = cluster.Server(1).ClientUrls, Credentials = new("app", "app") }
        );
        await using var instance = client.Subscribe(new("orders", "prod"));
        await Wait.UntilAsync(() => instance.Current is not null, "the instance is connected");

        Assert.Contains(
            "1 connected instance of the user app",
            await ReleaseAsync(server, "one", " --confirm lock-out"),
            StringComparison.Ordinal
        );
        await Wait.UntilAsync(() => instance.State.Refusal is not null, "the instance is refused");
        Assert.Equal(1, instance.Current!.Release);

        await RunAsync(server, "role grant-config r read-secrets orders/prod");
        Assert.DoesNotContain("warning", await ReleaseAsync(server, "two"), StringComparison.Ordinal);
        await Wait.UntilAsync(() => instance.Current.Settings.GetValueOrDefault("Db:Password") == "two", "it recovers");
    }

    [Theory]
    [InlineData(0, "config put shared/prod b=2 --secret")]
    [InlineData(1, "secrets mark shared/prod a")]
    public async Task A_publisher_learns_of_an_unseen_importer_that_lacks_the_right(long release, string edit)
    {
        await using var server = await ConcordServer.StartAsync(
            OptionsIn("data", new() { Key = Key }) with
            {
                BcryptCost = 4,
            }
        );
        await RunAsync(server, "config put shared/prod a=1");
        await RunAsync(server, "config put shop/prod/imports --file - --format yaml", input: "- shared");
        await RunAsync(server, "config publish --all -m first");
        await RunAsync(server, "auth enable --root-password root");
        User = "root:root";
        foreach (var (name, right) in new[] { ("app", "read */*"), ("platform", "owner shared") })
        {
            await RunAsync(server, $"role add {name}");
            await RunAsync(server, $"role grant-config {name} {right}");
            await RunAsync(server, $"user add {name}:{name} --role {name}");
        }

        await using var client = new ConcordClient(
            new ConcordClientOptions { Endpoints = server.ClientUrls, Credentials = new("app", "app") }
        );
        await using var instance = client.Subscribe(new("shop", "prod") { Release = release });
        await Wait.UntilAsync(() => instance.Current is not null, "the instance is connected");
        User = "platform:platform";
        await RunAsync(server, edit);

        Assert.Contains(
            "1 connected instance of applications that you cannot see",
            await RunAsync(server, "config publish shared/prod -m secret", exitCode: 1),
            StringComparison.Ordinal
        );
    }

    [Fact]
    [SystemTest]
    public async Task A_server_without_a_disk_gets_its_secrets_from_the_engine()
    {
        await using var redis = await RealStore.StartAsync("redis");
        var options = Options(redis.Url, 1) with { Secrets = new() { Key = Key } };
        await using (var first = await ConcordServer.StartAsync(options))
        {
            await PutAsync(first, "has", "a leader");
            await ReleaseAsync(first, "one");
            await RunAsync(first, "secrets rotate");
        }

        await using var second = await ConcordServer.StartAsync(options);
        await PutAsync(second, "has", "a leader");
        Assert.Equal("one", await DeliveredAsync(second));
    }

    [Fact]
    [SystemTest]
    public async Task The_master_key_moves_into_Vault_and_follows_its_rotation()
    {
        await using var vault = await RealVault.StartAsync();
        await vault.PostAsync("sys/mounts/transit", """{"type":"transit"}""");
        await vault.PostAsync("transit/keys/concord", "{}");
        var secrets = new SecretsOptions
        {
            VaultKey = new(vault.Address, "v1/transit/keys/concord"),
            VaultTokenFile = Files.Write("token", RealVault.Token + "\n"),
        };
        await using (var local = await ConcordServer.StartAsync(OptionsIn("data", new() { Key = Key })))
        {
            await ReleaseAsync(local, "one");
        }

        await using (var both = await ConcordServer.StartAsync(OptionsIn("data", secrets with { Key = Key })))
        {
            await RunAsync(both, "secrets rotate");
            await vault.PostAsync("transit/keys/concord/rotate", "{}");
            await RunAsync(both, "secrets rotate");
            await vault.PostAsync("transit/keys/concord/config", """{"min_decryption_version":2}""");
        }

        Files.Write("token", "expired");
        await using (var server = await ConcordServer.StartAsync(OptionsIn("data", secrets)))
        {
            await using var client = Connect(server);
            await Wait.UntilAsync(
                async () => !(await client.SecretKeys.GetStatusAsync(new())).Members[0].Ready,
                "it reports"
            );
            Assert.Contains("403", await RunAsync(server, "secrets status", 1), StringComparison.Ordinal);
            Files.Write("token", RealVault.Token);
            await Wait.UntilAsync(
                async () => (await client.SecretKeys.GetStatusAsync(new())).Members[0].Ready,
                "it recovers"
            );
            Assert.Equal("one", await DeliveredAsync(server));
        }

        await vault.PostAsync("transit/keys/concord/rotate", "{}");
        await vault.PostAsync("transit/keys/concord/config", """{"min_decryption_version":3}""");
        await Assert.ThrowsAsync<MasterKeyException>(() => ConcordServer.StartAsync(OptionsIn("data", secrets)));
    }
}
