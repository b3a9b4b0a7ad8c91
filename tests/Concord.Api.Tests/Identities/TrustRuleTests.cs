using System.Text.Json.Nodes;
using Grpc.Core;
using JwtTrustRule = Concord.Protocol.V1.JwtTrustRule;

namespace Concord.Tests.MachineAccess;

public sealed class TrustRuleTests : IdentityTestBase
{
    [Fact]
    public async Task A_jwt_needs_issuer_audience_claims_lifetime_and_signature()
    {
        await using var issuer = await TestIssuer.StartAsync();
        await using var other = await TestIssuer.StartAsync();
        await AddAsync(new(Rule(issuer, "all", "shop:*")) { Keys = issuer.Keys });
        await AddAsync(new(Rule(issuer, "cart", "shop:cart")) { Keys = issuer.Keys });
        var (tokens, now) = (FreshMember().Tokens, Time.GetUtcNow().ToUnixTimeSeconds());
        var good = issuer.Sign(Claims(issuer));

        Assert.Equal("jwt:all", await UserOfAsync(tokens, good));
        Assert.Equal("jwt:cart", await UserOfAsync(tokens, issuer.Sign(Claims(issuer, "sub", "shop:cart"))));
        string[] refused =
        [
            issuer.Sign(Claims(other)),
            issuer.Sign(Claims(issuer, "aud", "vault")),
            issuer.Sign(Claims(issuer, "sub", "billing:web")),
            issuer.Sign(Claims(issuer, "sub", null)),
            issuer.Sign(Claims(issuer, "exp", now)),
            issuer.Sign(Claims(issuer, "exp", null)),
            issuer.Sign(Claims(issuer, "nbf", now + 120)),
            issuer.Sign(Claims(issuer), "none"),
            issuer.Sign(Claims(issuer), "HS256"),
            other.Sign(Claims(issuer)),
        ];
        await Assert.AllAsync(refused, async jwt => Assert.Equal("InvalidToken", await UserOfAsync(tokens, jwt)));

        await Root.Identities.DeleteTrustRuleAsync(new() { Name = "all" });
        Assert.Equal("InvalidToken", await UserOfAsync(tokens, good));
        Assert.Equal(0, issuer.Requests + other.Requests);
    }

    [Fact]
    public async Task What_a_jwt_has_opened_ends_shortly_after_its_expiry()
    {
        await using var issuer = await TestIssuer.StartAsync();
        await AddAsync(new(Rule(issuer, "all", "shop:*")) { Keys = issuer.Keys });
        var (caller, _) = await FreshMember().Tokens.IdentifyAsync(issuer.Sign(Claims(issuer)), "test", Cancellation);
        var hasEnded = false;
        await using var expiry = AccessControl.Machines.JwtExpiry.Watch(caller, Time, () => hasEnded = true);

        Time.Advance(TimeSpan.FromHours(1));
        Assert.False(hasEnded);
        Time.Advance(TimeSpan.FromSeconds(5));
        Assert.True(hasEnded);
    }

    [Fact]
    public async Task Keys_follow_a_rotation_and_outlast_an_outage_of_the_issuer()
    {
        await using var issuer = await TestIssuer.StartAsync();
        await AddAsync(Rule(issuer, "all", "*"));
        var (tokens, old) = (FreshMember().Tokens, issuer.Sign(Claims(issuer)));
        Assert.Equal("jwt:all", await UserOfAsync(tokens, old));

        issuer.RotateKey();
        var (requests, rotated) = (issuer.Requests, issuer.Sign(Claims(issuer)));
        Assert.Equal("InvalidToken", await UserOfAsync(tokens, rotated));
        Assert.Equal(requests, issuer.Requests);
        Time.Advance(TimeSpan.FromMinutes(5));
        Assert.Equal("jwt:all", await UserOfAsync(tokens, rotated));
        Assert.Equal("InvalidToken", await UserOfAsync(tokens, old));

        issuer.IsDown = true;
        tokens = FreshMember().Tokens;
        Assert.Equal("jwt:all", await UserOfAsync(tokens, rotated));
        Assert.Equal("Unavailable", await UserOfAsync(tokens, old));
    }

