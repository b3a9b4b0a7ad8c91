using Concord.Client;
using Concord.Protocol.V1;
using Concord.Tests.Client;
using Concord.Tests.Impacts;

namespace Concord.Tests.Development;

public sealed class LocalViewRightsTests : ImpactFleet
{
    [Theory]
    [InlineData("application")]
    [InlineData("flags")]
    public async Task A_secret_needs_its_right_unless_a_local_value_replaces_it(string name)
    {
        await ArrangeAsync();

        var refusal = await Assert.ThrowsAsync<ConcordServerException>(() => ReadAsync("ann", name));
        var own = await ReadAsync("ann", name, ("Db:Password", "mine"));

        Assert.Equal("permission_denied", refusal.Code);
        Assert.Contains("in the local file: Db:Password.", refusal.Remedy, StringComparison.Ordinal);
        Assert.Equal(("mine", "pg://mine@db"), (own["Db:Password"], own["Url"]));
    }

    [Fact]
    public async Task A_person_with_the_right_gets_the_secret_and_the_audit_log_says_so()
    {
        await ArrangeAsync();

        Assert.Equal("pg://shared@db", (await ReadAsync("bob", "application"))["Url"]);

        await Wait.UntilAsync(
            async () =>
                (await AsAsync("root", "audit list --action secret.reveal")).Out.Contains(
                    "bob",
                    StringComparison.Ordinal
                ),
            "the read is recorded"
        );
    }

    [Fact]
    public async Task An_import_needs_its_own_right()
    {
        await ArrangeAsync();

        var refusal = await Assert.ThrowsAsync<ConcordServerException>(() =>
            ReadAsync("eve", "application", ("Db:Password", "mine"))
        );

        Assert.Contains("concord config share platform", refusal.Remedy, StringComparison.Ordinal);
    }

    private async Task ArrangeAsync()
    {
        Files.Write("imports.yaml", "- platform");
        await DoAsync(
            "config put platform/dev Db:Password=shared --secret",
            "config put platform/dev Url=pg://${Db:Password}@db",
            "config put shop/dev/imports --file ~/imports.yaml",
            "config put shop/dev Pool=1",
            "config put shop/dev/flags pay:enabled=true",
            "config publish --all -m first"
        );
        await SecureAsync("ann=read */dev", "bob=read-secrets */dev", "eve=read-secrets shop/dev");
    }

    private async Task<Dictionary<string, string>> ReadAsync(string user, string name, params (string, string)[] set)
    {
        var request = new GetLocalViewRequest
        {
            View = new()
            {
                Application = "shop",
                Environment = "dev",
                Names = { name },
            },
            Local = new() { Set = { set.ToDictionary() } },
        };
        var answer = await new Protocol.V1.Development.DevelopmentClient(ClientOf(user).Invoker).GetLocalViewAsync(
            request
        );
        return answer.Settings.Settings.ToDictionary(static one => one.Key, static one => one.Value);
    }
}
