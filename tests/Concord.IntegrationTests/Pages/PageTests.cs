using Concord.Tests.Rules;

namespace Concord.IntegrationTests.Pages;

/// <summary>
/// Runs the commands of the pages. Each page gets its own isolated environment: a network with the addresses in the
/// page, its own processes, an empty home directory, and Concord's programs as a reader has built or installed them.
/// </summary>
[SystemTest]
public sealed class PageTests
{
    /// <summary>The programs and files that a page needs besides Concord.</summary>
    private static readonly Dictionary<string, string> Needs = new()
    {
        ["README.md"] = "curl etcdctl redis-cli",
        ["docs/services/balancing.md"] = "curl",
        ["docs/migrate/coming-from.md"] = "unzip python3",
        ["docs/services/discovery.md"] = "curl",
        ["docs/operate/engines.md"] = "redis-server",
        ["docs/services/gateway.md"] = "curl",
        ["docs/migrate/migrating-from-etcd.md"] = "etcd etcdctl",
        ["docs/connect/redis.md"] = "redis-cli redis-server etcd /usr/lib/python3/dist-packages/redis/__init__.py",
        ["docs/secure/walkthrough.md"] = "openssl curl",
        ["docs/secure/tls.md"] = "openssl etcdctl curl",
        ["docs/secure/tokens.md"] = "curl",
    };

    private static readonly string[] Long = ["docs/reference/command-line.md", "docs/operate/operating.md"];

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

    /// <summary>
    /// The blocks that no test runs as they are, with the reason that their page gives. Think twice before you add one.
    /// </summary>
    private static readonly string[] Excused =
    [
        // FirstStartTests runs the first line.
        "README.md: the second line is what runs this, and the first line builds for a minute",
        // CommandsOnPagesTests reads these.
        "docs/operate/operating.md: needs two more servers",
        "docs/reference/command-line.md: operating.md runs these",
        "docs/reference/command-line.md: needs these shells",
        "docs/secure/workload-identity.md: it needs a Kubernetes cluster",
        // PackageTests installs the tools, PublishedFileTests makes the file, DebianPackageTests the package,
        // ImageTests the image. ManifestTests reads the manifests.
        "docs/start/install.md: it builds for minutes",
        "docs/start/install.md: it builds for minutes",
        "docs/start/install.md: it installs for the whole machine",
        "docs/start/install.md: it needs a container engine",
        "docs/start/install.md: it needs Kubernetes",
        // AspireTests has the same calls.
        "src/Concord.Aspire.Hosting/README.md: Aspire's SDK writes the class Projects.Orders",
    ];

    [Theory]
    [MemberData(nameof(Pages))]
    public async Task The_commands_of_a_page_work_as_pasted(string page)
    {
        Assert.SkipWhen(
            !Tier.IsLong && Long.Contains(page),
            "it has a cluster or dozens of commands, which takes a minute: CONCORD_LONG=1"
        );
        var missing = string.Join(
            ", ",
            $"ip jq {Needs.GetValueOrDefault(page)}"
                .Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Where(program => !PageMachine.Has(program))
        );
        Assert.SkipUnless(missing.Length == 0, $"not installed: {missing}");
        Assert.SkipUnless(
            await PageMachine.IsPossibleAsync(),
            "this system lets nobody make namespaces for networks, processes and mounts"
        );

        using var machine = new PageMachine();
        var blocks = PageBlock.Of(page, Repository.Read(page)).Where(block => block.IsRunnable).ToList();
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

    [Fact]
    public void The_blocks_that_no_test_runs_are_known()
    {
        var excused = PageBlock.OfAllPages().Where(block => block.Excuse is not null);
        Assert.Equal(Excused, excused.Select(block => $"{block.Page}: {block.Excuse}"));
    }

    [Theory]
    [InlineData("revision  67, compacted up to 40", "revision 5, compacted up to 12\n", true)]
    [InlineData("revision  67, compacted up to 40", "revision 5, not compacted\n", false)]
    [InlineData("n1  voter … existing", "n7   voter  http://10.0.0.1:2380 existing", true)]
    [InlineData("n1  voter", "n1 voter\nn2 voter", false)]
    public void Shown_output_is_compared_by_its_words(string shown, string output, bool same) =>
        Assert.Equal(same, PageScript.IsAsShown(shown.Split('\n'), output));
}
