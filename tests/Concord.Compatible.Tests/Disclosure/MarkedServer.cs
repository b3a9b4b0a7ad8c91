using System.Net;
using Concord.Client;
using Concord.Client.Subscriptions;
using Concord.Configuration.Encryption;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Concord.Tests.Compatible.Disclosure;

/// <summary>
/// A server whose data has <see cref="Marks"/>. It uses the names and numbers that the requests of
/// <see cref="Auth.WaysInData"/> ask for.
/// </summary>
internal sealed class MarkedServer(AdapterHost host) : IAsyncDisposable
{
    private const string Root = "root:root";

    /// <summary>No environment activates the last section, so no view of Concord contains its secret.</summary>
    private const string SpringFile = """
        pool: xxmigrated
        ---
        spring.config.activate.on-profile: prod
        size: 2
        ---
        spring.config.activate.on-profile: cloud & eu
        db.password: xxsection
        """;

    private readonly ConcordClient _subscriber = new(
        TestClients.Options(host.Url("concord")) with
        {
            Host = "xxhost",
            Credentials = new("root", "root"),
        }
    );

    private readonly WebApplication _receiver = Receiver();

    public AdapterHost Host => host;

    public static async Task<MarkedServer> StartAsync() =>
        new(
            await AdapterHost.StartAsync(1, secure: true, static options =>
                options with
                {
                    Compatible = options.Compatible with { Environment = "prod" },
                    CheckPrivateTargets = [new(IPAddress.Loopback, 32)],
                    Secrets = new() { Key = LocalMasterKey.Generate() },
                }
            )
        );

    public async Task FillAsync()
    {
        await AddUsersAsync();
        await PublishAsync();
        await PublishForeignNamesAsync();
        await DraftAsync();
        await RegisterAsync("shop", "prod", "xxinstance", 81);
        await RegisterAsync("shop", "test", "xxstaging", 82);
        await RegisterAsync("xxservice", "prod", "xxhidden", 83);
        await RunAsync(
            "service register shop --id a --environment prod --address http://127.0.0.1:1 --meta m=xxinstance",
            "service register shop --id b --environment prod --address http://127.0.0.1:2 --meta m=xxinstance"
        );
        await SubscribeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _subscriber.DisposeAsync();
        await host.DisposeAsync();
        await _receiver.DisposeAsync();
    }

