using Concord.Agent;
using Concord.Agent.Cache;
using Concord.Agent.Forwarding;
using Concord.Cli.Access;
using Concord.Client;
using Concord.Client.Kv;
using Concord.Protocol.V1;
using Concord.Tests.Auth;
using Concord.Tests.Client;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Agent;

/// <summary>How the permissions of the agent's user affect the processes of its host.</summary>
public sealed class AgentAccessTests : IAsyncLifetime
{
    private readonly AgentFolder _folder = new();
    private AuthServer _server = null!;
    private ConcordClient _root = null!;

    private static CancellationToken Patience => new CancellationTokenSource(Wait.Bound).Token;

    public async ValueTask InitializeAsync()
    {
        _server = await AuthServer.EnabledAsync();
        _root = _server.Client("root", "root");
        await _root.GrantPermissionAsync("r", new(KeyAccess.Read, KeyRange.Prefix("/concord/")));
    }

    public async ValueTask DisposeAsync()
    {
        await _root.DisposeAsync();
        await _server.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Their_watches_go_on_when_the_agents_token_is_void()
    {
        await using var client = _server.Client("alice", "alice");
        using var watches = Watches(client);
        using var reader = watches.Open(new() { Service = "shop" });
        Assert.NotNull((await reader.NextAsync(Patience)).Full);

        await _root.Auth.UserChangePasswordAsync(new() { Name = "alice", Password = "alice" });
        await _root.Registry.RegisterPersistentAsync(
            new()
            {
                Service = "shop",
                Id = "a",
                Endpoints = [new("http", "10.0.0.1", 80)],
            },
            cancellationToken: Patience
        );

        WatchServicesResponse news;
        do
        {
            news = await reader.NextAsync(Patience);
        } while (!(news.Full?.Instances ?? news.Delta?.Set ?? []).Any(one => one.Id == "a"));
    }

    [Fact]
    public async Task Processes_get_the_refusal_when_a_permission_is_revoked_and_no_answer_is_kept()
    {
        await using var client = _server.Client("alice", "alice");
        using var watches = Watches(client);
        using var reader = watches.Open(new() { Service = "shop" });
        Assert.NotNull((await reader.NextAsync(Patience)).Full);
        var answers = Path.Combine(_folder.FullName, "answers");
        await Wait.UntilAsync(() => Directory.EnumerateFiles(answers).Any(), "the view is remembered");

        await _root.RevokePermissionAsync("r", KeyRange.Prefix("/concord/"));

        var refusal = await Assert.ThrowsAsync<RpcException>(async () =>
        {
            while (true)
            {
                await reader.NextAsync(Patience);
            }
        });
        Assert.Equal(StatusCode.PermissionDenied, refusal.StatusCode);
        await Wait.UntilAsync(() => !Directory.EnumerateFiles(answers).Any(), "nothing is remembered");
    }

    /// <summary>With JWT, a burst of changes to other users can outdate both tokens of one call.</summary>
    [Theory]
    [InlineData("etcdserver: revision of auth store is old", true)]
    [InlineData("etcdserver: user name is empty", false)]
    public async Task An_outdated_token_is_no_loss_of_rights(string reason, bool isKept)
    {
        await using var client = _server.Client("alice", "alice");
        var store = _folder.OpenStore(Options("alice"));
        var upstream = new Upstream(
            TestAdmission.Create(),
            client,
            Options("alice"),
            store,
            new(NullLogger<AgentLog>.Instance)
        );
        store.Remember("ConfigView", new ViewId(), new EffectiveConfiguration());
        var refusal = new ConcordServerException(
            StatusCode.InvalidArgument,
            new() { Message = reason },
            new RpcException(new Status(StatusCode.InvalidArgument, reason))
        );

        upstream.Refused("ConfigView", new ViewId(), refusal);

        Assert.Equal(isKept, store.Recall("ConfigView", new ViewId(), EffectiveConfiguration.Parser) is not null);
        Assert.Equal(!isKept, Upstream.IsAboutRights(refusal));
        Assert.Equal(
            isKept ? StatusCode.Unavailable : StatusCode.InvalidArgument,
            Upstream.Translate(refusal).StatusCode
        );
    }

    [Theory]
    [InlineData("permission")]
    [InlineData("role")]
    [InlineData("user")]
    [InlineData("access")]
    public async Task What_the_user_may_no_longer_read_is_forgotten_although_no_process_asks(string change)
    {
        if (change == "access")
        {
            await _root.Auth.AuthDisableAsync(new(), cancellationToken: Patience);
        }

        await using var client = _server.Client("alice", "alice");
        var store = _folder.OpenStore(Options("alice"));
        using var rights = new RightsWatch(client, store, TimeProvider.System);
        await rights.LookAsync(Patience);
        store.Remember("ConfigView", new ViewId(), new EffectiveConfiguration());

        // The agent keeps its answers when this user gets more rights, or when other users change.
        await _root.GrantPermissionAsync("r", new(KeyAccess.Read, KeyRange.Prefix("more/")), Patience);
        await _root.Auth.UserAddAsync(new() { Name = "newcomer", Password = "newcomer" }, cancellationToken: Patience);
        await rights.LookAsync(Patience);
        Assert.NotNull(store.Recall("ConfigView", new ViewId(), EffectiveConfiguration.Parser));

        await (
            change switch
            {
                "permission" => _root.RevokePermissionAsync("r", KeyRange.Prefix("/concord/"), Patience),
                "role" => _root
                    .Auth.UserRevokeRoleAsync(new() { Name = "alice", Role = "r" }, cancellationToken: Patience)
                    .ResponseAsync,
                "user" => _root
                    .Auth.UserDeleteAsync(new() { Name = "alice" }, cancellationToken: Patience)
                    .ResponseAsync,
                _ => _root.Auth.AuthEnableAsync(new(), cancellationToken: Patience).ResponseAsync,
            }
        );
        await rights.LookAsync(Patience);

        Assert.Null(store.Recall("ConfigView", new ViewId(), EffectiveConfiguration.Parser));
    }

    /// <param name="wasRefused">A refusal has deleted the saved permissions together with the answers.</param>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_right_that_was_taken_away_while_the_agent_did_not_run_is_noticed_at_its_start(bool wasRefused)
    {
        await using var client = _server.Client("alice", "alice");
        var store = _folder.OpenStore(Options("alice"));
        using var earlier = new RightsWatch(client, store, TimeProvider.System);
        await earlier.LookAsync(Patience);
        if (wasRefused)
        {
            store.Forbid("ConfigView", new ViewId { Application = "other" });
        }

        store.Remember("ConfigView", new ViewId(), new EffectiveConfiguration());
        await _root.RevokePermissionAsync("r", KeyRange.Prefix("/concord/"), Patience);

        await using var agent = await StartAsync("alice");

        await Wait.UntilAsync(
            () => store.Recall("ConfigView", new ViewId(), EffectiveConfiguration.Parser) is null,
            "the answer is deleted"
        );
    }

    /// <summary>The processes send no user, and the agent adds its own.</summary>
    [Fact]
    public async Task Their_instances_and_configurations_go_on_when_access_begins_to_be_checked()
    {
        await _root.Auth.AuthDisableAsync(new(), cancellationToken: Patience);
        await PublishAsync("one");
        await using var agent = await StartAsync("root");
        await using var process = new ConcordClient($"http://{agent.Address}");
        await using var instance = await process.Registry.RegisterAsync(
            new()
            {
                Service = "shop",
                Id = "a",
                Endpoints = [new("http", "10.0.0.1", 80)],
            },
            cancellationToken: Patience
        );
        await using var configuration = process.Subscribe(new("shop", "prod"));
        await configuration.WaitForServerAsync(Patience);

        await _root.Auth.AuthEnableAsync(new(), cancellationToken: Patience);
        await PublishAsync("two");

        await Wait.UntilAsync(() => configuration.Current!.Settings["key"] == "two", "the new release is there");
        await instance.SetStateAsync(Concord.Client.Registry.InstanceState.Warning, "checked", Patience);
        Assert.False(instance.Completion.IsCompleted);
    }

    [Fact]
    public async Task A_configuration_that_continues_on_a_new_stream_is_remembered_again_after_a_refusal()
    {
        await PublishAsync("one");
        await _root.RevokePermissionAsync("r", KeyRange.Prefix("/concord/"));
        await _root.GrantPermissionAsync("r", new(KeyAccess.Read, KeyRange.Prefix("/concord/config/heads/shop/")));
        await using var agent = await StartAsync("alice");
        await using var process = new ConcordClient($"http://{agent.Address}");
        var configs = new Concord.Protocol.V1.Configs.ConfigsClient(process.Invoker);
        var subscribe = new WatchConfigRequest.Types.Subscribe
        {
            Subscription = 1,
            View = new() { Application = "shop", Environment = "prod" },
        };
        var store = agent.Services.GetRequiredService<AnswerStore>();

        // Each round continues from the one before. The refusal may arrive before or after the other answer.
        for (var round = 0; round < 5; round++)
        {
            using var call = configs.Watch(cancellationToken: Patience);
            var forbidden = new ViewId { Application = $"other{round}", Environment = "prod" };
            await call.RequestStream.WriteAsync(
                new()
                {
                    Subscribe = new() { Subscription = 2, View = forbidden },
                },
                Patience
            );
            await call.RequestStream.WriteAsync(new() { Subscribe = subscribe }, Patience);
            await NextAsync(call.ResponseStream);
            await NextAsync(call.ResponseStream);

            await PublishAsync($"release {round}");
            await NextAsync(call.ResponseStream);

            var known = store.Recall("ConfigView", subscribe.View, EffectiveConfiguration.Parser);
            Assert.Equal((round + 1, $"release {round}"), (store.Era, known?.Settings[0].Value));
            (subscribe.KnownVersion, subscribe.KnownRevision) = (known!.Version, known.Revision);
        }

        static async Task NextAsync(IAsyncStreamReader<WatchConfigResponse> answers)
        {
            var patience = Patience;
            do
            {
                Assert.True(await answers.MoveNext(patience));
            } while (answers.Current.Heartbeat is not null);
        }
    }

    private Task<AgentProcess> StartAsync(string user) =>
        AgentProcess.StartAsync(Options(user), NullLoggerFactory.Instance, Patience);

    private AgentOptions Options(string user) =>
        new()
        {
            Name = "a",
            Endpoints = [new(_server.Url)],
            Listen = new(System.Net.IPAddress.Loopback, 0),
            GossipListen = new(System.Net.IPAddress.Loopback, 0),
            DataDir = _folder.FullName,
            Credentials = new(user, user),
        };

    private async Task PublishAsync(string value)
    {
        await _root.Configs.EditDraftAsync(
            Concord.Client.Configs.ConfigurationPath.Parse("shop/prod"),
            new() { Set = new Dictionary<string, string> { ["key"] = value } },
            "test",
            cancellationToken: Patience
        );
        await _root.Configs.PublishAsync([new("shop", "prod")], new() { Author = "test" }, Patience);
    }

    private SharedWatches Watches(ConcordClient client)
    {
        var options = new AgentOptions
        {
            Name = "a",
            Endpoints = [],
            Listen = new(System.Net.IPAddress.Loopback, 0),
            GossipListen = new(System.Net.IPAddress.Loopback, 0),
            DataDir = _folder.FullName,
            Credentials = client.Options.Credentials,
        };
        var log = new AgentLog(NullLogger.Instance);
        var store = _folder.OpenStore(options);
        return new(new Upstream(TestAdmission.Create(), client, options, store, log), store, TimeProvider.System);
    }
}
