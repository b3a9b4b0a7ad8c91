using Concord.Configuration.Encryption;
using Concord.Tests.Auth;

namespace Concord.Tests.Cli;

/// <summary>The command line against a real server with access control. Alice has the role r.</summary>
public abstract class TeamTest : IAsyncLifetime
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("concord-files-");

    private protected AuthServer Server { get; private set; } = null!;

    public async ValueTask InitializeAsync() =>
        Server = await AuthServer.EnabledAsync(options =>
            options with
            {
                Secrets = new() { Key = LocalMasterKey.Generate() },
            }
        );

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        _directory.Delete(recursive: true);
        return Server.DisposeAsync();
    }

    protected string PathOf(string file) => Path.Join(_directory.FullName, file);

    protected string Read(string file) => File.ReadAllText(PathOf(file));

    protected void Write(string file, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(file))!);
        File.WriteAllText(PathOf(file), text);
    }

    protected async Task ReleaseAsync(string target, string settings)
    {
        await RunAsync($"config put {target} {settings}");
        await RunAsync($"config publish {target} -m by-hand --confirm others");
    }

    protected Task ReleaseFileAsync(string target, string extension, string text, string options = "")
    {
        Write($".input.{extension}", text);
        return ReleaseAsync(target, $"--file DIR/.input.{extension} {options}");
    }

    protected async Task<string> ValueAsync(string target, string key) =>
        (await RunAsync($"config get {target} {key} --reveal -o value")).Trim();

    /// <summary>DIR stands for the directory of the test.</summary>
    protected async Task<string> RunAsync(string command, int exitCode = 0, string user = "root")
    {
        var words = command
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(word => word.Replace("DIR", _directory.FullName, StringComparison.Ordinal));
        var start = new CliStart { Endpoint = Server.Url, Time = TimeProvider.System };
        var run = await start.RunAsync([.. words, "--user", $"{user}:{user}", "--timeout", "50"]);
        Assert.True(run.ExitCode == exitCode, $"{command}: {run}");
        return run.Out + run.Error;
    }
}
