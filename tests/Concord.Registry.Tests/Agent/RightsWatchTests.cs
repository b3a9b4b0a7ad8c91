using System.Net;
using Concord.Agent;
using Concord.Agent.Cache;
using Concord.Cli.Access;
using Concord.Client.Kv;
using Concord.Protocol.V1;
using Concord.Tests.Auth;
using Concord.Tests.Client;

namespace Concord.Tests.Agent;

public sealed class RightsWatchTests : IDisposable
{
    private readonly AgentFolder _folder = new();

    private static CancellationToken Patience => new CancellationTokenSource(Wait.Bound).Token;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task The_end_of_a_share_deletes_the_remembered_answers()
    {
        await using var server = await AuthServer.EnabledAsync();
        await using var root = server.Client("root", "root");
        await using var alice = server.Client("alice", "alice");
        await root.Identities.GrantRightAsync(
            new()
            {
                Role = "r",
                Right = "read",
                Target = "shop/prod",
            },
            cancellationToken: Patience
        );
        foreach (var application in (string[])["shop", "platform"])
        {
            await root.Configs.PutDraftAsync(
                new(application, "prod"),
                new(Concord.Client.Configs.DocumentFormat.Properties, "a=1"),
                "ann"
            );
        }

        await root.Configs.PublishAsync([new("shop", "prod")], new() { Author = "ann", Message = "m" });
        var store = _folder.OpenStore(Options());
        using var rights = new RightsWatch(alice, store, TimeProvider.System);
        await rights.LookAsync(Patience);
        store.Remember("ConfigView", new ViewId(), new EffectiveConfiguration());
        await root.Sharing.ShareAsync("platform", "shop", "ann");
        await rights.LookAsync(Patience);
        Assert.NotNull(store.Recall("ConfigView", new ViewId(), EffectiveConfiguration.Parser));

        await root.Sharing.UnshareAsync("platform", "shop", "ann");
        await rights.LookAsync(Patience);

        Assert.Null(store.Recall("ConfigView", new ViewId(), EffectiveConfiguration.Parser));
    }

    [Fact]
    public async Task A_lost_right_does_not_end_an_agent_whose_answers_were_deleted_by_hand()
    {
        await using var server = await AuthServer.EnabledAsync();
        await using var root = server.Client("root", "root");
        await using var alice = server.Client("alice", "alice");
        await root.GrantPermissionAsync("r", new(KeyAccess.Read, KeyRange.Prefix("/concord/")), Patience);
        var store = _folder.OpenStore(Options());
        using var rights = new RightsWatch(alice, store, TimeProvider.System);
        await rights.LookAsync(Patience);
        Directory.Delete(Path.Combine(_folder.FullName, "answers"), recursive: true);
        await root.Auth.UserRevokeRoleAsync(new() { Name = "alice", Role = "r" }, cancellationToken: Patience);

        await rights.LookAsync(Patience);

        Assert.Equal(1, store.Era);
        store.Remember("ConfigView", new ViewId(), new EffectiveConfiguration());
        Assert.NotNull(store.Recall("ConfigView", new ViewId(), EffectiveConfiguration.Parser));
    }

    private AgentOptions Options() =>
        new()
        {
            Name = "a",
            Endpoints = [],
            Listen = new(IPAddress.Loopback, 0),
            GossipListen = new(IPAddress.Loopback, 0),
            DataDir = _folder.FullName,
        };
}
