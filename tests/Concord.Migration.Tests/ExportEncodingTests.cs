using System.Text;
using Concord.Migration.Input;
using Concord.Migration.Model;
using Concord.Migration.Planning;
using Concord.Migration.Sources;

namespace Concord.Tests;

public sealed class ExportEncodingTests
{
    [Theory]
    [InlineData("iso-8859-1")]
    [InlineData("utf-16")]
    public void A_file_that_is_not_utf8_needs_a_named_encoding_which_leaves_the_others_alone(string name)
    {
        ExportFile[] files =
        [
            new("shop.properties", () => Encoding.GetEncoding(name).GetBytes("city=Zürich")),
            new("shop-prod.properties", static () => Encoding.UTF8.GetBytes("drink=Café")),
        ];
        var state = new TargetState();

        var refusal = Assert.Throws<MigrationException>(() => Read(null));
        Planner.Plan(Read(name), state);

        Assert.Contains("--encoding", refusal.Remedy, StringComparison.Ordinal);
        Assert.Equal(
            ["Café", "Zürich"],
            state
                .Effective(Migrated.PathOf("shop/prod"))
                .Select(static one => one.Value.Text)
                .Order(StringComparer.Ordinal)
        );

        SourceSet Read(string? encoding) =>
            SourceSystems.Read(
                "spring",
                new("shop", [.. files.Select(file => file with { Encoding = encoding })]),
                new()
            );
    }
}
