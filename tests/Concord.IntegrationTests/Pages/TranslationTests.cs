using Concord.Tests.Rules;

namespace Concord.IntegrationTests.Pages;

public sealed class TranslationTests
{
    /// <summary>So the tests of the English one cover both.</summary>
    [Fact]
    public void The_Chinese_README_has_the_same_commands_and_code() =>
        Assert.Equal(CodeOf("README.md"), CodeOf("README.zh-CN.md"));

    private static IEnumerable<string> CodeOf(string page) =>
        from block in PageBlock.Of(page, Repository.Read(page))
        from line in block.Lines
        select line.Split(["  # ", "  // "], StringSplitOptions.None)[0];
}
