namespace Concord.IntegrationTests.Upgrades;

/// <summary>
/// Checks that the data of each earlier version still works. <see cref="RecordingTests"/> says what was recorded, and
/// how.
/// </summary>
[SystemTest]
public sealed class UpgradeTests
{
    /// <summary>An address where no server answers.</summary>
    private const string Nobody = "http://127.0.0.1:1";

    public static IEnumerable<TheoryDataRow<string>> Versions() => EarlierVersion.All();

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task A_server_serves_what_an_earlier_version_stored(string version)
    {
        using var folder = await EarlierVersion.UnpackAsync(version);
        await using var server = await ServerProcess.StartAsync(
            folder["data"],
            more: ["--name", EarlierVersion.Member, .. EarlierVersion.KeyFlags(folder)]
        );
        await CompareAsync(version, server.Address, [.. StoredQuestions.All, .. StoredQuestions.OfThePast]);
        await EarlierCommandLine.RunAsync(Built.CommandLine, server.Address, "kv", "put", "new", "1");
    }

    [Fact]
    public async Task Every_route_of_the_previous_release_is_there()
    {
        using var folder = new TemporaryFolder();
        await using var server = await ServerProcess.StartAsync(folder["data"]);
        var answers = await EarlierVersion.AnswersAsync(EarlierVersion.Previous);
        var before = answers["routes"]!.AsArray().Select(route => route!.GetValue<string>());
        Assert.Empty(before.Except(await StoredQuestions.RoutesAsync(server.Address)));
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task A_copy_of_an_earlier_version_can_be_restored(string version)
    {
        using var folder = await EarlierVersion.UnpackAsync(version);
        string[] founding = ["--name", EarlierVersion.Member, "--initial-cluster-token", "restored"];
        string[] restore = ["snapshot", "restore", folder["copy"], .. founding, "--data-dir", folder["restored"]];
        // The answers contain the revision, which a restore raises by default.
        await EarlierCommandLine.RunAsync(Built.CommandLine, "", [.. restore, "--bump-revision", "0"]);
        await using var server = await ServerProcess.StartAsync(
            folder["restored"],
            more: [.. founding, .. EarlierVersion.KeyFlags(folder)]
        );
        await CompareAsync(version, server.Address, StoredQuestions.All);
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task A_service_starts_from_the_file_that_an_earlier_version_kept(string version)
    {
        using var folder = await EarlierVersion.UnpackAsync(version);
        await using var service = OrdersProcess.Start(Built.Orders, Nobody, folder["service"]);
        Assert.Equal(0.2m, await service.DiscountAsync());
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task An_agent_answers_from_what_an_earlier_version_kept(string version)
    {
        using var folder = await EarlierVersion.UnpackAsync(version);
        await using var agent = await AgentProcess.StartAsync(folder["agent"], "kept-agent", [Nobody]);
        using var cache = new TemporaryFolder();
        await using var service = OrdersProcess.Start(Built.Orders, agent.Address, cache["service"]);
        Assert.Equal(0.2m, await service.DiscountAsync());
    }

    private static async Task CompareAsync(string version, string server, IEnumerable<string> questions)
    {
        var before = await EarlierVersion.AnswersAsync(version);
        var differences = new List<string>();
        foreach (var question in questions.Concat(StoredQuestions.Commands).Where(before.ContainsKey))
        {
            var now = StoredQuestions.Commands.Contains(question)
                ? await StoredQuestions.RunAsync(new EarlierCommandLine(server).RunAsync, question)
                : await StoredQuestions.AskAsync(server, question);
            if (StoredQuestions.Difference(before[question], now) is { } difference)
            {
                differences.Add($"{question}: {difference}");
            }
        }

        Assert.Empty(differences);
    }
}
