using System.Net;
using System.Net.Sockets;
using Concord.Cli.Completion;
using Concord.Configuration.Encryption;
using Concord.Configuration.Model;
using Concord.Tests.Approvals;
using Concord.Tests.Cli;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Overviews;

public sealed class CompletionTests
{
    [Fact]
    public async Task Names_come_from_the_server_with_the_rights_of_the_caller()
    {
        await using var team = await Team.StartAsync(static o =>
            o with
            {
                Secrets = new() { Key = LocalMasterKey.Generate() },
            }
        );
        await team.OkAsync(
            "root",
            "config put orders/dev Db:Host=one $(touch)=1",
            "config put orders/dev Db:Password=hunter2 --secret",
            "config publish orders/dev -m m",
            "flag on orders/dev coupons",
            "user add none:none"
        );
        (string Line, string Expected)[] cases =
        [
            ("config get or", "orders/"),
            ("config history ", "orders orders/"),
            ("config env-keys ", "orders"),
            ("config get orders/", "orders/dev orders/prod"),
            ("config publish -m 'two words' --dry-run orders/p", "orders/prod"),
            ("config get orders/dev/", "orders/dev/application orders/dev/flags"),
            ("config get orders/dev ", "Db:Host Db:Password"),
            ("config put orders/dev a=1 Db:P", "Db:Password="),
            ("config put orders/dev Db:Password=", ""),
            ("config get nothing/dev ", ""),
            ("config changes --env ", "dev prod"),
            ("flag off orders/dev ", "coupons"),
            ("review publish 1 --strategy c", "canary"),
            ("config get --timeout never or", ""),
            ("config get --user none:none or", ""),
            ("config get --user eve:wrong or", ""),
        ];
        var start = new CliStart
        {
            Endpoint = team.Server.Url,
            Variables = new Dictionary<string, string> { ["CONCORD_USER"] = "root:root" },
        };

        foreach (var (line, expected) in cases)
        {
            var run = await CompleteAsync(start, line);
            Assert.Equal((line, 0, expected, ""), (line, run.ExitCode, run.Out.Trim().Replace('\n', ' '), run.Error));
        }
    }

    [Fact]
    public async Task A_server_that_does_not_answer_is_given_up()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var time = new FakeTimeProvider();
        var running = CompleteAsync(new() { Endpoint = $"http://{silent.LocalEndpoint}", Time = time }, "config get ");
        using var accepted = await silent.AcceptSocketAsync(TestContext.Current.CancellationToken);

        time.Advance(TimeSpan.FromSeconds(1.5));

        var run = await running;
        Assert.Equal((0, "", ""), (run.ExitCode, run.Out, run.Error));
    }

    [Fact]
    public void The_strategies_are_those_of_the_server() =>
        Assert.Equal(RolloutPlan.Strategies.Order(StringComparer.Ordinal), ValueCompletion.Strategies);

    private static Task<CliRun> CompleteAsync(CliStart start, string line) =>
        start.RunAsync($"[suggest:{"concord ".Length + line.Length}]", $"concord {line}");
}
