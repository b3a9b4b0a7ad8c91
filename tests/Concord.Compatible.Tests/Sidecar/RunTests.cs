using System.Net;
using System.Net.Sockets;
using Concord.Cli.Sidecar;

namespace Concord.Tests.Compatible;

[SystemTest]
[LinuxOnly("its shell commands")]
public sealed class RunTests : SidecarHost
{
    [Theory]
    [InlineData("Db__Host-$Path", "db-")]
    [InlineData("DB_HOST-$LD_PRELOAD", "db-", "--upper")]
    [InlineData("PATH", "/mine", "--upper", "--allow", "PATH")]
    [InlineData("APP_PATH", "/mine", "--upper", "--prefix", "APP_")]
    public async Task The_program_gets_variables_and_gives_its_exit_code(
        string name,
        string value,
        params string[] options
    )
    {
        await Host.PublishAsync("orders/prod", """{"Db":{"Host":"db"},"Path":"/mine","ld":{"preload":"x.so"}}""");

        var run = await RunAsync("run", [.. options, "--", "sh", "-c", $"echo ${name} >>{PathOf("out")}; exit 42"]);

        Assert.Equal((42, value + "\n"), (run.ExitCode, Read("out")));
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

    [Fact]
    public async Task Signals_reach_the_program()
    {
        const string Script = """
            trap 'echo hup; kill -USR1 $PPID' HUP; trap 'echo usr1; kill -TERM $PPID' USR1
            trap 'echo term; exit 0' TERM
            kill -HUP $PPID; while :; do sleep 0.02; done
            """;
        await Host.PublishAsync("orders/prod", """{"v":1}""");
        var options = $"run orders/prod --restart --endpoints {Host.Url("concord")} --cache-dir {PathOf("c")} -- sh -c";

        var here = new DirectoryInfo(AppContext.BaseDirectory);
        var built = Path.Combine(here.FullName, "../../Concord.Cli", here.Name, "concord.dll");

        await using var run = new OutsideProgram("dotnet", [built, .. options.Split(' '), Script]);

        Assert.Equal("hup\nusr1\nterm", await run.FinishAsync());
    }

    [Fact]
    public async Task A_shell_reads_any_printed_value_back()
    {
        var random = new Random(7);
        var settings = Enumerable
            .Range(100, 200)
            .ToDictionary(i => $"k:{i}", _ => random.GetString("'\"\\$`(){}\n ;#!é*", 12));
        var script = new EnvironmentVariables(false, "", [], Assert.Fail).ToScript(settings);
        var names = string.Concat(settings.Keys.Select(static key => $"[$k__{key[2..]}]"));

        await using var shell = new OutsideProgram("sh", "-c", $"{script}printf %s \"{names}\"");

        Assert.Equal(string.Concat(settings.Values.Select(static one => $"[{one}]")), await shell.FinishAsync());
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
