using Concord.Configuration.Releases;
using Concord.Configuration.Releases.Impacts;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Microsoft.Extensions.Logging.Abstractions;
using static Concord.Tests.Configs.ConfigCentre;

namespace Concord.Tests.Configs;

public sealed class PreviewTests : IAsyncDisposable
{
    private readonly ConfigCentre _centre = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Fact]
    public async Task Each_instance_is_counted_for_the_view_that_it_gets()
    {
        await _centre.ReleaseAsync("orders/default", "a=1");
        await _centre.ReleaseAsync("orders/dev", "a=own");
        await _centre.ReleaseAsync("orders/prod@zone=eu", "url=x${a}");
        await _centre.ReleaseAsync("orders/prod@v=2", "b=1");
        await _centre.PutAsync("orders/default", "a=2");

        var preview = await PreviewAsync(
            "orders/default",
            Key("orders", "production", "host=1"),
            Key("orders", "prod", "zone=us"),
            Key("orders", "prod", "v=2,zone=eu"),
            Key("orders", "prod", "", release: 1),
            Key("orders", "dev"),
            Key("orders", "qa")
        );

        Assert.Equal(
            [
                "orders/prod 2, orders/prod@v=2 0, orders/default 0, orders/qa 1: a 1>2",
                "orders/prod@zone=eu 0, orders/prod@v=2,zone=eu 1: a 1>2, url x1>x2",
            ],
            preview
        );
    }

    [Fact]
    public async Task A_removed_overlay_and_a_replaced_list_show_what_is_lost()
    {
        await _centre.ReleaseAsync("orders/default", "hosts[0]=a\nhosts[1]=b");
        await _centre.ReleaseAsync("orders/prod@v=2", "hosts[0]=c");
        await _centre.Drafts.PutAsync(Path("orders/prod@v=2"), null, "ann", Stop);
        await EditAsync("hosts:0", keepsLists: false);

        Assert.Equal(
            ["orders/prod 0: hosts:0 a>new, hosts:1 b>", "orders/prod@v=2 0: hosts:0 c>new"],
            await PreviewAsync("orders/prod")
        );
    }

    [Fact]
    public async Task The_repair_of_an_unreadable_head_has_a_preview()
    {
        await _centre.ReleaseAsync("orders/prod", "a=1");
        await _centre.WriteAsync(ConfigKeys.Head(Path("orders/prod")), "?"u8.ToArray());
        await _centre.PutAsync("orders/prod", "a=2");

        Assert.Equal(["orders/prod 0: a >2"], await PreviewAsync("orders/prod"));
    }

    [Theory]
    [InlineData(null, "")]
    [InlineData(ConfigFormat.Json, """{"db": {"x": 1}}""")]
    [InlineData(ConfigFormat.Yaml, "db:\n  x: 1 # kept")]
    [InlineData(ConfigFormat.Toml, "[db]\nx = 1")]
    [InlineData(ConfigFormat.Properties, "db.x=1")]
    [InlineData(ConfigFormat.Ini, "[db]\nx=1")]
    [InlineData(ConfigFormat.Env, "db__x=1")]
    public async Task Editing_elements_of_an_inherited_list_keeps_the_others(ConfigFormat? format, string own)
    {
        await _centre.PutAsync(
            "orders/default",
            ConfigFormat.Yaml,
            "z: 1\ndb: {hosts: [a, {name: b, ports: [1, 2]}, 'c \"${z}']}"
        );
        await _centre.PublishAsync("orders/default");
        if (format is not null)
        {
            await _centre.PutAsync("orders/prod", format.Value, own);
            await _centre.PublishAsync("orders/prod");
        }

        await EditAsync("db.hosts.1.name", keepsLists: true);
        var draft = await EditAsync("db:hosts:0", keepsLists: true);

        // A copy in .properties has no numbers. The other formats without types need no copy.
        var retyped = format == ConfigFormat.Properties ? ", db:hosts:1:ports:0 1>1, db:hosts:1:ports:1 2>2" : "";
        Assert.Equal(
            [$"orders/prod 0: db:hosts:0 a>new, db:hosts:1:name b>new{retyped}"],
            await PreviewAsync("orders/prod")
        );
        Assert.Equal(
            format is not (ConfigFormat.Ini or ConfigFormat.Env),
            draft.Record.Content!.Contains("${z}", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_list_that_the_format_cannot_express_is_not_copied()
    {
        await _centre.PutAsync("orders/default", ConfigFormat.Yaml, "hosts: [a, null]");
        await _centre.PublishAsync("orders/default");
        await _centre.PutAsync("orders/prod", "x=1");

        await ConfigErrors.Of(() => EditAsync("hosts:0", keepsLists: true), ConfigErrorCode.CannotEdit, "set");
    }

    private Task<StoredDraft> EditAsync(string key, bool keepsLists) =>
        _centre.Drafts.EditAsync(Path("orders/prod"), [new(key, "new")], [], null, "ann", Stop, keepsLists: keepsLists);

    private async Task<IEnumerable<string>> PreviewAsync(string target, params ViewKey[] instances)
    {
        var releases = new ConfigReleases(_centre.Store, _centre.Time, NullLogger<ConfigReleases>.Instance)
        {
            Pipeline = ChangePipeline.Default with
            {
                Census = () =>
                    Task.FromResult(
                        new InstanceCensus(
                            wanted => instances.Where(wanted).Select(static one => new CountedInstance(one)),
                            []
                        )
                    ),
            },
        };
        var outcome = await releases.PublishAsync(
            [Target(target)],
            new("ann", "", DryRun: true) { WithPreview = true },
            Stop
        );
        return outcome.Plan.Preview!.Groups.Select(group =>
            string.Join(", ", group.Views.Select(view => $"{view.Name} {view.Instances}"))
            + ": "
            + string.Join(", ", group.Changes.Select(one => $"{one.Key} {one.Old}>{one.New}"))
        );
    }
}