    /// <summary>Answers webhooks and gates.</summary>
    private static WebApplication Receiver()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        var receiver = builder.Build();
        receiver.Run(static http => http.Response.WriteAsync("""{"pass": true}"""));
        return receiver;
    }

    private async Task AddUsersAsync()
    {
        foreach (var (name, grants, _) in Marks.Users)
        {
            await RunAsync($"role add {name}", $"user add {name}:{name} --role {name}");
            foreach (var words in grants.Select(static grant => grant.Split(' ', 2)))
            {
                await RunAsync($"role {words[0]} {name} {words[1]}");
            }
        }

        await RunAsync(
            "role add xxrole",
            "role grant-config xxrole read shop/test",
            "token create xxtoken --role xxrole",
            "kv put a xxkey"
        );
    }

    /// <summary>Releases 1 and 2 span visible and hidden applications. Release 3 is a running rollout.</summary>
    private async Task PublishAsync()
    {
        await _receiver.StartAsync();
        var url = _receiver.Urls.Single();
        await RunAsync($"webhook add chat {url}/xxhook", $"webhook add xxhook {url}/xxhook");
        await host.PipeAsync("shop", "config", "put", "shop-xxapp/default/imports", "--format", "text", "--file", "-");
        await RunAsync(
            "config put shop/prod plain=xxvalue-1 xxvalue=1 url=db/${password}",
            "config put shop/prod password=xxsecret-1 --secret",
            "config put shop/prod/xxname plain=xxvalue",
            "config put shop/prod@zone=xxname plain=xxvalue",
            "flag set shop/prod f --description xxflag --users xxflag --variant xxflag=100 --draft",
            "config put shop/test plain=xxtest xxtest=1",
            "config put shop/test xxtestkey=xxtest --secret",
            "config put shop-xxapp/prod plain=xxhidden xxhidden=1",
            "config put billing/prod plain=xxvalue",
            "config put billing/prod password=xxsecret --secret",
            "config put other/prod plain=public",
            "config publish --all -m xxmessage",
            "config put shop/prod plain=xxvalue-2",
            "config put shop/prod password=xxsecret-2 --secret",
            "config put shop-xxapp/prod plain=xxhidden-2",
            "config put other/prod plain=public-2",
            "config publish --all -m xxmessage",
            "config put billing/prod plain=xxrollout",
            $"rollout start billing/prod -m xxrollout --bake 1h --gate-timeout 1h --webhook {url}/xxgate?t=xxgate",
            "flag on shop/prod f -m xxvalue",
            "flag on shop-xxapp/prod xxhidden",
            "config put shop-xxapp/prod later=1",
            "config publish shop-xxapp/prod -m xxhidden",
            "config put shop-xxapp/prod later=2",
            "config publish shop-xxapp/prod -m xxhidden",
            "config env-keys shop --add xxvalue",
            "config pin shop-xxapp/prod 1",
            "config share shop-xxapp --with xxhidden",
            "policy set shop-xxapp/prod --approvals 1"
        );
        await host.PipeAsync(
            """{"properties": {"plain": {"description": "xxschema"}}}""",
            ["schema", "put", "shop", "--file", "-"]
        );
    }

    private async Task PublishForeignNamesAsync()
    {
        using var folder = new TemporaryDirectory();
        folder.Write("orders.yml", SpringFile);
        await host.CliAsync("migrate", "--from", "spring", folder.Path);
        (string System, string Name)[] names =
        [
            ("nacos", "prod/DEFAULT_GROUP/invoices.properties"),
            ("apollo", "prod/invoices/default/application"),
            ("consul", "prod/invoices.properties"),
        ];
        foreach (var (system, name) in names)
        {
            await host.PipeAsync(
                $$"""{"version": 1, "names": [{"name": "{{name}}", "document": "billing/prod"}]}""",
                ["config", "put", $"foreign-names/{system}/billing", "--format", "json", "--file", "-"]
            );
        }

        await RunAsync("config publish --all -m xxmigrated");
    }

    /// <summary>The neighbour's draft imports an application that the neighbour may not read.</summary>
    private async Task DraftAsync()
    {
        await host.PipeAsync("shop", "config", "put", "other/prod/imports", "--format", "text", "--file", "-");
        await RunAsync(
            "config put shop/prod plain=xxdraft xxdraft=1",
            "config put shop/prod password=xxsecret-3 --secret",
            "review request shop/prod -m xxreview",
            "config put shop-xxapp/prod plain=xxhidden-3",
            "review request shop-xxapp/prod -m xxhidden"
        );
    }

    private async Task RegisterAsync(string service, string environment, string mark, int port)
    {
        var consul = $$"""
            {"Name": "{{service}}", "ID": "consul{{port}}", "Port": {{port}}, "Tags": ["{{mark}}"],
             "Meta": {"m": "{{mark}}"}, "Check": {"Name": "{{mark}}", "TTL": "1h", "Status": "passing"} }
            """;
        var eureka = $$"""
            {"instance": {"app": "{{service}}", "instanceId": "eureka{{port}}", "hostName": "127.0.0.1",
             "port": {{port}}, "vipAddress": "vip", "secureVipAddress": "vip", "metadata": {"m": "{{mark}}"},
             "leaseInfo": {"durationInSecs": 3600} } }
            """;
        var dubbo =
            $$"""dataId=demo:::provider:{{service}}&group=dubbo&tenant={{environment}}&content={"m":"{{mark}}"}""";
        (await host.SendAsync("consul", $"PUT /v1/agent/service/register?dc={environment}", consul, Root)).Is(200);
        (await host.SendAsync("eureka", $"POST /env/{environment}/eureka/apps/{service}", eureka, Root)).Is(204);
        (await host.SendAsync("nacos", $"POST /nacos/v1/cs/configs?{dubbo}&accessToken={Root}")).Is(200);
    }

    /// <summary>The subscriber rejects the settings, with a reason that quotes a secret.</summary>
    private async Task SubscribeAsync()
    {
        foreach (var application in (string[])["shop", "shop-xxapp"])
        {
            _subscriber.Subscribe(
                new(application, "prod"),
                new ConfigSubscriptionOptions
                {
                    Judge = static snapshot => ConfigVerdict.Rejected($"xxrejection {snapshot.Settings["password"]}"),
                }
            );
            await Wait.UntilAsync(
                async () =>
                    (await _subscriber.Configs.ListInstancesAsync(application, "prod")).Any(static one =>
                        one.RejectedRelease > 0
                    ),
                "the subscriber has reported"
            );
        }
    }

    private async Task RunAsync(params string[] lines)
    {
        foreach (var line in lines)
        {
            await host.CliAsync(line.Split(' '));
        }
    }
}