    [Fact]
    public async Task An_unsafe_or_broken_rule_is_refused()
    {
        await using var issuer = await TestIssuer.StartAsync();
        var rule = Rule(issuer, "all", "*");
        var withoutClaims = rule.Clone();
        withoutClaims.Claims.Clear();
        JwtTrustRule[] refused =
        [
            new(rule) { Audience = "" },
            withoutClaims,
            new(rule) { Issuer = "no url" },
            new(rule) { KeysUrl = $"{issuer.Url}/other" },
            new(rule) { CertificateAuthority = "text" },
            new(rule) { Keys = "[" },
            new(rule) { Keys = """{"keys":[{"kty":"oct","k":"c2VjcmV0"}]}""" },
        ];

        await Assert.AllAsync(refused, one => RefusedAsync(StatusCode.InvalidArgument, AddAsync(one)));
    }

    [Fact]
    public async Task Malformed_claims_are_refused_without_an_exception()
    {
        await using var issuer = await TestIssuer.StartAsync();
        await AddAsync(new(Rule(issuer, "all", "*")) { Keys = issuer.Keys });
        issuer.RotateKey();
        var (tokens, random) = (FreshMember().Tokens, new Random(1));
        string[] names = ["iss", "aud", "sub", "exp", "nbf", "iat", "\\ud800"];
        string[] values =
        [
            "null",
            "[]",
            "{}",
            "[1,{}]",
            "1e999",
            "-1",
            "99999999999999999999",
            "\"\\ud800\"",
            "\"x\"",
            "[",
        ];
        for (var i = 0; i < 300; i++)
        {
            var payload =
                $"{Claims(issuer)[..^1]},\"{random.GetItems(names, 1)[0]}\":{random.GetItems(values, 1)[0]}}}";
            var jwt = issuer.Sign(payload);
            Assert.Equal("InvalidToken", await UserOfAsync(tokens, jwt));
            Assert.Equal("InvalidToken", await UserOfAsync(tokens, jwt.Remove(random.Next(jwt.Length), 1)));
        }
    }

    [SystemTest]
    [Fact]
    public async Task A_service_account_of_kubernetes_signs_in()
    {
        await using var kubernetes = await KubeApiServer.StartAsync();
        var rule = new JwtTrustRule
        {
            Name = "shop",
            Issuer = kubernetes.Url,
            Audience = "concord",
            Claims = { ["kubernetes.io.serviceaccount.name"] = "shop-*" },
            Roles = { "r" },
        };
        var token = await kubernetes.TokenAsync("shop-cart", "concord");
        await using var pod = Connect(Concord.Client.ConcordCredentials.FromToken(token));

        await AddAsync(new(rule) { Keys = await kubernetes.KeysAsync() });
        Assert.Equal("system:serviceaccount:default:shop-cart", (await pod.Identities.WhoAmIAsync(new())).Subject);

        await kubernetes.AllowDiscoveryAsync();
        await RefusedAsync(StatusCode.InvalidArgument, AddAsync(rule, replace: true));
        await AddAsync(new(rule) { CertificateAuthority = kubernetes.Authority }, replace: true);
        await pod.Kv.PutAsync("a", "1");

        var tokens = Service<AccessControl.Machines.MachineTokens>();
        Assert.Equal("InvalidToken", await UserOfAsync(tokens, await kubernetes.TokenAsync("billing", "concord")));
        Assert.Equal("InvalidToken", await UserOfAsync(tokens, await kubernetes.TokenAsync("shop-web", "vault")));
    }

    private Task<Protocol.V1.AddTrustRuleResponse> AddAsync(JwtTrustRule rule, bool replace = false) =>
        Root.Identities.AddTrustRuleAsync(new() { Rule = rule, Replace = replace }).ResponseAsync;

    private static JwtTrustRule Rule(TestIssuer issuer, string name, string subject) =>
        new()
        {
            Name = name,
            Issuer = issuer.Url,
            Audience = "concord",
            Claims = { ["sub"] = subject },
            Roles = { "r" },
        };

    /// <summary>Valid claims, of which one is replaced or, with null, removed.</summary>
    private string Claims(TestIssuer issuer, string name = "", JsonNode? value = null)
    {
        var claims = new JsonObject
        {
            ["iss"] = issuer.Url,
            ["aud"] = new JsonArray("other", "concord"),
            ["sub"] = "shop:web",
            ["exp"] = Time.GetUtcNow().AddHours(1).ToUnixTimeSeconds(),
            [name] = value,
        };
        if (value is null)
        {
            claims.Remove(name);
        }

        return claims.ToJsonString();
    }
}
