using Concord.Configuration.Drafts;
using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Tests.Incidents;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Configs;

/// <summary>Shop imports common. Eve may not read common, and Bob may not read shop.</summary>
public sealed class UnreadableLayerTests
{
    private static readonly ConfigPath Dev = ConfigCentre.Path("shop/dev");

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("ann", "hosts:0=x hosts:1=inner")]
    [InlineData("eve", "hosts:0=x")]
    public async Task A_list_is_copied_only_for_a_user_who_may_read_it(string user, string expected)
    {
        await using var centre = await StartAsync("hosts[0]=a\nhosts[1]=inner", "a=1");
        var drafts = new ConfigDrafts(StoreOf(centre, user), centre.Time);

        var draft = await drafts.EditAsync(Dev, [new("hosts:0", "x")], ["a"], null, user, Stop);

        var settings = FlatSettings.Of(draft.Record.Document!.Parse(Dev.Name));
        Assert.Equal(expected, string.Join(' ', settings.Select(static one => $"{one.Key}={one.Value.Text}")));
    }

    [Theory]
    [InlineData("ann", true)]
    [InlineData("eve", false)]
    public async Task A_lost_key_is_named_only_to_a_user_who_may_read_it(string user, bool isNamed)
    {
        await using var centre = await StartAsync("level.inner=WARN", "a=1");
        var drafts = new ConfigDrafts(StoreOf(centre, user), centre.Time);

        var draft = await drafts.EditAsync(Dev, [new("level", "DEBUG")], [], null, user, Stop);

        Assert.Equal(isNamed, draft.Notes.Any(static note => note.Contains("inner", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("ann", "'http:inner' for shop/dev")]
    [InlineData("bob", "a document that you may not read")]
    public async Task A_renamed_key_is_named_only_to_a_user_who_may_read_it(string user, string expected)
    {
        await using var centre = await StartAsync("a=1", "http.inner=9");
        var store = StoreOf(centre, user);
        var common = ConfigCentre.Path("common/default");
        await new ConfigDrafts(store, centre.Time).EditAsync(common, [new("Http:proxy", "p")], [], null, user, Stop);
        var releases = new ConfigReleases(store, centre.Time, NullLogger<ConfigReleases>.Instance);

        var refused = await Assert.ThrowsAsync<ConfigException>(() =>
            releases.PublishAsync([ConfigCentre.Target("common/default")], new(user, ""), Stop)
        );

        Assert.Equal([Harms.Reread], refused.Error.Confirm);
        Assert.Contains($" {expected}.", refused.Error.Message, StringComparison.Ordinal);
    }

    private static ConfigStore StoreOf(ConfigCentre centre, string user) =>
        centre.Store.For(IncidentRights.Request(centre, user));

    private static async Task<ConfigCentre> StartAsync(string common, string shop)
    {
        var centre = new ConfigCentre();
        await centre.ReleaseAsync("common/default", common);
        await centre.ReleaseAsync("shop/dev", shop);
        await centre.ImportAsync("shop/dev", "common");
        new IncidentRights().Install(centre);
        return centre;
    }
}
