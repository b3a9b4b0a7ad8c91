using System.Text.Json.Nodes;
using Concord.Cli.Access;
using Concord.Client;
using Concord.Client.Configs;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol.V1;
using Grpc.Core;
using KeyRange = Concord.Client.Kv.KeyRange;

namespace Concord.Tests.MachineAccess;

/// <summary>One trust rule gives each workload the rights on its own application and environment.</summary>
public sealed class WorkloadMappingTests : IdentityTestBase
{
    private const string Pods = "sa:{env}:{app}";

    [Fact]
    public async Task A_workload_reads_writes_and_registers_only_under_its_own_names()
    {
        await using var issuer = await TestIssuer.StartAsync();
        await AddRoleAsync();
        await AddRuleAsync(issuer, Pods, "own");
        foreach (var (application, environment) in new[] { ("orders", "prod"), ("orders", "dev"), ("cart", "prod") })
        {
            var document = new ConfigurationDocument(DocumentFormat.Properties, $"at={application}/{environment}");
            await Root.Configs.PutDraftAsync(new(application, environment), document, "ann");
            await Root.Configs.PublishAsync([new(application, environment)], new() { Author = "ann" });
        }

        await using var pod = Connect(ConcordCredentials.FromToken(Sign(issuer, "sa:prod:orders")));

        Assert.Equal("jwt:pods/orders/prod", (await pod.Identities.WhoAmIAsync(new())).User);
        Assert.Equal("orders/prod", (await ReadAsync("orders", "prod")).Settings[0].Value);
        await RefusedAsync(StatusCode.PermissionDenied, ReadAsync("orders", "dev"));
        await RefusedAsync(StatusCode.PermissionDenied, ReadAsync("cart", "prod"));
        await RegisterAsync("orders", "prod");
        await RefusedAsync(StatusCode.PermissionDenied, RegisterAsync("orders", "dev"));
        await RefusedAsync(StatusCode.PermissionDenied, RegisterAsync("cart", "prod"));
        await pod.Kv.PutAsync("/locks/orders-1", "");
        await RefusedAsync(StatusCode.PermissionDenied, pod.Kv.PutAsync("/locks/cart", ""));
        await RefusedAsync(StatusCode.PermissionDenied, pod.Kv.PutAsync("/locks/ordert", ""));
        await RefusedAsync(StatusCode.PermissionDenied, pod.Kv.PutAsync("/locks/{app}", ""));

        await Root.RevokePermissionAsync("own", KeyRange.Prefix("/locks/{app}"));
        await RefusedAsync(StatusCode.PermissionDenied, pod.Kv.PutAsync("/locks/orders-1", ""));

        var caller = new Caller("jwt:pods/orders/prod", Store.View.Auth.Revision) { IsMachine = true };
        await Root.Identities.DeleteTrustRuleAsync(new() { Name = "pods" });
        Assert.Equal(StoreError.AuthOldRevision, Store.View.Auth.Identify(caller, out _));

        Task<ConfigurationSnapshot> ReadAsync(string application, string environment) =>
            pod.Configs.GetEffectiveAsync(new(application, environment));

        Task RegisterAsync(string service, string environment) =>
            pod.Registry.RegisterPersistentAsync(
                new()
                {
                    Service = service,
                    Id = environment,
                    Environment = environment,
                }
            );
    }

    [Fact]
    public async Task Workloads_of_one_rule_do_not_get_the_rights_of_each_other()
    {
        await using var issuer = await TestIssuer.StartAsync();
        await AddRoleAsync();
        await AddRuleAsync(issuer, Pods, "own");
        await using var orders = Connect(ConcordCredentials.FromToken(Sign(issuer, "sa:prod:orders")));
        await using var cart = Connect(ConcordCredentials.FromToken(Sign(issuer, "sa:prod:cart")));

        await orders.Kv.PutAsync("/locks/orders", "");
        await RefusedAsync(StatusCode.PermissionDenied, cart.Kv.PutAsync("/locks/orders", ""));
        await cart.Kv.PutAsync("/locks/cart", "");
        await RefusedAsync(StatusCode.PermissionDenied, orders.Kv.PutAsync("/locks/cart", ""));
    }

