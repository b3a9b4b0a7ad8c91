namespace Concord.IntegrationTests;

/// <summary>Real signals to commands that hold something. Tests within one process cannot send them.</summary>
[SystemTest]
public sealed class SignalTests
{
    [Theory]
    [InlineData(1)] // SIGHUP
    [InlineData(3)] // SIGQUIT
    [InlineData(15)] // SIGTERM
    public async Task Lock_ends_what_its_command_has_started_before_it_ends_itself(int signal)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only Linux tells which processes a command has started.");
        using var folder = new TemporaryFolder();
        await using var server = await ServerProcess.StartAsync(folder["data"]);

        // A test run in the background ignores some of these signals, and its processes would inherit that.
        await using var holder = TestProcess.Start(
            "env",
            ["--default-signal", Built.CommandLine, "lock", "job", "--", "sh", "-c", "sleep 300 & echo pid $!; wait"],
            new Dictionary<string, string> { ["CONCORD_ENDPOINTS"] = server.Address }
        );
        var started = await holder.WaitForLineAsync(static line => line.StartsWith("pid ", StringComparison.Ordinal));
        var program = new FileInfo($"/proc/{started[4..]}/exe");
        Assert.NotNull(program.LinkTarget);

        holder.Signal(signal);
        await holder.WaitForExitAsync();

        // A process that has ended has no program, even if nobody has collected its exit code yet.
        Assert.Null(new FileInfo(program.FullName).LinkTarget);
    }

    [Fact]
    public async Task Register_does_not_claim_a_removal_that_no_server_has_heard_of()
    {
        using var folder = new TemporaryFolder();
        await using var server = await ServerProcess.StartAsync(folder["data"]);
        await using var holder = TestProcess.Start(
            Built.CommandLine,
            ["service", "register", "orders", "--id", "a", "--address", "http://127.0.0.1:80", "--hold"],
            new Dictionary<string, string> { ["CONCORD_ENDPOINTS"] = server.Address }
        );
        await holder.WaitForLineAsync(static line => line.Contains("is registered", StringComparison.Ordinal));

        await server.Process.KillAsync();
        await holder.TerminateAsync();

        Assert.Equal(5, holder.ExitCode);
        Assert.DoesNotContain("is deregistered", holder.Output, StringComparison.Ordinal);
    }
}
