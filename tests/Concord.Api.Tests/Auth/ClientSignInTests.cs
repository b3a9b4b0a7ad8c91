using Concord.Cli.Access;
using Concord.Client;
using Concord.Client.Configs;
using Concord.Client.Kv;
using Concord.Client.Registry;
using Concord.Tests.Client;
using Grpc.Core;

namespace Concord.Tests.Auth;

/// <summary>The client signs in automatically, and again when this is necessary.</summary>
public sealed class ClientSignInTests
{
    [Fact]
    public async Task Calls_go_on_when_the_token_is_void()
    {
        await using var server = await AuthServer.EnabledAsync();
        await using var root = server.Client("root", "root");
        await using var alice = server.Client("alice", "alice");
        await root.GrantPermissionAsync("r", new(KeyAccess.ReadWrite, KeyRange.Single("a")));
        await alice.Kv.PutAsync("a", "1");

        // The same password is set again. Earlier tokens are invalid, but a new sign-in works.
        await root.Auth.UserChangePasswordAsync(new() { Name = "alice", Password = "alice" });
        Assert.Equal("1", (await alice.Kv.GetAsync("a"))!.Value.ToString());
        await root.Auth.UserChangePasswordAsync(new() { Name = "alice", Password = "other" });
        var error = await Assert.ThrowsAsync<ConcordServerException>(() => alice.Kv.GetAsync("a"));
        Assert.Equal("etcdserver: authentication failed, invalid user ID or password", error.Message);
    }

    [Fact]
    public async Task A_watch_goes_on_where_it_was_when_the_token_is_void()
    {
        await using var server = await AuthServer.EnabledAsync();
        await using var root = server.Client("root", "root");
        await using var alice = server.Client("alice", "alice");
        await root.GrantPermissionAsync("r", new(KeyAccess.Read, KeyRange.Single("a")));
        await root.Kv.PutAsync("a", "1");
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        await using var watch = alice
            .Kv.WatchAsync(KeyRange.Single("a"), new() { StartRevision = 1 }, patience.Token)
            .GetAsyncEnumerator(patience.Token);
        Assert.Equal("1", await NextAsync(watch));
        await root.Auth.UserChangePasswordAsync(new() { Name = "alice", Password = "alice" });
        await root.Kv.PutAsync("a", "2");
        Assert.Equal("2", await NextAsync(watch));
    }

    [Fact]
    public async Task Credentials_are_used_when_access_control_is_switched_on_and_anonymous_calls_are_refused()
    {
        await using var server = await AuthServer.StartAsync();
        await using var root = server.Client("root", "root");
        await root.Kv.PutAsync("a", "1");
        await root.Auth.UserAddAsync(new() { Name = "root", Password = "root" });
        await root.Auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await root.Auth.AuthEnableAsync(new());
        await root.Kv.PutAsync("a", "2");
        await using var nobody = new ConcordClient(server.Url);
        var error = await Assert.ThrowsAsync<ConcordServerException>(() => nobody.Kv.GetAsync("a"));
        Assert.Equal((StatusCode.InvalidArgument, "unauthenticated"), (error.Status, error.Code));
        await root.Auth.AuthDisableAsync(new());
        await nobody.Kv.GetAsync("a");
        await root.Kv.PutAsync("a", "3");
    }

