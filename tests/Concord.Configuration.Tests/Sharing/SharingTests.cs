using System.Text.Json;
using Concord.Client.Configs;
using Concord.Configuration.Encryption;
using Concord.Tests.Approvals;
using Concord.Tests.Auth;
using Concord.Tests.Client;
using Concord.Tests.Redis;

namespace Concord.Tests.Sharing;

/// <summary>Olga owns platform. Dan develops shop, whose service is svc.</summary>
public sealed class SharingTests : IAsyncLifetime
{
    private const string Share = "config share platform --with sho*";
    private const string Unshare = "config unshare platform --with sho*";

    private Team _team = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_refusal_names_the_remedy_and_only_an_owner_can_apply_it()
    {
        await _team.RefusedAsync("svc", "config get shop/prod", "'concord config share platform --with shop'");
        await _team.OkAsync(
            "root",
            "role grant-config dan publish platform",
            "role grant-config dan owner platform/prod"
        );
        await _team.RefusedAsync("dan", Share, "may not use the right owner on platform");
        await _team.ShowsAsync("olga", $"{Share} --dry-run", "would be shared");
        await _team.RefusedAsync("svc", "config get shop/prod", "may not read platform/default");

        await _team.ShowsAsync("olga", Share, "Importers that get the share: 1.");

        await _team.ShowsAsync("svc", "config get shop/prod host", "prod-host");
        await _team.ShowsAsync("olga", Share, "already shared");
        await _team.RefusedAsync("dan", Unshare, "may not use the right owner on platform");
        await _team.ShowsAsync("root", Unshare, "Importers that lose the share: shop.");
        var audit = await _team.OkAsync("root", "audit list -o json");
        Assert.Equal((2, 2), (audit.Split("\"config.share\"").Length, audit.Split("\"config.unshare\"").Length));
        Assert.Contains("with sho*", audit, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("config share platform --with shop/prod", "does not name applications")]
    [InlineData("config share platfrom --with shop", "Did you mean 'platform'?")]
    [InlineData("config unshare platform --with shop", "as it was shared: 'sho*'")]
    public async Task Bad_input_is_refused(string command, string reason)
    {
        await _team.OkAsync("olga", Share);
        await _team.RefusedAsync("root", command, reason);
    }

    [Fact]
    public async Task The_list_has_the_shares_that_concern_the_caller()
    {
        await _team.OkAsync("olga", Share, "config share platform --with billing");

        Assert.Equal("billing by ada@desk (as olga), sho* by ada@desk (as olga)", await ListAsync("olga"));
        Assert.Equal("sho* by ", await ListAsync("svc"));
        Assert.Equal("", await ListAsync("alice"));

        async Task<string> ListAsync(string user)
        {
            using var json = JsonDocument.Parse(await _team.OkAsync(user, "config shares -o json"));
            return string.Join(
                ", ",
                from one in json.RootElement.GetProperty("shares").EnumerateArray()
                select $"{one.GetProperty("with")} by {one.GetProperty("author")}"
            );
        }
    }

    [Fact]
    public async Task Nothing_opens_outside_the_view()
    {
        await _team.OkAsync("olga", Share, "config put platform/prod host=drafted");

        foreach (
            var command in (string[])
                [
                    "config get platform/prod",
                    "config get platform/default",
                    "config get platform/prod/internal",
                    "config get shop/dev",
                    "config history platform/prod",
                    "config diff platform/prod",
                    "config export platform/prod",
                ]
        )
        {
            await _team.RefusedAsync("svc", command, "may not");
        }

        var explained = await _team.OkAsync("svc", "config explain shop/prod host");
        Assert.Contains("prod-host", explained, StringComparison.Ordinal);
        Assert.DoesNotMatch("drafted|olga|dev-host", explained);
        Assert.DoesNotContain("prod-host", await _team.OkAsync("svc", "config search host"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Both_names_of_an_environment_are_one_unless_an_application_has_both()
    {
        await _team.OkAsync("olga", Share);
        await _team.ShowsAsync("svc", "config get shop/production host", "prod-host");

        await using var root = _team.Server.Client("root", "root");
        foreach (
            var key in (string[])["heads/platform/{0}/application", "contents/platform/{0}/application/0000000001"]
        )
        {
            var stored = await root.Kv.GetAsync(
                "/concord/config/" + key.Replace("{0}", "dev"),
                cancellationToken: Stop
            );
            await root.Kv.PutAsync(
                "/concord/config/" + key.Replace("{0}", "production"),
                stored!.Value,
                cancellationToken: Stop
            );
        }

        await _team.ShowsAsync("root", "config get shop/production host", "dev-host");
        await _team.RefusedAsync("svc", "config get shop/production host", "may not");
    }

    [Fact]
    public async Task A_developer_sees_the_effect_and_refers_to_shared_keys()
    {
        await _team.OkAsync("dan", "config put shop/dev url=http://${host}");
        await _team.RefusedAsync("dan", "config publish shop/dev -m m", "url");

        await _team.OkAsync("olga", Share);

        await _team.ShowsAsync("dan", "config publish shop/dev --dry-run -o json", "http://dev-host");
        await _team.OkAsync("dan", "config publish shop/dev -m m");
    }

    [Fact]
    public async Task A_drafted_import_opens_nothing_and_other_configurations_need_a_reader()
    {
        await _team.OkAsync("root", "config put mail/dev smtp=relay", "config publish mail/dev -m m");
        await ImportAsync("dev", "mail\nplatform");
        await _team.RefusedAsync("dan", "config publish shop/dev -m m", "'concord config share mail --with shop'");
        await _team.OkAsync("root", Share, "config share mail --with shop");

        Assert.DoesNotMatch("smtp|relay", await _team.OkAsync("dan", "config publish shop/dev --dry-run -o json"));
        await _team.OkAsync("dan", "config publish shop/dev -m m");
        await _team.ShowsAsync("dan", "config get shop/dev smtp", "relay");

        await ImportAsync("dev", "platform/internal");
        await _team.RefusedAsync("dan", "config publish shop/dev -m m", "which the user may not read");
    }

    [Fact]
    public async Task A_running_service_follows_the_share_and_the_owner_learns_whom_its_end_locks_out()
    {
        await using var service = _team.Server.Client("svc", "svc");
        await using var settings = service.Subscribe(new("shop", "prod"));
        await Wait.UntilAsync(() => settings.State.Refusal is not null, "it is refused");

        await _team.OkAsync("olga", Share);
        await Wait.UntilAsync(() => settings.Current?.Settings["host"] == "prod-host", "it has its settings");

        var counted = await _team.OkAsync("olga", $"{Unshare} --dry-run");
        Assert.Contains("1 connected instance would be locked out", counted, StringComparison.Ordinal);
        Assert.DoesNotMatch("shop|svc", counted);
        Assert.Matches(@"shop/prod\s+svc\s+1", await _team.OkAsync("root", $"{Unshare} --dry-run"));
        await _team.OkAsync("olga", "config share platform --with shop");
        await _team.ShowsAsync("olga", Unshare, "No connected instance is locked out");
        await _team.ShowsAsync("olga", "config unshare platform --with shop", "1 connected instance is locked out");
        await Wait.UntilAsync(() => settings.State.Refusal is not null, "it is refused again");
    }

    [Fact]
    public async Task The_impact_follows_the_shares_and_names_the_right_that_is_still_missing()
    {
        const string Preview = "config publish platform/prod --dry-run -o json";
        await _team.OkAsync(
            "root",
            "role grant-config svc read platform/prod",
            "config put platform/prod key=k --secret"
        );
        await _team.ShowsAsync("root", Preview, "concord config share platform --with shop");

        await _team.OkAsync("olga", Share);
        Assert.DoesNotContain("Lock-out", await _team.OkAsync("root", Preview), StringComparison.Ordinal);

        await _team.OkAsync("root", "role grant-config r read shop/prod");
        await _team.ShowsAsync("root", Preview, "concord role grant-config r read-secrets shop/prod");
    }

    [Fact]
    public async Task Redis_keys_with_the_same_hash_have_their_own_rights()
    {
        await _team.OkAsync("root", Share, "role grant-config r read shop/qa");
        await RedisPortServer.WaitForNotificationsAsync(_team.Server.Server);
        using var client = await RawRedisClient.ConnectAsync(_team.Server.Server.RedisUrls[0]);
        await client.AskAsync("HELLO 3 AUTH alice alice");

        Assert.StartsWith("-NOPERM", await client.AskAsync("HGET shop/test host"), StringComparison.Ordinal);
        Assert.Contains("any-host", await client.AskAsync("HGET shop/qa host"), StringComparison.Ordinal);
        Assert.StartsWith("-NOPERM", await client.AskAsync("HGET shop/test host"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unreadable_record_shares_nothing_and_stops_no_other_reader()
    {
        await using var root = _team.Server.Client("root", "root");
        const string Newer =
            """{"version":2,"all":[{"application":"platform","with":"*","author":"","timeUnixMs":0}]}""";
        await root.Kv.PutAsync("/concord/config/shares", Newer, cancellationToken: Stop);

        await _team.RefusedAsync("svc", "config get shop/prod", "may not read");
        await _team.ShowsAsync("olga", "config get platform/prod host", "prod-host");
        await _team.RefusedAsync("olga", Share, "cannot read /concord/config/shares");
    }

    public async ValueTask InitializeAsync()
    {
        _team = new(
            await AuthServer.EnabledAsync(static options =>
                options with
                {
                    Secrets = new() { Key = LocalMasterKey.Generate() },
                    ListenRedisUrls = [new("redis://127.0.0.1:0")],
                }
            )
        );
        await _team.OkAsync(
            "root",
            "role add svc --template service --on shop/prod",
            "role add dan --template developer --on shop",
            "role add olga",
            "role grant-config olga owner platform",
            "user add svc:svc --role svc",
            "user add dan:dan --role dan",
            "user add olga:olga --role olga"
        );
        await _team.OkAsync(
            "olga",
            "config put platform/default host=any-host",
            "config put platform/dev host=dev-host",
            "config put platform/prod host=prod-host",
            "config put platform/default/internal token=closed",
            "config publish --all -m m"
        );
        await ImportAsync("default", "platform", "root");
        await _team.OkAsync("root", "config put shop/default name=shop", "config publish --all -m m");
    }

    public ValueTask DisposeAsync() => _team.DisposeAsync();

    private async Task ImportAsync(string environment, string imports, string user = "dan")
    {
        await using var client = _team.Server.Client(user, user);
        await client.Configs.PutDraftAsync(
            new("shop", environment, "imports"),
            new(DocumentFormat.Text, imports),
            user,
            cancellationToken: Stop
        );
    }
}
