using System.Text.RegularExpressions;

namespace Concord.Tests.Rules;

public sealed partial class TierTests
{
    [Fact]
    public void A_file_that_forces_collections_or_measures_the_heap_has_resource_tests() =>
        Assert.DoesNotContain(Repository.SourceFiles("tests"), static file =>
            file.EndsWith("Tests.cs", StringComparison.Ordinal)
            && File.ReadAllText(file) is var text
            && WholeHeap().IsMatch(text)
            && !text.Contains("[ResourceTest]", StringComparison.Ordinal)
        );

    [GeneratedRegex(@"GC\.(Collect\(|GetTotal)")]
    private static partial Regex WholeHeap();
}
