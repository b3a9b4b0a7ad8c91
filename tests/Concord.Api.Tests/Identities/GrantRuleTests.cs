using System.Text;
using System.Text.RegularExpressions;
using Concord.Configuration.Storage;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using ConfigurationGrant = Concord.Protocol.V1.ConfigurationGrant;
using ConfigurationRight = Concord.Protocol.V1.ConfigurationRight;
using NamePattern = Concord.Protocol.V1.NamePattern;

namespace Concord.Tests.MachineAccess;

/// <summary>Which stored permission gives which right on configurations.</summary>
public sealed class GrantRuleTests
{
    [Theory]
    [InlineData("read", "*/dev", "orders/dev", "read")]
    [InlineData("read", "*/dev", "orders/prod", "")]
    [InlineData("publish", "*/dev", "orders/default", "read")]
    [InlineData("edit", "shop-*", "shop-cart/prod", "read edit")]
    [InlineData("edit", "shop-*", "shop/prod", "")]
    [InlineData("read-secrets", "orders/prod", "orders/default", "read read-secrets")]
    [InlineData("approve", "orders/prod", "orders/prod", "read approve")]
    [InlineData("emergency", "orders/prod", "orders/default", "read")]
    [InlineData("owner", "orders", "orders/*", "read edit publish owner")]
    [InlineData("owner", "orders/prod", "orders/*", "")]
    [InlineData("owner", "shop-*", "shop*/dev", "")]
    public void A_grant_gives_exactly_its_rights(string right, string target, string asked, string expected)
    {
        var grant = ConfigurationGrant.Parse(ConfigurationRight.Find(right)!, target);

        Assert.Equal(expected, RightsOn(asked, StoredGrants.PermissionOf(grant)));
    }

    [Theory]
    [InlineData("", "read edit publish")]
    [InlineData("/concord/rights/", "")]
    [InlineData("/concord/config/heads/*/dev/", "")]
    public void A_range_gives_no_pattern_and_no_newer_right(string prefix, string expected) =>
        Assert.Equal(
            expected,
            RightsOn("orders/dev", new(Access.ReadWrite, KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix))))
        );

    [Fact]
    public void Patterns_match_like_regular_expressions()
    {
        var random = new Random(1);
        for (var i = 0; i < 5_000; i++)
        {
            var (pattern, text) = (random.GetString("ab*", random.Next(7)), random.GetString("ab", random.Next(7)));
            var expected = Regex.IsMatch(text, $"^{pattern.Replace("*", ".*", StringComparison.Ordinal)}$");
            Assert.True(expected == NamePattern.Matches(pattern, text), $"'{pattern}' and '{text}'");
        }
    }

    private static string RightsOn(string target, Permission permission)
    {
        var space = new KeySpace();
        var batch = new AuthBatch([
            new AddUser("root", "", true),
            new GrantRole("root", "root"),
            new AddUser("ann", "", true),
            new AddRole("team"),
            new GrantRole("ann", "team"),
            new GrantPermission("team", permission),
            new EnableAuth(new byte[32], 0),
        ]);
        Assert.Equal(StoreError.None, space.Apply(new AuthCommand(batch)).Error);
        space.Publish().Auth.Identify(new("ann", long.MaxValue), out var access);
        var (rights, names) = (new ConfigRights(access!, "ann", space.View), target.Split('/'));
        return string.Join(
            ' ',
            ConfigurationRight.All.Where(right => rights.Has(right, names[0], names[1])).Select(right => right.Name)
        );
    }
}
