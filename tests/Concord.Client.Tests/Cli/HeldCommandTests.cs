using Concord.Tests.Client;
using Concord.Tests.Etcd;
using static Concord.Tests.Etcd.EtcdServer;

namespace Concord.Tests.Cli;

/// <summary>
/// Commands that run under a lock or a leadership. They use a whole server, and the shell that every Unix has.
/// </summary>
public sealed class HeldCommandTests(EtcdServer server) : IClassFixture<EtcdServer>, IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Dispose();

    [LinuxOnly("its shell commands")]
    [Theory]
    [InlineData("lock")]
    [InlineData("elect")]
    public async Task The_command_runs_with_its_token_and_its_exit_code_is_the_result(string verb)
    {
        var run = await RunAsync(
            verb,
            $"h/{verb}",
            "--",
            "sh",
            "-c",
            $"echo $CONCORD_FENCING_TOKEN $CONCORD_LOCK_KEY > {File("out")}; exit 42"
        );

        Assert.Equal(new CliRun(42, "", ""), run);
        var said = (await System.IO.File.ReadAllTextAsync(File("out"), Stop)).Split();
        Assert.StartsWith($"h/{verb}/", said[1], StringComparison.Ordinal);
        Assert.Empty((await server.ListAsync($"h/{verb}/")).Kvs);

        // The last two changes of this test are the put that created the key and the deletion that ended it.
        Assert.InRange(
            long.Parse(said[0], System.Globalization.CultureInfo.InvariantCulture),
            2,
            (await server.GetAsync("x")).Header.Revision - 1
        );
    }

    [LinuxOnly("its shell commands")]
    [Fact]
    public async Task While_the_command_runs_others_wait_or_get_an_error()
    {
        var running = RunAsync(
            "elect",
            "h/b",
            "--value",
            "me",
            "--",
            "sh",
            "-c",
            $"echo > {File("started")}; until [ -e {File("end")} ]; do sleep 0.02; done"
        );
        await Wait.UntilAsync(() => System.IO.File.Exists(File("started")), "the command runs");
        Assert.Equal(
            "me",
            (
                await server.Election.LeaderAsync(new() { Name = Bytes("h/b") }, cancellationToken: Stop)
            ).Kv.Value.ToStringUtf8()
        );

        var refused = await RunAsync("lock", "h/b", "--wait", "0", "--", "true");
        await System.IO.File.WriteAllTextAsync(File("end"), "", Stop);

        Assert.Equal(3, refused.ExitCode);
        Assert.Contains("h/b is locked by somebody else", refused.Error, StringComparison.Ordinal);
        Assert.Equal(0, (await running).ExitCode);
        Assert.Equal(0, (await RunAsync("lock", "h/b", "--wait", "0", "--", "true")).ExitCode);
    }

    /// <summary>If the command were not killed, the test would wait for ten minutes.</summary>
    [LinuxOnly("its shell commands")]
    [Fact]
    public async Task A_command_whose_lock_is_taken_away_is_killed_with_all_it_started()
    {
        var running = RunAsync(
            "lock",
            "h/c",
            "--",
            "sh",
            "-c",
            $"sh -c 'echo > {File("started")}; sleep 600; echo late > {File("late")}'; exit 0"
        );
        await Wait.UntilAsync(() => System.IO.File.Exists(File("started")), "the command runs");

        await server.Kv.DeleteRangeAsync(
            new() { Key = Bytes("h/c/"), RangeEnd = Bytes("h/c0") },
            cancellationToken: Stop
        );

        var run = await running.WaitAsync(Wait.Bound, Stop);
        Assert.Equal(5, run.ExitCode);
        Assert.Contains("h/c was lost", run.Error, StringComparison.Ordinal);
    }

    [LinuxOnly("its shell commands")]
    [Fact]
    public async Task When_it_is_stopped_it_stops_its_command_first()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var running = new CliStart { Endpoint = server.Url, Stop = stop.Token }.RunAsync(
            "lock",
            "h/d",
            "--",
            "sh",
            "-c",
            $"trap 'echo > {File("ended")}; exit 0' TERM; echo > {File("started")}; while :; do sleep 0.02; done"
        );
        await Wait.UntilAsync(() => System.IO.File.Exists(File("started")), "the command runs");

        await stop.CancelAsync();

        Assert.Equal(130, (await running.WaitAsync(Wait.Bound, Stop)).ExitCode);
        Assert.True(System.IO.File.Exists(File("ended")));
        Assert.Empty((await server.ListAsync("h/d/")).Kvs);
    }

    /// <summary>The shell ends at once and leaves a process behind, which no longer belongs to it.</summary>
    [LinuxOnly("its shell commands")]
    [Theory]
    [InlineData("")]
    [InlineData("setsid ")]
    [InlineData("env -u CONCORD_LOCK_KEY ")]
    public async Task Child_processes_of_the_command_end_before_the_lock_is_released(string how)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Others do not say what a process has started.");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var running = new CliStart { Endpoint = server.Url, Stop = stop.Token }.RunAsync(
            "lock",
            "h/f",
            "--",
            "sh",
            "-c",
            $"{how}sh -c 'echo $$ > {File("id")}; exec sleep 600' & wait"
        );
        await Wait.UntilAsync(
            () => System.IO.File.Exists(File("id")) && System.IO.File.ReadAllText(File("id")).EndsWith('\n'),
            "the command runs"
        );
        var id = (await System.IO.File.ReadAllTextAsync(File("id"), Stop)).Trim();

        await stop.CancelAsync();

        Assert.Equal(130, (await running.WaitAsync(Wait.Bound, Stop)).ExitCode);
        Assert.True(HasEnded(id));
    }

    /// <summary>Ctrl-C ends a shell at once, and its background processes ignore it.</summary>
    [LinuxOnly("its shell commands")]
    [Fact]
    public async Task Child_processes_end_even_if_the_command_got_the_signal_first()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Others do not say what a process has started.");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var start = new CliStart { Endpoint = server.Url, Stop = stop.Token };
        var running = start.RunAsync(
            "lock",
            "h/g",
            "--",
            "sh",
            "-c",
            $"sleep 600 & echo $$ $! > {File("ids")}; exit 130"
        );
        await Wait.UntilAsync(
            () => System.IO.File.Exists(File("ids")) && System.IO.File.ReadAllText(File("ids")).EndsWith('\n'),
            "the command runs"
        );
        var ids = (await System.IO.File.ReadAllTextAsync(File("ids"), Stop)).Split();
        await Wait.UntilAsync(() => !Directory.Exists($"/proc/{ids[0]}"), "the shell has ended");
        Assert.Single((await server.ListAsync("h/g/")).Kvs);

        await stop.CancelAsync();

        Assert.Equal(130, (await running.WaitAsync(Wait.Bound, Stop)).ExitCode);
        Assert.True(HasEnded(ids[1]));
    }

    [Fact]
    public async Task A_command_that_cannot_be_started_leaves_no_lock()
    {
        var run = await RunAsync("lock", "h/e", "--", "no-such-command-here");

        Assert.Equal(2, run.ExitCode);
        Assert.Contains("'no-such-command-here' cannot be started", run.Error, StringComparison.Ordinal);
        Assert.Empty((await server.ListAsync("h/e/")).Kvs);
        Assert.Equal(2, (await RunAsync("lock", "h/e")).ExitCode);
        Assert.Equal(2, (await RunAsync("lock", "h/e", "--ttl", "0", "--", "true")).ExitCode);
    }

    private static bool HasEnded(string process)
    {
        try
        {
            var status = System.IO.File.ReadAllText($"/proc/{process}/stat");
            return status[status.LastIndexOf(')') + 2] is 'Z' or 'X';
        }
        catch (IOException)
        {
            return true;
        }
    }

    private Task<CliRun> RunAsync(params string[] args) =>
        new CliStart { Endpoint = server.Url, Stop = Stop }.RunAsync(args);

    private string File(string name) => Path.Combine(_directory.Path, name);
}