    [Theory]
    [InlineData(Pods, "sa:prod:Orders", "jwt:pods/orders/prod")]
    [InlineData("sa:shop-{env}:{app}", "sa:shop-pr-18:web-ui", "jwt:pods/web-ui/pr-18")]
    [InlineData("sa:live:{app}", "sa:live:orders", "jwt:pods/orders")]
    [InlineData("sa.{app}", "sa-orders", "InvalidToken")]
    [InlineData(Pods, "sa:prod:orders:x", "InvalidToken")]
    [InlineData(Pods, "sa:prod:orders/x", "InvalidToken")]
    [InlineData(Pods, "sa:prod:orders\n", "InvalidToken")]
    [InlineData(Pods, "sa:*:orders", "InvalidToken")]
    [InlineData(Pods, "sa::orders", "InvalidToken")]
    [InlineData(Pods, "sa:default:orders", "InvalidToken")]
    [InlineData(Pods, "sa:prod:orders sa:dev:cart", "InvalidToken")]
    public async Task A_claim_gives_one_plain_name_or_does_not_match(string pattern, string claim, string user)
    {
        await using var issuer = await TestIssuer.StartAsync();
        await AddRuleAsync(issuer, pattern, "r");

        Assert.Equal(user, await UserOfAsync(FreshMember().Tokens, Sign(issuer, claim.Split(' '))));
    }

    [Theory]
    [InlineData("sa:{env}:orders")]
    [InlineData("sa:{app}:{app}")]
    [InlineData("{env}:{env}:{app}")]
    [InlineData("sa:{env}-{app}")]
    [InlineData("sa:{env}{app}")]
    [InlineData("*:{app}:*")]
    public async Task A_pattern_that_could_be_read_in_two_ways_is_refused(string pattern)
    {
        await using var issuer = await TestIssuer.StartAsync();

        await RefusedAsync(StatusCode.InvalidArgument, AddRuleAsync(issuer, pattern, "r"));
    }

    [Fact]
    public async Task A_workload_registers_under_the_long_name_of_its_environment()
    {
        await using var issuer = await TestIssuer.StartAsync();
        await AddRoleAsync();
        await AddRuleAsync(issuer, Pods, "own");
        await using var pod = Connect(ConcordCredentials.FromToken(Sign(issuer, "sa:production:orders")));

        await RegisterAsync("production");
        await RefusedAsync(StatusCode.PermissionDenied, RegisterAsync("development"));

        Task RegisterAsync(string environment) =>
            pod.Registry.RegisterPersistentAsync(
                new()
                {
                    Service = "orders",
                    Id = environment,
                    Environment = environment,
                }
            );
    }

    [Fact]
    public async Task A_rule_for_one_namespace_comes_before_the_one_for_all()
    {
        await using var issuer = await TestIssuer.StartAsync();
        await AddRuleAsync(issuer, Pods, "r");
        await AddRuleAsync(issuer, "sa:ci:*", "r", "runner");

        Assert.Equal("jwt:runner", await UserOfAsync(FreshMember().Tokens, Sign(issuer, "sa:ci:orders")));
    }

    [Theory]
    [InlineData("jwt:pods/*/*")]
    [InlineData("jwt:pods/a/b/c")]
    [InlineData("jwt:pods//prod")]
    [InlineData("jwt:other/orders/prod")]
    [InlineData("alice/orders/prod")]
    public async Task The_store_knows_no_other_name_as_a_workload(string user)
    {
        await using var issuer = await TestIssuer.StartAsync();
        await AddRuleAsync(issuer, Pods, "r");

        Assert.Null(Store.View.Auth.AccountOf(user));
    }

    private async Task AddRoleAsync()
    {
        var (grants, keys) = RoleTemplate.Named("service").For("{app}/{env}");
        await Root.Auth.RoleAddAsync(new() { Name = "own" });
        foreach (var grant in grants)
        {
            await Root.Identities.GrantRightAsync(
                new()
                {
                    Role = "own",
                    Right = grant.Right.Name,
                    Target = grant.Target,
                }
            );
        }

        foreach (var (key, isPrefix, writes) in keys.Append(("/locks/{app}", true, true)))
        {
            var range = isPrefix ? KeyRange.Prefix(key) : KeyRange.Single(key);
            await Root.GrantPermissionAsync("own", new(writes ? KeyAccess.ReadWrite : KeyAccess.Read, range));
        }
    }

    private Task<AddTrustRuleResponse> AddRuleAsync(
        TestIssuer issuer,
        string pattern,
        string role,
        string name = "pods"
    )
    {
        var rule = new JwtTrustRule
        {
            Name = name,
            Issuer = issuer.Url,
            Audience = "concord",
            Claims = { ["pod"] = pattern },
            Roles = { role },
            Keys = issuer.Keys,
        };
        return Root.Identities.AddTrustRuleAsync(new() { Rule = rule }).ResponseAsync;
    }

    private string Sign(TestIssuer issuer, params string[] pod) =>
        issuer.Sign(
            new JsonObject
            {
                ["iss"] = issuer.Url,
                ["aud"] = "concord",
                ["pod"] = new JsonArray([.. pod.Select(static one => (JsonNode)one)]),
                ["exp"] = Time.GetUtcNow().AddHours(1).ToUnixTimeSeconds(),
            }.ToJsonString()
        );
}
