using Concord.Client;
using Concord.Client.Configs;
using Concord.Configuration.Encryption;
using Concord.Configuration.Storage;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Settings;
using Concord.Tests.Auth;

namespace Concord.Tests.Contract;

/// <summary>
/// What every protocol that delivers configuration must do. A protocol joins with a subclass that reads and follows
/// <c>orders/prod</c> at a real server. Settings are written as <c>a=1 b=2</c>.
/// </summary>
public abstract class ReaderContract : IAsyncLifetime
{
    protected const string Missing = "(missing)";

    private protected AuthServer Server { get; private set; } = null!;

    protected ConcordClient Root { get; private set; } = null!;

    protected virtual CompatibleOptions Adapters => new();

    protected static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_read_has_all_layers_with_their_references_and_no_drafts_or_foreign_overlays()
    {
        await PublishAsync("shared/default", "host=db\nport=1");
        await ImportSharedAsync();
        await PublishAsync("orders/default", "port=2\nurl=${host}/${port}");
        await PublishAsync("orders/prod", "port=3");
        await PublishAsync("orders/prod@zone=eu", "port=4");
        await DraftAsync("orders/prod", "port=5");

        Assert.Equal("host=db port=3 url=db/3", await ReadAsync());
    }

    [Fact]
    public async Task A_read_sees_each_acknowledged_release()
    {
        Assert.Equal(Missing, await ReadAsync());
        await PublishAsync("orders/default", "a=1");
        Assert.Equal("a=1", await ReadAsync());
        await PublishAsync("orders/default", "b=2");
        Assert.Equal("b=2", await ReadAsync());
        await Root.Configs.RollbackAsync(1, [], new() { Author = "ann", Message = "back" });
        Assert.Equal("a=1", await ReadAsync());
        await PublishAsync("orders/default", null);
        Assert.Equal(Missing, await ReadAsync());
    }

    [Fact]
    public async Task A_change_is_seen_although_the_release_counter_stays()
    {
        await PublishAsync("orders/default", "a=1");
        await PublishAsync("orders/prod", "a=2");
        Assert.Equal("a=2", await ReadAsync());

        await WriteAsync(new DeleteOperation(ConfigKeys.Heads("orders", "prod")));

        Assert.Equal("a=1", await ReadAsync());
    }

    [Fact]
    public async Task A_follower_gets_whole_releases_in_order_and_ends_with_the_last()
    {
        string[] releases = [.. Enumerable.Range(10, 12).Select(static i => $"a={i} k{i}=x")];
        await PublishAsync("orders/prod", releases[0].Replace(' ', '\n'));
        await using var views = FollowAsync().GetAsyncEnumerator(Cancellation);
        List<string> seen = [await NextAsync(views)];

        var publishing = PublishAllAsync();
        while (seen[^1] != releases[^1])
        {
            Assert.Contains(seen[^1], releases);
            seen.Add(await NextAsync(views));
        }

        await publishing;
        Assert.Subset(releases.ToHashSet(), seen.ToHashSet());
        Assert.Equal(seen.Order(StringComparer.Ordinal), seen);

        async Task PublishAllAsync()
        {
            foreach (var release in releases[1..])
            {
                await PublishAsync("orders/prod", release.Replace(' ', '\n'));
            }
        }
    }

    [Fact]
    public async Task A_follower_gets_the_releases_of_a_new_import()
    {
        await PublishAsync("shared/default", "s=1");
        await PublishAsync("orders/default", "a=1");
        await using var views = FollowAsync().GetAsyncEnumerator(Cancellation);
        Assert.Equal("a=1", await NextAsync(views));

        await ImportSharedAsync();
        Assert.Equal("a=1 s=1", await NextAsync(views));
        await PublishAsync("shared/default", "s=2");
        Assert.Equal("a=1 s=2", await NextAsync(views));
    }

    [Fact]
    public async Task Secrets_are_delivered_as_their_values()
    {
        await PublishSecretAsync("open-1");
        Assert.Equal("a=open-1", await ReadAsync());

        await using var views = FollowAsync().GetAsyncEnumerator(Cancellation);
        Assert.Equal("a=open-1", await NextAsync(views));
        await PublishAsync("orders/prod", "a=open-2");
        Assert.Equal("a=open-2", await NextAsync(views));
    }

    public async ValueTask InitializeAsync()
    {
        Server = await AuthServer.EnabledAsync(options =>
            options with
            {
                Secrets = new() { Key = LocalMasterKey.Generate() },
                ListenRedisUrls = [new("redis://127.0.0.1:0")],
                Compatible = Adapters,
            }
        );
        Root = Server.Client("root", "root");
    }

    public async ValueTask DisposeAsync()
    {
        await Root.DisposeAsync();
        await Server.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    /// <summary>The contract says what readers get when they are locked out, or lose a configuration.</summary>
    private static PublishOptions Harmful =>
        new()
        {
            Author = "ann",
            Message = "test",
            Confirm = ["lock-out", "delete"],
        };

    protected abstract Task<string> ReadAsync(string user = "root");

    /// <summary>The present settings, then those after each change.</summary>
    protected abstract IAsyncEnumerable<string> FollowAsync(string user = "root");

    protected static string Text(IEnumerable<KeyValuePair<string, string>> settings) =>
        string.Join(' ', settings.Select(static one => $"{one.Key}={one.Value}").Order(StringComparer.Ordinal));

    protected static async Task<string> NextAsync(IAsyncEnumerator<string> views)
    {
        Assert.True(await views.MoveNextAsync());
        return views.Current;
    }

    protected async Task PublishSecretAsync(string value, string application = "orders")
    {
        await Root.Configs.PutDraftAsync(
            new(application, "prod"),
            new(DocumentFormat.Properties, $"a={value}") { SecretKeys = ["a"] },
            "ann"
        );
        await Root.Configs.PublishAsync([new(application, "prod")], Harmful);
    }

    protected Task ImportSharedAsync() => PublishAsync("orders/default/imports", "shared", DocumentFormat.Text);

    protected async Task PublishAsync(string path, string? content, DocumentFormat format = DocumentFormat.Properties)
    {
        var drafted = await DraftAsync(path, content, format);
        await Root.Configs.PublishAsync([new(drafted.Application, drafted.Environment)], Harmful);
    }

    protected async Task WriteAsync(Operation operation)
    {
        var write = new WriteCommand(operation) { Caller = Caller.Server };
        Assert.True((await Server.Server.Replica.ProposeAsync(write, Cancellation)).IsOk);
    }

    private async Task<ConfigurationPath> DraftAsync(
        string path,
        string? content,
        DocumentFormat format = DocumentFormat.Properties
    )
    {
        Assert.True(ConfigurationPath.TryParse(path, out var parsed, out _));
        await Root.Configs.PutDraftAsync(parsed, content is null ? null : new(format, content), "ann");
        return parsed;
    }
}
