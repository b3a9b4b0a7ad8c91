using System.Net;
using System.Net.Sockets;
using Concord.Cli.Sidecar;
using Concord.Documents.Formats;
using Concord.Tests.Cli;

namespace Concord.Tests.Compatible;

[SystemTest]
[LinuxOnly("its shell commands")]
public sealed class RunTests : SidecarHost
{
    [Theory]
    [InlineData("Db__Host-$Path", "db-/mine", "--allow", "Path")]
    [InlineData("DB_HOST", "db", "--upper", "--allow", "PATH")]
    [InlineData("PATH", "/mine", "--upper", "--allow", "PATH")]
    [InlineData("APP_PATH", "/mine", "--upper", "--prefix", "APP_")]
    public async Task The_program_gets_variables_and_gives_its_exit_code(
        string name,
        string value,
        params string[] options
    )
    {
        await Host.PublishAsync("orders/prod", """{"Db":{"Host":"db"},"Path":"/mine"}""");

        var run = await RunAsync("run", [.. options, "--", "sh", "-c", $"echo ${name} >>{PathOf("out")}; exit 42"]);

        Assert.Equal((42, value + "\n"), (run.ExitCode, Read("out")));
    }

    [Theory]
    [InlineData("JAVA_OPTS", 1, "may not set JAVA_OPTS")]
    [InlineData("LD_PRELOAD", 1, "--allow LD_PRELOAD")]
    [InlineData("Big", (128 << 10) - 4, "'Big' is too long")]
    public async Task A_variable_that_cannot_be_set_rejects_the_release_without_a_restart(
        string key,
        int length,
        string reason
    )
    {
        string[] program = ["--start-time", "0", "--", "sh", "-c", $"echo $v >>{PathOf("out")}; exec sleep 600"];
        await Host.PublishAsync("orders/prod", $$"""{"v":1,"Big":"{{new string('x', (128 << 10) - 5)}}"}""");
        _ = RunAsync("run", ["--restart", .. program]);
        await UntilAsync("out", "1");

        await Host.PublishAsync("orders/prod", $$"""{"v":2,"{{key}}":"{{new string('x', length)}}"}""");

        await Host.UntilPrintsAsync("config instances orders/prod", "rejected 2, keeps 1");
        var once = await RunAsync("run", program);
        Assert.Equal((1, "1\n"), (once.ExitCode, Read("out")));
        Assert.Contains(reason, once.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("config revert 2 -m why", "0")]
    [InlineData("config revert 2 -m why", "1h")]
    [InlineData("config rollback orders/prod --to 1 -m why", "0")]
    public async Task Settings_that_were_taken_back_never_return(string undo, string startTime)
    {
        await Host.PublishAsync("orders/prod", """{"v":"right"}""");
        await Host.PublishAsync("orders/prod", """{"v":"harmful"}""");
        var program = $"echo $v >>{PathOf("out")}; until [ -e {PathOf("fail-")}$v ]; do sleep 0.05; done; exit 3";
        string[] options = ["--restart", "--start-time", startTime, "--", "sh", "-c", program];
        if (startTime == "0")
        {
            // It has never seen the settings that return.
            var run = RunAsync("run", options);
            await Host.UntilPrintsAsync("config instances orders/prod", "applied 2");
            await UntilAsync("out", "harmful");
            await Host.CliAsync(undo.Split(' '));
            await Host.UntilPrintsAsync("config instances orders/prod", "applied 3");
            Write("fail-right", "");
            Assert.Equal(3, (await run).ExitCode);
        }
        else
        {
            // Only the last known good file has them.
            await RunAsync("run", "--", "sh", "-c", $"echo $v >>{PathOf("out")}");
            await Host.CliAsync(undo.Split(' '));
            Write("fail-right", "");
            Assert.Equal(3, (await RunAsync("run", options)).ExitCode);
            IsDown = true;
            Assert.Equal(5, (await RunAsync("run", options)).ExitCode);
        }

        Assert.Equal("harmful\nright\n", Read("out"));
    }

    [Fact]
    public async Task A_revert_is_found_behind_many_later_releases()
    {
        string[] program = ["--start-time", "1h", "--", "sh", "-c", $"echo $v >>{PathOf("out")}; [ $v = harmful ]"];
        await Host.PublishAsync("orders/prod", """{"v":"right"}""");
        await Host.PublishAsync("orders/prod", """{"v":"harmful"}""");
        await RunAsync("run", program);
        await Host.CliAsync("config", "revert", "2", "-m", "why");
        for (var later = 0; later < 10; later++)
        {
            await Host.PublishAsync("orders/prod", $$"""{"v":"right","later":{{later}}}""");
        }

        var run = await RunAsync("run", ["--restart", .. program]);

        Assert.Equal((1, "harmful\nright\n"), (run.ExitCode, Read("out")));
    }

    [Fact]
    public async Task A_revert_of_another_configuration_leaves_the_fallback()
    {
        await Host.PublishAsync("orders/prod/other", """{"x":1}""");
        await Host.PublishAsync("orders/prod/other", """{"x":2}""");
        await Host.PublishAsync("orders/prod", """{"v":"good"}""");
        var program = $"until [ -e {PathOf("fail-")}$v ]; do sleep 0.05; done; exit 3";
        _ = RunAsync("run", [.. "--restart --start-time 0 -- sh -c".Split(' '), program]);
        await Host.UntilPrintsAsync("config instances orders/prod", "applied 3");
        await Host.CliAsync("config", "revert", "2", "-m", "why");
        await Host.PublishAsync("orders/prod", """{"v":"bad"}""");
        await Host.UntilPrintsAsync("config instances orders/prod", "applied 5");

        Write("fail-bad", "");

        await Host.UntilPrintsAsync("config instances orders/prod", "rejected 5, keeps 3");
    }

    [Theory]
    [InlineData("orders/default", 3)]
    [InlineData("orders/prod", 0)]
    public async Task A_program_that_ends_at_its_restart_gets_its_former_settings(string scope, int code)
    {
        await Host.PublishAsync(scope, """{"v":"good"}""");
        var program = $"[ $v = good ] || exit {code}; exec sleep 600";
        _ = RunAsync("run", [.. "--restart --start-time 2s -- sh -c".Split(' '), program]);
        await Host.UntilPrintsAsync("config instances orders/prod", "applied 1");

        await Host.PublishAsync(scope, """{"v":"bad"}""");

        await Host.UntilPrintsAsync("config instances orders/prod", "rejected 2, keeps 1");
    }

    [Fact]
    public async Task The_rejection_of_a_rollback_is_recorded_although_the_program_ends()
    {
        await Host.PublishAsync("orders/prod", """{"v":"bad"}""");
        await Host.PublishAsync("orders/prod", """{"v":"good"}""");
        var running = RunAsync(
            "run",
            [.. "--restart --start-time 2s -- sh -c".Split(' '), "[ $v = good ] || exit 3; exec sleep 600"]
        );
        await Host.UntilPrintsAsync("config instances orders/prod", "applied 2");

        await Host.CliAsync("config", "rollback", "orders/prod", "-m", "back");

        Assert.Equal(3, (await running).ExitCode);
        var outcome = await Host.SendAsync("concord", "POST /v1/rpc/Rollouts/GetOutcome", """{"release":3}""");
        outcome.Is(200, "exited with code 3");
    }

    [Fact]
    public async Task Without_servers_it_starts_with_the_last_settings_that_worked()
    {
        string[] program = ["--start-time", "10m", "--", "sh", "-c", "exit $code"];
        await Host.PublishAsync("orders/prod", """{"code":0}""");
        IsDown = true;
        Assert.Equal(5, (await RunAsync("run", program)).ExitCode);
        IsDown = false;
        Assert.Equal(new(0, "", ""), await RunAsync("run", program));
        await Host.PublishAsync("orders/prod", """{"code":9}""");
        Assert.Equal(9, (await RunAsync("run", program)).ExitCode);

        IsDown = true;
        var run = await RunAsync("run", program);

        Assert.Equal(0, run.ExitCode);
        Assert.Contains("last known good release 1", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_program_that_fails_after_a_restart_stops_the_rollout_and_gets_its_settings_back()
    {
        await Host.PublishAsync("orders/prod", """{"v":"good"}""");
        using var port = new TcpListener(IPAddress.Loopback, 0);
        port.Start();
        var options = $"--restart --start-time 2s --register orders --address http://{port.LocalEndpoint} -- sh -c";
        _ = RunAsync("run", [.. options.Split(' '), $"echo $v >>{PathOf("out")}; [ $v = good ] && exec sleep 600"]);
        await Host.UntilPrintsAsync("config instances orders/prod -o json", "\"applied\"");

        await Host.StartRolloutAsync("v=bad");

        await Host.UntilPrintsAsync("rollout status 2", "sh exited with code 1");
        Assert.Equal("good\nbad\ngood\n", Read("out"));
        await Host.UntilPrintsAsync("service show orders", "passing");
    }

    [Theory]
    [InlineData("--restart", true)]
    [InlineData("--restart --pace", true)]
    [InlineData("--restart --watch-time 0", false)]
    public async Task A_program_that_fails_after_it_has_applied_a_release_rejects_it(string options, bool rejects)
    {
        await Host.PublishAsync("orders/prod", """{"v":"good"}""");
        var program = $"echo $v >>{PathOf("out")}; until [ -e {PathOf("fail-")}$v ]; do sleep 0.05; done; exit 3";
        var run = RunAsync("run", [.. options.Split(' '), "--start-time", "0", "--", "sh", "-c", program]);
        await Host.UntilPrintsAsync("config instances orders/prod", "applied 1");
        await UntilAsync("out", "good");
        await Host.StartRolloutAsync("v=bad");
        await Host.UntilPrintsAsync("config instances orders/prod", "applied 2");

        Write("fail-bad", "");

        if (rejects)
        {
            await Host.UntilPrintsAsync("rollout status 2", "sh exited with code 3");
            await Host.UntilPrintsAsync("config instances orders/prod", "applied 3");
            await UntilAsync("out", "good\nbad\ngood\n");
            Write("fail-good", "");
        }

        Assert.Equal(3, (await run).ExitCode);
    }

    [Fact]
    public async Task A_late_failure_of_a_canary_rejects_also_after_a_release_has_passed_the_rollout()
    {
        await Host.PublishAsync("orders/prod", """{"v":"good"}""");
        var program = $"until [ -e {PathOf("fail-")}$v ]; do sleep 0.05; done; exit 3";
        _ = RunAsync("run", [.. "--restart --start-time 0 -- sh -c".Split(' '), program]);
        await Host.UntilPrintsAsync("config instances orders/prod", "applied 1");
        await Host.StartRolloutAsync("v=bad");
        await Host.UntilPrintsAsync("config instances orders/prod", "applied 2");
        await Host.UntilPrintsAsync("config put orders/prod other=1", "Draft saved");
        await Host.UntilPrintsAsync("config publish orders/prod -m other", "is published");
        await Host.UntilPrintsAsync("config instances orders/prod", "applied 3");

        Write("fail-bad", "");

        await Host.UntilPrintsAsync("rollout status 2", "sh exited with code 3");
    }

    [Fact]
    public async Task A_retry_starts_the_program_once_more_and_only_after_a_rejection()
    {
        await Host.PublishAsync("orders/prod", """{"v":"old"}""");
        Write("works-old", "");
        var program = $"echo $v >>{PathOf("out")}; [ -e {PathOf("works-")}$v ] && exec sleep 600";
        _ = RunAsync("run", ["--restart", "--start-time", "2s", "--", "sh", "-c", program]);
        await Host.UntilPrintsAsync("config instances orders/prod", "applied 1");
        await Host.PublishAsync("orders/prod", """{"v":"new"}""");
        await Host.UntilPrintsAsync("config instances orders/prod", "rejected 2");

        await Host.UntilPrintsAsync("config retry orders/prod", "Asked 1 instance");
        await UntilAsync("out", "old\nnew\nold\nnew\nold\n");
        await Host.UntilPrintsAsync("config instances orders/prod", "rejected 2");
        Write("works-new", "");
        await Host.UntilPrintsAsync("config retry orders/prod", "Asked 1 instance");
        await Host.UntilPrintsAsync("config instances orders/prod", "applied 2");
        await Host.UntilPrintsAsync("config retry orders/prod", "No connected instance");

        Write("works-last", "");
        await Host.PublishAsync("orders/prod", """{"v":"last"}""");
        await UntilAsync("out", "last");
        Assert.Equal("old\nnew\nold\nnew\nold\nnew\nlast\n", Read("out"));
    }

    [Theory]
    [InlineData("config publish orders/prod --wait-timeout 20s", "1h", 1)]
    [InlineData("config publish orders/prod", "2s", 0)]
    [InlineData("rollout start orders/prod --steps 100 --bake 1s", "1h", 1)]
    public async Task Waiting_for_a_release_includes_the_watch_time(string command, string watchTime, int exitCode)
    {
        await Host.PublishAsync("orders/prod", """{"v":"good"}""");
        var program = $"until [ -e {PathOf("fail-")}$v ]; do sleep 0.05; done; exit 3";
        _ = RunAsync("run", [.. $"--restart --watch-time {watchTime} --start-time 0 -- sh -c".Split(' '), program]);
        await Host.UntilPrintsAsync("config instances orders/prod", "applied 1");
        await Host.UntilPrintsAsync("config put orders/prod v=new", "Draft saved");

        var waiting = new CliStart { Endpoint = Host.Cluster.ClientUrl(0), Time = TimeProvider.System }.RunAsync(
            $"{command} -m why --wait".Split(' ')
        );
        await Host.UntilPrintsAsync("config instances orders/prod", "applied 2");
        if (command.StartsWith("rollout", StringComparison.Ordinal))
        {
            await Host.UntilPrintsAsync("rollout status 2", "is completed");
        }

        Write(exitCode == 0 ? "unused" : "fail-new", "");

        Assert.Equal(exitCode, (await waiting).ExitCode);
    }

    [Fact]
    public async Task After_a_late_failure_the_list_shows_the_release_that_the_program_has_returned_to()
    {
        await Host.PublishAsync("orders/prod", """{"v":"good"}""");
        var program = $"until [ -e {PathOf("fail-")}$v ]; do sleep 0.05; done; exit 3";
        _ = RunAsync("run", [.. "--restart --start-time 0 -- sh -c".Split(' '), program]);
        await Host.UntilPrintsAsync("config instances orders/prod", "applied 1");
        await Host.PublishAsync("orders/prod", """{"v":"bad"}""");
        await Host.UntilPrintsAsync("config instances orders/prod", "applied 2");

        Write("fail-bad", "");

        await Host.UntilPrintsAsync("config instances orders/prod", "rejected 2, keeps 1");
    }

    [Theory]
    [InlineData("--restart --watch-time 0", false)]
    [InlineData("--restart", true)]
    public async Task A_late_failure_ends_run_without_a_watch_time_and_after_an_abort(string options, bool isAborted)
    {
        await Host.PublishAsync("orders/prod", """{"v":"a"}""");
        var program = $"echo $v >>{PathOf("out")}; until [ -e {PathOf("fail")} ]; do sleep 0.05; done; exit 3";
        var run = RunAsync("run", [.. options.Split(' '), "--start-time", "0", "--", "sh", "-c", program]);
        await Host.UntilPrintsAsync("config instances orders/prod", "applied 1");
        await UntilAsync("out", "a");
        await (isAborted ? Host.StartRolloutAsync("v=b") : Host.PublishAsync("orders/prod", """{"v":"b"}"""));
        await Host.UntilPrintsAsync("config instances orders/prod", "applied 2");
        await UntilAsync("out", "a\nb\n");
        if (isAborted)
        {
            await Host.UntilPrintsAsync("rollout abort 2", "aborted");
            await Host.UntilPrintsAsync("config instances orders/prod", "applied 3");
            await UntilAsync("out", "a\nb\na\n");
        }

        var starts = Read("out");
        Write("fail", "");

        Assert.Equal((3, starts), ((await run).ExitCode, Read("out")));
    }

    [Fact]
    public async Task A_queued_program_restarts_alone_when_no_server_answers()
    {
        await Host.PublishAsync("orders/prod", """{"v":1}""");

        // It never ends its start, so it keeps the permit from the other one.
        await using var starting = Shell("concord run --restart --start-time 1h -- sleep 600");
        await Host.UntilPrintsAsync("config instances orders/prod", "delivered 1");
        _ = RunAsync(
            "run",
            [.. "--restart --start-time 0 -- sh -c".Split(' '), $"echo $v >>{PathOf("out")}; exec sleep 600"]
        );
        await Host.UntilPrintsAsync("config instances orders/prod", "applied 1");
        await Host.PublishAsync("orders/prod", """{"v":2}""");
        await Host.UntilPrintsAsync("config instances orders/prod", "queued to restart with 2, keeps 1");
        await Host.PublishAsync("orders/prod", """{"v":3}""");
        await Host.UntilPrintsAsync("config instances orders/prod", "queued to restart with 3, keeps 1");

        await Host.Cluster.StopAsync(0);

        // Its patience can be as long as the bound of a usual wait.
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (Read("out").Length < "1\n3\n".Length)
        {
            await timer.WaitForNextTickAsync(TestContext.Current.CancellationToken);
        }

        Assert.Equal("1\n3\n", Read("out"));
    }

    [Fact]
    public async Task Signals_reach_the_program()
    {
        const string Signals = "HUP QUIT USR1 USR2 ALRM WINCH TTIN TTOU TSTP CONT PWR 37 TERM";
        Write(
            "program",
            $"""
            for s in {Signals}; do
              trap "got=$s" $s; kill -$s $PPID
              until [ "$got" = $s ]; do sleep 0.02; done; printf '%s ' $s
            done
            """
        );
        await Host.PublishAsync("orders/prod", """{"v":1}""");

        await using var run = Shell("concord run --restart -- sh program", "env", "--default-signal");

        Assert.Equal(Signals, await run.FinishAsync());
    }

    [Theory]
    [InlineData("mkdir a b; echo 'echo wrong' | tee job >a/job; cp right b/job; chmod +x job; PATH=a:b:$PATH", "job")]
    [InlineData("cp right concord.dll", "./concord.dll")]
    [InlineData("cp right only-here", "only-here")]
    public async Task The_program_is_found_as_by_a_shell_and_gets_SIGPIPE(string files, string command)
    {
        Write("right", "exec 3>&1; (yes; kill -l $? >&3) | true");
        await Host.PublishAsync("orders/prod", """{"v":1}""");

        await using var run = Shell($"chmod +x right; {files}; concord run -- {command}");

        Assert.Equal("PIPE", await run.FinishAsync());
    }

    [Theory]
    [InlineData("TERM", 143)]
    [InlineData("USR1", 138)]
    public async Task A_signal_that_ends_a_start_script_ends_its_server(string signal, int code)
    {
        Write("start", "env -i sh server $PPID; echo unreachable");
        Write("server", $"trap 'echo ended; exit' TERM; kill -{signal} $1; for i in $(seq 600); do sleep 0.1; done");
        await Host.PublishAsync("orders/prod", """{"v":1}""");

        await using var run = Shell("(concord run --stop-time 1m -- sh start) || echo $?");

        Assert.Equal($"ended\n{code}", await run.FinishAsync());
    }

    [Fact]
    public async Task Node_reads_an_apostrophe_and_a_value_that_it_cannot_read_gets_a_warning()
    {
        await Host.PublishAsync("orders/prod", """{"a":"it's #1","b":"it's $1"}""");

        var run = await RunAsync("render", "--to", PathOf(".env"), "--once");
        await using var node = new OutsideProgram("node", $"--env-file={PathOf(".env")}", "-p", "process.env.a");

        Assert.Equal("it's #1", await node.FinishAsync());
        Assert.Matches(@"\bb needs escapes", run.Error);
        Assert.DoesNotMatch(@"\ba needs escapes", run.Error);
    }

    [Fact]
    public async Task A_shell_and_Concord_read_any_printed_value_back()
    {
        var random = new Random(7);
        var settings = Enumerable
            .Range(100, 200)
            .ToDictionary(i => $"k:{i}", _ => random.GetString("'\"\\$`(){}\n ;#!é*", 12));
        var script = new EnvironmentVariables(false, "", [], static _ => { }).ToScript(settings);
        var names = string.Concat(settings.Keys.Select(static key => $"[$k__{key[2..]}]"));

        await using var shell = new OutsideProgram("sh", "-c", $"{script}printf %s \"{names}\"");

        Assert.Equal(string.Concat(settings.Values.Select(static one => $"[{one}]")), await shell.FinishAsync());
        Assert.All([script, Joined(@"'\''"), Joined("'\"'\"'")], text => Assert.Equal(settings.Values, ValuesIn(text)));

        string Joined(string apostrophe) =>
            string.Concat(
                settings.Select(one => $"{one.Key}='{one.Value.Replace("'", apostrophe, StringComparison.Ordinal)}'\n")
            );

        static IEnumerable<string> ValuesIn(string text) =>
            FlatSettings
                .Of(new ConfigDocument(ConfigFormat.Env, text).Parse("a"))
                .Select(static one => ReferenceText.Unescape(one.Value.Text));
    }

    [Fact]
    public async Task Names_are_made_safe_and_a_collision_is_refused()
    {
        await Host.PublishAsync("orders/prod", """{"1 a;b":"x","db":{"host":"a"},"db_host":"b"}""");

        Assert.Equal(
            "_1_a_b='x'\ndb__host='a'\ndb_host='b'",
            await Host.CliAsync("config", "get", "orders/prod", "-o", "env")
        );
        Assert.Contains(
            "both set DB_HOST",
            (await RunAsync("run", "--upper", "--", "true")).Error,
            StringComparison.Ordinal
        );
    }
}