    /// <summary>Their streams were opened without a user, and continue with their own user.</summary>
    [Fact]
    public async Task Services_with_credentials_go_on_when_access_begins_to_be_checked()
    {
        await using var server = await AuthServer.StartAsync();
        await using var root = server.Client("root", "root");
        await PublishAsync("one");
        await using var service = server.Client("svc", "svc");
        await using var subscription = service.Subscribe(new ConfigurationView("demo", "prod"));
        await subscription.WaitForServerAsync(TestContext.Current.CancellationToken);
        await using var registration = await service.Registry.RegisterAsync(
            new()
            {
                Service = "shop",
                Id = "s1",
                Endpoints = [new("http", "10.0.0.1", 80)],
            },
            new() { DrainTime = TimeSpan.Zero },
            TestContext.Current.CancellationToken
        );

        var seen = SeenAsync();

        await root.Auth.UserAddAsync(new() { Name = "root", Password = "root" });
        await root.Auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await root.Auth.UserAddAsync(new() { Name = "svc", Password = "svc" });
        await root.Auth.RoleAddAsync(new() { Name = "svc" });
        await root.Auth.UserGrantRoleAsync(new() { User = "svc", Role = "svc" });
        await root.GrantPermissionAsync("svc", new(KeyAccess.ReadWrite, KeyRange.Prefix("/concord/")));
        await root.Auth.AuthEnableAsync(new());
        await PublishAsync("two");

        await Wait.UntilAsync(() => subscription.Current!.Settings["k"] == "two", "the new value has come");
        await registration
            .SetStateAsync(InstanceState.Warning, "slow", TestContext.Current.CancellationToken)
            .WaitAsync(Wait.Bound, TestContext.Current.CancellationToken);
        var instance = Assert.Single(
            (
                await service.Registry.ListInstancesAsync(
                    InstanceFilter.Of("shop"),
                    TestContext.Current.CancellationToken
                )
            ).Instances
        );
        Assert.Equal((registration.Generation, "slow"), (instance.Generation, instance.Reason));
        Assert.DoesNotContain(
            InstanceState.Critical,
            await seen.WaitAsync(Wait.Bound, TestContext.Current.CancellationToken)
        );

        // What callers saw of the instance until it became slow.
        async Task<List<InstanceState>> SeenAsync()
        {
            var states = new List<InstanceState>();
            await foreach (
                var news in root.Registry.WatchAsync(InstanceFilter.Of("shop"), TestContext.Current.CancellationToken)
            )
            {
                states.AddRange(
                    (news as ServiceWatchEvent.Changed)?.Set.Select(one => one.State)
                        ?? (news as ServiceWatchEvent.Full)?.View.Instances.Select(one => one.State)
                        ?? []
                );
                if (states.Contains(InstanceState.Warning))
                {
                    break;
                }
            }

            return states;
        }

        async Task PublishAsync(string value)
        {
            await root.Configs.EditDraftAsync(
                ConfigurationPath.Parse("demo/prod"),
                new DraftEdit { Set = new Dictionary<string, string> { ["k"] = value } },
                "ann"
            );
            await root.Configs.PublishAsync([new ReleaseTarget("demo", "prod")], new() { Author = "ann" });
        }
    }

    [Fact]
    public async Task An_anonymous_watch_ends_when_access_control_is_switched_on()
    {
        await using var server = await AuthServer.StartAsync();
        await using var root = server.Client("root", "root");
        await using var nobody = new ConcordClient(server.Url);
        await using var watch = nobody
            .Kv.WatchAsync(KeyRange.Single("a"), cancellationToken: TestContext.Current.CancellationToken)
            .GetAsyncEnumerator(TestContext.Current.CancellationToken);
        var next = watch.MoveNextAsync().AsTask();
        await root.Auth.UserAddAsync(new() { Name = "root", Password = "root" });
        await root.Auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await root.Auth.AuthEnableAsync(new());

        var error = await Assert.ThrowsAsync<ConcordServerException>(() =>
            next.WaitAsync(Wait.Bound, TestContext.Current.CancellationToken)
        );
        Assert.Contains("user name is empty", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_password_is_not_printed()
    {
        var options = new ConcordClientOptions { Credentials = new("alice", "s3cret") };
        Assert.DoesNotContain("s3cret", options.ToString(), StringComparison.Ordinal);
        Assert.Equal(
            ("a", "b:c"),
            (ConcordCredentials.Parse("a:b:c")!.User, ConcordCredentials.Parse("a:b:c")!.Password)
        );
        Assert.Equal("p", ConcordCredentials.Parse("a", "p")!.Password);
        Assert.Null(ConcordCredentials.Parse(""));
        Assert.Throws<FormatException>(() => ConcordCredentials.Parse("a"));
        Assert.Throws<FormatException>(() => ConcordCredentials.Parse(":p"));
    }

    private static async Task<string> NextAsync(IAsyncEnumerator<KvWatchEvent> watch)
    {
        while (await watch.MoveNextAsync())
        {
            if (watch.Current is KvWatchEvent.Changed changed)
            {
                return changed.Changes[^1].Current!.Value.ToString();
            }
        }

        throw new InvalidOperationException("The watch ended.");
    }
}
