using System.Net;
using Concord.Client.Cache;
using Concord.Server.Hosting;
using Concord.Tests.Client;
using Concord.Tests.WebConsole;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Secrets;

public sealed class SecretUseTests : SecretServers
{
    [Fact]
    public async Task Present_and_deleted_keys_are_marked_in_the_history()
    {
        await using var server = await StartAsync();
        await RunAsync(server, "config put orders/prod a=hunter-1 gone=hunter-2");
        await RunAsync(server, "config publish orders/prod -m first");
        await RunAsync(server, "config unset orders/prod gone");
        await RunAsync(server, "config publish orders/prod -m second");
        Assert.Contains(
            "hunter",
            await RunAsync(server, "config get orders/prod --release 1"),
            StringComparison.Ordinal
        );
        Shown.Clear();

        await RunAsync(server, "secrets mark orders/prod a gone");
        await RunAsync(server, "config publish orders/prod -m marked");
        await using var client = Connect(server);
        await Wait.UntilAsync(
            async () => (await client.SecretKeys.GetStatusAsync(new())).Unprotected.Count == 0,
            "it is done"
        );

        await RunAsync(server, "config get orders/prod --release 1");
        await RunAsync(server, "config show 2");
        await RunAsync(server, "kv get / --prefix");
        Assert.DoesNotContain("hunter", Shown.ToString(), StringComparison.Ordinal);
        Assert.Equal("hunter-2\n", await RunAsync(server, "config get orders/prod gone --release 1 -o value --reveal"));
    }

    [Fact]
    public async Task An_import_marks_a_key_in_the_files_that_have_it()
    {
        await using var server = await StartAsync();
        Directory.CreateDirectory(Path.Combine(Files.Path, "in"));
        Files.Write("in/appsettings.json", """{"Limit": 1}""");
        Files.Write("in/appsettings.Production.json", """{"Db": {"Password": "hunter"}}""");

        await RunAsync(
            server,
            "config import ~/in orders/default --secret-key pasword",
            (int)Concord.Cli.ExitCode.NotFound
        );
        Assert.DoesNotContain("orders", await RunAsync(server, "kv get / --prefix"), StringComparison.Ordinal);
        await RunAsync(server, "config import ~/in orders/default --secret-key *password");
        await RunAsync(server, "config publish orders/default orders/prod -m imported");

        Assert.DoesNotContain("hunter", Shown.ToString(), StringComparison.Ordinal);
        Assert.Equal("hunter", await DeliveredAsync(server));
    }

    [Fact]
    public async Task The_console_stores_keeps_and_reveals_a_secret()
    {
        const string Page = "apps/orders/prod/key";
        await using var server = await StartAsync();
        using var visitor = new Visitor(server);
        var form = (await visitor.OpenAsync(Page)).Form(Page);
        await visitor.SubmitAsync(form, null, HttpStatusCode.OK, ("key", "a"), ("value", "hunter"), ("secret", "yes"));
        await visitor.SubmitAsync((await visitor.OpenAsync(Page + "?key=a")).Form(Page));
        await RunAsync(server, "config publish orders/prod -m first --confirm others");

        var masked = await visitor.OpenAsync(Page + "?key=a");
        var revealed = await visitor.SubmitAsync(masked.Form(Page, "[value=reveal]"));

        Assert.DoesNotContain("hunter", masked.Source.Text, StringComparison.Ordinal);
        Assert.Contains("hunter", revealed.Source.Text, StringComparison.Ordinal);
        Assert.Equal("secret.reveal", server.Replica.View.Audit.Entries().Last().Event.Action);
        await visitor.SubmitAsync(masked.Form(Page), null, HttpStatusCode.OK, ("value", "public"), ("secret", ""));
        Assert.Contains("public", await RunAsync(server, "config diff orders/prod"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Mirrors_and_cache_files_get_a_secret_only_when_asked_to()
    {
        await using var server = await StartAsync();
        await using var other = await ConcordServer.StartAsync(Options(null, 2));
        await ReleaseAsync(server, "hunter");
        var add = $"mirror add etcd://{other.ClientUrls[0].Authority} --app orders --env prod";
        await RunAsync(server, add, exitCode: 1);
        await Wait.UntilAsync(
            () =>
                Text(server.Replica.View, "/concord/mirror-states/orders-prod")
                    ?.Contains("has secrets", StringComparison.Ordinal) == true,
            "the mirror stops"
        );
        Assert.Equal(1, other.Replica.View.Revision);
        await RunAsync(server, add + " --with-secrets");
        await Wait.UntilAsync(() => other.Replica.View.Revision > 1, "the mirror is written");

        await using var client = Connect(server);
        await using var instance = client.Subscribe(new("orders", "prod"));
        await Wait.UntilAsync(() => instance.Current is not null, "the instance has its settings");
        var (directory, log) = (Path.Combine(Files.Path, "cache"), NullLogger.Instance);
        Assert.True(Keeps(new(directory, instance.View, log, new(static bytes => bytes, static bytes => bytes))));
        Assert.True(Keeps(new(directory, instance.View, log) { AllowClearSecrets = true }));
        Assert.False(Keeps(new(directory, instance.View, log)));

        bool Keeps(ConfigCacheFile file)
        {
            file.Save(instance.Current!);
            return file.TryLoad(out var saved) && saved.Masks.Count == 1;
        }
    }

    private Task<ConcordServer> StartAsync() => ConcordServer.StartAsync(OptionsIn("data", new() { Key = Key }));

    [Fact]
    public async Task A_key_is_secret_from_the_start_of_its_rollout_and_in_the_history_from_its_end()
    {
        await using var server = await StartAsync();
        await RunAsync(server, "config put orders/prod a=hunter-1");
        await RunAsync(server, "config publish orders/prod -m first");
        await RunAsync(server, "config put orders/prod a=hunter-2 --secret");
        await RunAsync(server, "rollout start orders/prod -m second");
        await RunAsync(server, "secrets rotate");

        Assert.DoesNotContain(
            "hunter",
            await RunAsync(server, "config put orders/prod a=hunter-3"),
            StringComparison.Ordinal
        );
        Assert.Equal("hunter-1\n", await RunAsync(server, "config get orders/prod a -o value"));

        await RunAsync(server, "rollout promote 2 --full");
        await Wait.UntilAsync(
            async () => !(await RunAsync(server, "kv get / --prefix")).Contains("hunter", StringComparison.Ordinal),
            "the history is encrypted"
        );
        Assert.Equal("hunter-2", await DeliveredAsync(server));
    }
}
