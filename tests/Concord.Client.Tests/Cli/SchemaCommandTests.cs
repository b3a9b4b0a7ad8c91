using System.Text;
using Concord.Configuration.Encryption;
using Concord.Tests.Auth;
using Grpc.Core;

namespace Concord.Tests.Cli;

/// <summary>Schemas and previews from the command line, against a real server with access control.</summary>
public sealed class SchemaCommandTests : IAsyncLifetime
{
    private const string Schema = """{"properties": {"port": {"type": "integer", "maximum": 99}}}""";

    private AuthServer _server = null!;

    public async ValueTask InitializeAsync() =>
        _server = await AuthServer.EnabledAsync(options =>
            options with
            {
                Secrets = new() { Key = LocalMasterKey.Generate() },
            }
        );

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    public async Task Owners_manage_a_schema_and_publishers_must_keep_to_it()
    {
        await ReleaseAsync("orders/prod", "port=100");
        await RunAsync("alice", "schema get orders", 6);
        await RunAsync("root", "role grant-config r publish orders");
        await RunAsync("alice", "schema put orders --file -", 6);
        await RunAsync("alice", "schema check ordres --file -", 6);
        await RunAsync("root", "schema check ordres --file -", 4);
        Assert.Matches(
            "port must be at most 99 +maximum +orders/prod/application +1",
            await RunAsync("alice", "schema check orders --file -", 2)
        );

        await RunAsync("root", "role grant-config r owner orders");
        await RunAsync("alice", "schema put orders --file -");
        Assert.Equal(Schema, await RunAsync("alice", "schema get orders"));
        await RunAsync("alice", "config put orders/prod port=101");
        Assert.Matches("rule 'maximum'", await RunAsync("alice", "config publish orders/prod -m x", 2));
        await RunAsync("alice", "schema delete orders");
        await RunAsync("alice", "schema get orders", 4);
    }

    [Fact]
    public async Task A_preview_counts_instances_and_shows_only_what_the_publisher_may_read()
    {
        await ReleaseAsync("orders/default", "base=1");
        await ReleaseAsync("orders/hidden", "port=7${base}");
        await RunAsync("root", "schema put orders --file -");
        await RunAsync("root", "role grant-config r publish orders/default");
        await using var client = _server.Client("root", "root");
        await client.Subscribe(new("orders", "hidden")).WaitForServerAsync(TestContext.Current.CancellationToken);
        await RunAsync("root", "config put orders/default base=2");

        Assert.Matches(
            @"orders/hidden  1 instance\s+~ base  1 → 2\s+~ port  71 → 72",
            await RunAsync("root", "config publish orders/default --dry-run")
        );
        var restricted = await RunAsync("alice", "config publish orders/default --dry-run");
        Assert.Matches("views that you may not read", restricted);

        await RunAsync("root", "config put orders/default base=22");
        Assert.DoesNotMatch(
            "hidden|port",
            restricted + await RunAsync("alice", "config publish orders/default -m x", 2)
        );
    }

    [Fact]
    public async Task Secrets_are_checked_but_never_shown_guessed_or_copied()
    {
        await ReleaseAsync("orders/default", "port=hunter2 hosts:0=hunter3 --secret");
        await RunAsync("root", "role grant-config r publish orders");
        var shown = await RunAsync("root", "schema check orders --file -", 2);
        Assert.Matches("not fully checked", await RunAsync("alice", "schema check orders --file -"));

        await RunAsync("root", "schema put orders --file -");
        await RunAsync("root", "config put orders/default port=hunter4");
        shown += await RunAsync("alice", "config publish orders/default -m x", 2);
        await RunAsync("root", "config put orders/default port=+000042 url=host:${port}");
        shown += await RunAsync("alice", "config publish orders/default --dry-run");
        Assert.Matches(@"\+ url +host:\(secret-", shown);
        Assert.DoesNotMatch(@"hunter|\+000042", shown);

        var configs = new Protocol.V1.Configs.ConfigsClient(await _server.AsAsync("root"));
        var edit = configs.EditDraftAsync(
            new()
            {
                Id = new() { Application = "orders", Environment = "prod" },
                Set = { ["hosts:1"] = "b" },
                KeepLists = true,
            },
            cancellationToken: TestContext.Current.CancellationToken
        );
        Assert.Matches("has secrets", (await Assert.ThrowsAsync<RpcException>(() => edit.ResponseAsync)).Message);
    }

    private async Task ReleaseAsync(string target, string settings)
    {
        await RunAsync("root", $"config put {target} {settings}");
        await RunAsync("root", $"config publish {target} -m x");
    }

    private async Task<string> RunAsync(string user, string command, int exitCode = 0)
    {
        var start = new CliStart
        {
            Endpoint = _server.Url,
            Input = Encoding.UTF8.GetBytes(Schema),
            Time = TimeProvider.System,
        };
        var run = await start.RunAsync([.. command.Split(' '), "--user", $"{user}:{user}"]);
        Assert.True(run.ExitCode == exitCode, $"{command}: {run}");
        return run.Out + run.Error;
    }
}
