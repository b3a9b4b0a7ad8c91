using Concord.Configuration.FeatureFlags;
using Concord.Documents.Formats;

namespace Concord.Tests.Configs;

public sealed class FlagReasonTests
{
    [Theory]
    [InlineData(""", {"name": "Microsoft.TimeWindow", "parameters": {"Start": "2001-01-01T00:00:00Z"}}""", "")]
    [InlineData(
        "",
        """
            , "variants": [{"name": "on", "status_override": "Enabled"}], "allocation": {"default_when_disabled": "on"}
            """
    )]
    public async Task A_flag_that_another_rule_turns_on_does_not_put_the_user_within_its_percentage(
        string filter,
        string variants
    )
    {
        const string Targeting = """
            {"name": "Microsoft.Targeting", "parameters": {"Audience": {"DefaultRolloutPercentage": 0.001}}}
            """;
        await using var centre = new ConfigCentre();
        var flag = $$"""{"enabled": true, "conditions": {"client_filters": [{{Targeting}}{{filter}}]}{{variants}} }""";
        await centre.PutAsync("shop/prod/flags", ConfigFormat.Json, $$"""{"pay": {{flag}} }""");
        await centre.PublishAsync("shop/prod");

        var result = await FlagSet
            .Of(centre.View("shop", "prod", "", "flags"))
            .Require("pay")
            .EvaluateAsync("bob", [], TestContext.Current.CancellationToken);

        Assert.True(result.Enabled);
        Assert.StartsWith("The user is outside the 0.001 %", result.Explanation, StringComparison.Ordinal);
    }
}
