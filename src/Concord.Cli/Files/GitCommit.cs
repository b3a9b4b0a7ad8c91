using System.ComponentModel;
using System.Diagnostics;

namespace Concord.Cli.Files;

internal static class GitCommit
{
    /// <summary>The commit of a directory, with "-dirty" if its files differ from it. Empty if there is none.</summary>
    public static async Task<string> OfAsync(string directory, CliHost host, CancellationToken stop) =>
        await GitAsync(directory, ["rev-parse", "--verify", "HEAD"], stop) is { } commit
            ? commit + (await GitAsync(directory, ["status", "--porcelain", "."], stop) is "" ? "" : "-dirty")
            : host.Variable("GITHUB_SHA") ?? host.Variable("CI_COMMIT_SHA") ?? "";

    /// <summary>Null without git, and outside a repository.</summary>
    public static async Task<string?> GitAsync(string directory, string[] arguments, CancellationToken stop)
    {
        try
        {
            using var git = Launcher.Start(
                new ProcessStartInfo("git", ["-C", directory, .. arguments])
                {
                    RedirectStandardOutput = true,
                    RedirectStandardError = true,
                }
            );
            var output = await Task.WhenAll(
                git.StandardOutput.ReadToEndAsync(stop),
                git.StandardError.ReadToEndAsync(stop)
            );
            await git.WaitForExitAsync(stop);
            return git.ExitCode == 0 ? output[0].Trim() : null;
        }
        catch (Win32Exception)
        {
            return null;
        }
    }
}
