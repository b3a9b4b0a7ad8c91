using Concord.Tests.Rules;

namespace Concord.IntegrationTests.Pages;

/// <summary>
/// Runs the commands of the pages. Each page gets its own isolated environment: a network with the addresses in the
/// page, its own processes, an empty home directory, and Concord's programs as a reader has built or installed them.
/// </summary>
[SystemTest]
public sealed class PageTests
{
    /// <summary>
    /// All pages with commands. With `-preEnumerateTheories -trait page=docs/secure/tls.md`, the test program runs one
    /// of them.
    /// </summary>
    public static IEnumerable<TheoryDataRow<string>> Pages =>
        PageBlock
            .OfAllPages()
            .Where(block => block.IsRunnable && block.Excuse is null)
            .Select(block => block.Page)
            .Distinct()
            .Select(page => new TheoryDataRow<string>(page).WithTrait("page", page));

    [Theory]
    [MemberData(nameof(Pages))]
    public async Task The_commands_of_a_page_work_as_pasted(string page)
    {
        var blocks = PageBlock.Of(page, Repository.Read(page)).Where(block => block.IsRunnable).ToList();
        var notes = blocks.SelectMany(block => block.Notes).ToLookup(note => note.Kind, note => note.Text);
        Assert.SkipWhen(!Tier.IsLong && notes.Contains(PageNote.Slow), "the page is slow: CONCORD_LONG=1");
        var missing = string.Join(
            ", ",
            notes[PageNote.Needs]
                .Append("ip jq curl")
                .SelectMany(programs => programs.Split(' '))
                .Where(program => !PageMachine.Has(program))
        );
        Assert.SkipUnless(missing.Length == 0, $"not installed: {missing}");
        Assert.SkipUnless(
            await PageMachine.IsPossibleAsync(),
            "this system lets nobody make namespaces for networks, processes and mounts"
        );

        using var machine = new PageMachine();
        var (exitCode, output) = await machine.RunAsync(blocks);
        var parts = PageScript.Read(output);

        Assert.True(
            exitCode == 0,
            $"{parts.Keys.LastOrDefault() ?? page} ended with {exitCode}:\n"
                + $"{(parts.Count > 0 ? parts.Values.Last() : output)}"
        );
        Assert.All(
            blocks
                .Where(block => block.Excuse is null && block.Language == "console")
                .SelectMany(PageScript.Shown)
                .Where(one => one.Output.Count > 0),
            one =>
                Assert.True(
                    PageScript.IsAsShown(one.Output, parts[one.Where]),
                    $"{one.Where} shows\n{string.Join('\n', one.Output)}\nand it is\n{parts[one.Where]}"
                )
        );
    }

    [Theory]
    [InlineData("revision  67, compacted up to 40", "revision 5, compacted up to 12\n", true)]
    [InlineData("revision  67, compacted up to 40", "revision 5, not compacted\n", false)]
    [InlineData("n1  voter … existing", "n7   voter  http://10.0.0.1:2380 existing", true)]
    [InlineData("n1  voter", "n1 voter\nn2 voter", false)]
    public void Shown_output_is_compared_by_its_words(string shown, string output, bool same) =>
        Assert.Equal(same, PageScript.IsAsShown(shown.Split('\n'), output));
}
