using System.Diagnostics;
using Concord.Cli.Contexts;

namespace Concord.Tests.Cli;

/// <summary>Changes the context file through commands that need no server.</summary>
public sealed class ContextFileTests : IDisposable
{
    private readonly DirectoryInfo _home = Directory.CreateTempSubdirectory("concord-home-");

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private string Saved => Path.Join(_home.FullName, "concord", "contexts.json");

    private CliStart Desk =>
        new()
        {
            Endpoint = "",
            Variables = new Dictionary<string, string> { ["XDG_CONFIG_HOME"] = _home.FullName },
        };

    public void Dispose() => _home.Delete(recursive: true);

    [Fact]
    public async Task A_command_waits_for_another_writer_and_keeps_its_change()
    {
        await SaveAsync(Saved, "dev", "live");
        Task<CliRun> deleting;
        using (var other = await ContextFileWriter.OpenAsync(Saved, Stop))
        {
            deleting = Desk.RunAsync("context", "delete", "dev");
            other.Write(Content("dev", "live", "staging"));
        }

        Assert.Equal(0, (await deleting).ExitCode);
        Assert.Equal("live\nstaging\n", await CompleteAsync("concord context use "));
    }

    [Fact]
    public async Task No_change_is_lost_among_many_at_once()
    {
        string[] names = [.. Enumerable.Range(0, 16).Select(static i => $"site-{i}")];
        await SaveAsync(Saved, [.. names, "live"]);

        var runs = await Task.WhenAll(names.Select(name => Task.Run(() => Desk.RunAsync("context", "delete", name))));

        Assert.All(runs, static run => Assert.Equal(0, run.ExitCode));
        Assert.Equal("live\n", await CompleteAsync("concord context use "));
        Assert.Equal([Saved], Directory.GetFiles(Path.GetDirectoryName(Saved)!));
    }

    [Fact]
    [LinuxOnly("symbolic links")]
    public async Task A_link_stays_and_its_target_changes()
    {
        var target = Path.Join(_home.FullName, "dotfiles.json");
        await SaveAsync(target, "dev", "live");
        _home.CreateSubdirectory("concord");
        File.CreateSymbolicLink(Saved, "../dotfiles.json");

        await Desk.RunAsync("context", "delete", "dev");

        Assert.Equal("../dotfiles.json", new FileInfo(Saved).LinkTarget);
        Assert.DoesNotContain("dev", await File.ReadAllTextAsync(target, Stop), StringComparison.Ordinal);
    }

    [Fact]
    [LinuxOnly("the owners of files")]
    public async Task What_root_writes_into_a_users_home_belongs_to_that_user()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "Only root can give a file to another user.");
        await ShellAsync("chown 4711:4712 .");
        var deep = Path.Join(_home.FullName, ".config", "concord", "contexts.json");

        await SaveAsync(deep, "dev");
        await SaveAsync(deep, "live");

        Assert.Equal(
            "4711:4712 700\n4711:4712 700\n4711:4712 600\n",
            await ShellAsync("stat -c '%u:%g %a' .config .config/concord .config/concord/*")
        );
    }

    [Theory]
    [InlineData("concord context use st", "staging\n")]
    [InlineData("concord context delete ", "live\nstaging\n")]
    [InlineData("concord config get --context l", "live\n")]
    [InlineData("concord --context ", "live\nstaging\n")]
    public async Task The_shell_completes_contexts(string line, string offered)
    {
        await SaveAsync(Saved, "live", "staging");

        Assert.Equal(offered, await CompleteAsync(line));
    }

    private static byte[] Content(params string[] names) =>
        System.Text.Json.JsonSerializer.SerializeToUtf8Bytes(
            new(1, [.. names.Select(static name => new SavedContext(name, [new("http://127.0.0.1:1")]))]),
            ContextFileJson.Default.ContextFile
        );

    private static async Task SaveAsync(string path, params string[] names)
    {
        using var writer = await ContextFileWriter.OpenAsync(path, Stop);
        writer.Write(Content(names));
    }

    private async Task<string> CompleteAsync(string line) =>
        (await Desk.RunAsync($"[suggest:{line.Length}]", line)).Out;

    private async Task<string> ShellAsync(string command)
    {
        using var shell = Process.Start(
            new ProcessStartInfo("sh", ["-c", command])
            {
                WorkingDirectory = _home.FullName,
                RedirectStandardOutput = true,
            }
        )!;
        var output = await shell.StandardOutput.ReadToEndAsync(Stop);
        await shell.WaitForExitAsync(Stop);
        return output;
    }
}
