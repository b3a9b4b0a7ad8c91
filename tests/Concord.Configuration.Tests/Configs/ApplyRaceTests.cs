using Concord.Configuration.Bulk;
using Concord.Configuration.Drafts;
using Concord.Documents.Formats;

namespace Concord.Tests.Configs;

/// <summary>People keep working while an apply publishes one part after another.</summary>
public sealed class ApplyRaceTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_hotfix_after_the_comparison_is_not_overwritten(bool asReview)
    {
        await using var centre = new ConfigCentre();
        await ApplyAsync(centre, "mode=old", asReview: false);
        centre.BeforeApply = () =>
        {
            centre.BeforeApply = null;
            HotfixAsync(centre).GetAwaiter().GetResult();
        };

        var report = await ApplyAsync(centre, "mode=new", asReview);

        Assert.Equal("mode=hotfix", centre.Settings("shop", "prod"));
        Assert.Equal("Somebody has just changed shop/prod/application.", report.Parts[^1].Error?.Message);
    }

    private static async Task HotfixAsync(ConfigCentre centre)
    {
        var drafts = new ConfigDrafts(centre.OtherMember(), centre.Time);
        var hotfix = new ConfigDocument(ConfigFormat.Properties, "mode=hotfix");
        await drafts.PutAsync(ConfigCentre.Path("shop/prod"), hotfix, "ann", default);
        await centre.PublishElsewhereAsync("shop/prod");
    }

    private static Task<ApplyReport> ApplyAsync(ConfigCentre centre, string content, bool asReview)
    {
        ConfigFile[] files = [FileOf("shop/dev"), FileOf("shop/prod")];
        var applier = new ConfigApplier(centre.Store, centre.Releases, new(centre.Store, centre.Time, centre.Releases));
        return applier.ApplyAsync(
            new([new("shop", files, null, "")], "ci", "Files", "abc") { Review = asReview },
            default
        );

        ConfigFile FileOf(string path) => new(ConfigCentre.Path(path), new(ConfigFormat.Properties, content));
    }
}
