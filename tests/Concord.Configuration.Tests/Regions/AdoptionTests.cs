using Concord.Configuration.Model;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Regions;
using Concord.Tests.Configs;

namespace Concord.Tests.Regions;

/// <summary>What a region checks when it takes a shared release.</summary>
public sealed class AdoptionTests
{
    private static readonly Clearance Approved = new(1, ["amy"], "");

    [Theory]
    [InlineData("orders/prod")]
    [InlineData("orders/prod/db")]
    public async Task A_shared_release_does_not_remove_the_secrets_of_a_region(string path)
    {
        await using var centre = new ConfigCentre();
        await centre.PutSecretAsync(path, "password", "hunter");
        await centre.PublishAsync(path);
        var shared = Release("limit=2", "fee=1");

        var refusal = await Assert.ThrowsAsync<ConfigException>(() =>
            centre.Releases.AdoptAsync(
                ConfigCentre.Target("orders/prod"),
                target => SharedReleases.Documents(target, shared),
                new("ann", ""),
                default
            )
        );

        Assert.Contains("has secrets in this region", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("fee=1", true)]
    [InlineData("fee=unreviewed", false)]
    public async Task An_approval_counts_only_for_its_own_documents(string fees, bool isApproved)
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "limit=1");
        await centre.ReleaseAsync("orders/prod/fees", "fee=1");

        var clearance = SharedClearance.For(
            centre.Store.State(),
            ConfigCentre.Target("orders/prod"),
            Release("limit=2", fees)
        );

        Assert.Equal(isApproved ? Approved : null, clearance);
    }

    /// <summary>The last release was approved, and has changed only the first document.</summary>
    private static SharedRelease Release(string application, string fees)
    {
        return new("us", "ann", "", [Document("application", application), Document("fees", fees)])
        {
            Clearance = Approved,
            Clearances = new Dictionary<string, Clearance?> { ["application@"] = Approved, ["fees@"] = null },
        };

        static SharedDocument Document(string name, string text) =>
            new(name, new Dictionary<string, string>(), nameof(ConfigFormat.Properties), text, KeepsReferences: false);
    }
}
