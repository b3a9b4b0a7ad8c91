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
    public Task The_commands_of_a_page_work_as_pasted(string page) => RunAsync(page, BlocksOf(page));

    [Fact]
    public Task The_manuals_nginx_carries_each_example_for_HTTP()
    {
        const string Page = "docs/connect/http.md";
        const string Direct = "http://localhost:2379";
        var (proxy, examples) = (BlocksOf("docs/secure/proxies.md"), BlocksOf(Page));
        Assert.Contains(Direct, examples[0].Text, StringComparison.Ordinal);

        // The proxy's page has started the server, and its last line would stop nginx.
        proxy[^1] = proxy[^1] with
        {
            Lines = [.. proxy[^1].Lines.SkipLast(1), "export CURL_CA_BUNDLE=$PWD/proxy.crt"],
        };
        var through = examples.Select(block =>
            block with
            {
                Lines =
                [
                    .. block.Lines.Select(line =>
                        line.Replace(Direct, "https://127.0.0.1:8443", StringComparison.Ordinal)
                    ),
                ],
                Notes = [.. block.Notes.Where(note => note.Kind != PageNote.First)],
            }
        );
        return RunAsync(Page, [.. proxy, .. through]);
    }

    [Theory]
    [InlineData("revision  67, compacted up to 40", "revision 5, compacted up to 12\n", true)]
    [InlineData("revision  67, compacted up to 40", "revision 5, not compacted\n", false)]
    [InlineData("n1  voter … existing", "n7   voter  http://10.0.0.1:2380 existing", true)]
    [InlineData("n1  voter", "n1 voter\nn2 voter", false)]
    public void Shown_output_is_compared_by_its_words(string shown, string output, bool same) =>
        Assert.Equal(same, PageScript.IsAsShown(shown.Split('\n'), output));

    private static List<PageBlock> BlocksOf(string page) =>
        [.. PageBlock.Of(page, Repository.Read(page)).Where(block => block.IsRunnable)];

    private static async Task RunAsync(string page, List<PageBlock> blocks)
    {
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
}
