using System.Text.Json.Nodes;
using Concord.Client;
using Concord.Configuration.Encryption;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Store;
using Concord.Tests.Approvals;
using Concord.Tests.Client;

namespace Concord.Tests.Secrets;

/// <summary>What an administrator can find out about a person who leaves.</summary>
public sealed class LeavingPersonTests : IAsyncLifetime
{
    private Team _team = null!;

    public async ValueTask InitializeAsync()
    {
        _team = await Team.StartAsync(static options =>
            options with
            {
                Secrets = new() { Key = LocalMasterKey.Generate() },
            }
        );
        await _team.OkAsync(
            "root",
            "config put cart/dev Db:Password=hunter-1 Api:Key=hunter-2 --secret",
            "config put cart/test Db:Password=hunter-3 --secret",
            "config publish cart/dev cart/test -m m",
            "role grant-config max read-secrets cart/dev"
        );
    }

    public ValueTask DisposeAsync() => _team.DisposeAsync();

    [Fact]
    public async Task A_reveal_of_one_key_shows_and_records_only_that_key()
    {
        Assert.Equal("hunter-1\n", await _team.OkAsync("max", "config get cart/dev db.password -o value --reveal"));
        var answer = await _team.RestAsync(
            "max",
            "POST",
            "/v1/rpc/Configs/GetEffective",
            """{"view":{"application":"cart","environment":"dev"},"secrets":"SECRET_ACCESS_REVEAL","revealedKey":"Api"}"""
        );

        Assert.Contains("hunter-2", answer.Body, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter-1", answer.Body, StringComparison.Ordinal);
        Assert.Equal(["max release 4: Db:Password", "max release 4: Api:Key"], Reads());
        await _team.RefusedAsync("eve", "config get cart/dev db.password -o value --reveal", "ermission denied");
    }

    [Fact]
    public async Task Tokens_masks_and_repeated_reads_leave_no_entry()
    {
        var token = JsonNode.Parse(await _team.OkAsync("root", "token create cart --role max -o json"))!["token"]!;
        await using var service = new ConcordClient(
            new ConcordClientOptions
            {
                Endpoints = [new(_team.Server.Url)],
                Credentials = ConcordCredentials.FromToken((string)token!),
            }
        );

        await service.Configs.GetEffectiveAsync(new("cart", "dev"));
        await _team.OkAsync("eve", "config get cart/dev");
        await _team.RestAsync("max", "GET", "/v1/apps/cart/dev/effective");
        await _team.RestAsync("max", "GET", "/v1/apps/cart/dev/effective");
        await _team.RestAsync("root", "GET", "/v1/apps/cart/test/effective");

        await Wait.UntilAsync(() => Reads().Count >= 2, "both people are recorded");
        Assert.Equal(["max release 4: Api:Key, Db:Password", "root release 4: Db:Password"], Reads().Order());
    }

    [Fact]
    public async Task The_read_of_a_rotated_secret_is_recorded_on_the_same_day()
    {
        await _team.RestAsync("max", "GET", "/v1/apps/cart/dev/effective");
        await _team.OkAsync("root", "config put cart/dev Api:Key=hunter-9 --secret", "config publish cart/dev -m m");

        var answer = await _team.RestAsync("max", "GET", "/v1/apps/cart/dev/effective");

        Assert.Contains("hunter-9", answer.Body, StringComparison.Ordinal);
        await Wait.UntilAsync(() => Reads().Distinct().Count() == 2, "the reads of both releases are recorded");
    }

    [Fact]
    public void No_key_is_cut_off_a_long_entry()
    {
        var keys = Enumerable.Range(0, 300).Select(static n => $"Partner{n}:Password").ToList();

        var entries = SecretReads.EntriesOf(new("a", "b"), 7, ShownSecrets.Of(keys.Select(static key => (key, "")))!);

        Assert.All(entries, static one => Assert.InRange(one.Detail.Length, 1, 1000));
        Assert.Equal(keys, entries.SelectMany(static one => one.Detail["release 7: ".Length..].Split(", ")));
    }

    [Fact]
    public async Task A_deletion_lists_the_drafts_schedules_and_readable_secrets_of_that_user_alone()
    {
        await _team.RestAsync(
            "root",
            "PUT",
            "/v1/apps/cart/default/configurations/imports/draft?format=json",
            """["shared"]"""
        );
        await _team.OkAsync(
            "root",
            "config put shared/default Token=hunter-4 --secret",
            "config put shared/dev Token=hunter-5 --secret",
            "config put shared/test Token=hunter-6 --secret",
            "config share shared --with cart",
            "config publish shared/default shared/dev shared/test cart/default -m m --emergency setup"
        );
        await _team.OkAsync("max", "config put orders/prod limit=9", "review request orders/prod -m m");
        await _team.OkAsync("amy", "review approve 1");
        await _team.OkAsync(
            "max",
            $"review publish 1 --at {DateTime.UtcNow.AddDays(2):yyyy-MM-ddTHH:mm:ssZ}",
            "config put cart/dev pool=1"
        );
        await _team.OkAsync("eve", "config put cart/dev other=1", "config put cart/test other=1");
        Assert.Equal(403, (int)(await _team.RestAsync("max", "POST", "/v1/rpc/Overview/GetHandover", "{}")).Status);

        var max = JsonNode.Parse(await _team.OkAsync("root", "user delete max -o json"))!;

        Assert.Equal(["cart/dev/application pool", "orders/prod/application limit"], Lines(max["drafts"]!));
        Assert.Equal(1, (int)Assert.Single(max["schedules"]!.AsArray())!["review"]!);
        Assert.Equal(
            [
                "cart/dev/application Api:Key Db:Password",
                "shared/default/application Token",
                "shared/dev/application Token",
            ],
            Lines(max["secrets"]!)
        );
        var eve = await _team.OkAsync("root", "user delete eve");
        Assert.Matches(@"drafts stay[^$]*cart/dev/application +other\s+cart/test/application +other\s*$", eve);
        await _team.RefusedAsync("eve", "config get cart/dev", "");

        static IEnumerable<string> Lines(JsonNode lists) =>
            lists.AsArray().Select(static one => $"{one!["configuration"]} {string.Join(' ', one["keys"]!.AsArray())}");
    }

    private List<string> Reads() =>
        [
            .. from entry in _team.Service<IStore>().View.Audit.Entries()
            where entry.Event.Action == "secret.reveal"
            select $"{entry.Event.User} {entry.Event.Detail}",
        ];
}
