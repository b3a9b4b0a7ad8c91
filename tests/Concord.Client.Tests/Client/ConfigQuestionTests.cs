using Concord.Client;
using Concord.Client.Cache;
using Concord.Client.Subscriptions;
using Concord.Protocol.V1;
using Concord.Tests.Cli;
using Concord.Tests.Tls;
using Microsoft.Extensions.Logging;

namespace Concord.Tests.Client;

public sealed class ConfigQuestionTests
{
    [Fact]
    public async Task Only_a_subscription_with_a_judge_sends_a_validator()
    {
        await using var server = await FakeConfigServer.StartAsync(("discount", "0.1"));
        await using var client = new ConcordClient(TestClients.Options(server.Endpoint));

        client.Subscribe(TestClients.Orders);
        Assert.Empty((await server.NextSubscribeAsync()).Instance.Validator);
        client.Subscribe(TestClients.Orders, new() { Judge = Judge });
        Assert.Matches("^[0-9a-f]{32}$", (await server.NextSubscribeAsync()).Instance.Validator);
    }

    [Theory]
    [InlineData("0.2", "")]
    [InlineData("7", "7 is too much.")]
    [InlineData("throw", "FormatException: That is no number.")]
    public async Task A_question_gets_the_verdict_of_a_release_and_changes_nothing(string discount, string reason)
    {
        using var directory = new TemporaryDirectory();
        using var log = new RecordedLog();
        using var logs = new LoggerFactory([log]);
        await using var server = await FakeConfigServer.StartAsync(("discount", "0.1"));
        await using var client = new ConcordClient(TestClients.Options(server.Endpoint) with { LoggerFactory = logs });
        var cache = new ConfigCacheFile(directory.Path, TestClients.Orders, log);
        var subscription = client.Subscribe(TestClients.Orders, new() { Judge = Judge, Cache = cache });
        await server.NextReportAsync();
        var (current, state, saved) = (subscription.Current, subscription.State, File.ReadAllBytes(cache.Path));
        var events = 0;
        subscription.Changed += _ => events++;
        subscription.StateChanged += _ => events++;

        var answer = await server.AskAsync(("discount", discount));

        Assert.Equal((true, reason == "", reason), (answer.HasAccepted, answer.Accepted, answer.Reason));
        Assert.Equal(
            (current, current, state, 0),
            (subscription.Current, subscription.Received, subscription.State, events)
        );
        Assert.Equal(saved, File.ReadAllBytes(cache.Path));
        Assert.Empty(log.Warnings);

        // The next report is about the next release, whose difference still fits.
        server.Publish(("discount", discount));
        var report = (await server.NextAsync(static _ => true)).Report;
        Assert.Equal((2L, reason), (report.Release, report.Reason));
    }

    [Fact]
    public async Task A_judge_that_hangs_on_a_question_does_not_hold_up_releases()
    {
        var (entered, end) = (new TaskCompletionSource(), new TaskCompletionSource());
        await using var server = await FakeConfigServer.StartAsync(("discount", "0.1"));
        await using var client = new ConcordClient(TestClients.Options(server.Endpoint));
        var subscription = client.Subscribe(TestClients.Orders, new() { Judge = Hang });
        await server.NextReportAsync();
        try
        {
            _ = server.AskAsync(("discount", "hang"));
            await entered.Task.WaitAsync(Wait.Bound);

            server.Publish(("discount", "0.2"));

            await Wait.UntilAsync(() => subscription.Current?.Settings["discount"] == "0.2", "the release is applied");
        }
        finally
        {
            end.SetResult();
        }

        ConfigVerdict Hang(SettingsSnapshot snapshot)
        {
            if (snapshot.Settings["discount"] == "hang")
            {
                entered.SetResult();
                end.Task.Wait();
            }

            return ConfigVerdict.Accepted;
        }
    }

    [Fact]
    public async Task An_answer_does_not_quote_a_secret_of_the_question()
    {
        await using var server = await FakeConfigServer.StartAsync(("discount", "0.1"));
        await using var client = new ConcordClient(TestClients.Options(server.Endpoint));
        client.Subscribe(TestClients.Orders, new() { Judge = Judge });
        await server.NextReportAsync();

        var answer = await server.AskAsync([
            new Setting
            {
                Key = "discount",
                Value = "hunter2",
                Mask = "(secret)",
            },
        ]);

        Assert.Equal("(secret) is too much.", answer.Reason);
    }

    private static ConfigVerdict Judge(SettingsSnapshot snapshot) =>
        snapshot.Settings["discount"] switch
        {
            ['0', ..] => ConfigVerdict.Accepted,
            "throw" => throw new FormatException("That is no number."),
            var other => ConfigVerdict.Rejected($"{other} is too much."),
        };
}
