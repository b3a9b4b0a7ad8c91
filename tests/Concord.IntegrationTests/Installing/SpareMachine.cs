namespace Concord.IntegrationTests.Installing;

/// <summary>
/// An overlay of this machine with its own network, on which packages can be installed and removed. All writes go to
/// memory and are discarded at the end. The default addresses and ports are free there.
/// </summary>
/// <remarks>Needs root, and the kernel's overlay file system.</remarks>
internal sealed class SpareMachine : IAsyncDisposable
{
    /// <summary>The folder with the build output. Every user can read it.</summary>
    private const string BuiltPrograms = "/opt/built";

    private const string Mount = """
        set -e
        mount -t tmpfs none "$1"
        mkdir "$1/written" "$1/work" "$1/root"
        mount -t overlay overlay -o "lowerdir=/,upperdir=$1/written,workdir=$1/work" "$1/root"
        mkdir -p "$1/root$3"
        mount --rbind "$2" "$1/root$3"
        for folder in /proc /dev; do mount --rbind $folder "$1/root$folder"; done
        mount -t tmpfs -o mode=1777 none "$1/root/tmp"
        ip link set lo up
        echo mounted
        exec sleep infinity
        """;

    private readonly TemporaryFolder _folder;
    private readonly TestProcess _holder;

    private SpareMachine(TemporaryFolder folder, TestProcess holder) => (_folder, _holder) = (folder, holder);

    /// <summary>Creates the overlay, or returns the reason why that is not possible here.</summary>
    public static async Task<(SpareMachine? Made, string? Reason)> TryMakeAsync()
    {
        if (!OperatingSystem.IsLinux() || !Environment.IsPrivilegedProcess)
        {
            return (null, "mounts of its own need Linux and root");
        }

        var folder = new TemporaryFolder();
        string[] shell = ["sh", "-c", Mount, "sh", folder.Path, Built.Programs, BuiltPrograms];
        var holder = TestProcess.Start("unshare", ["--mount", "--net", "--propagation", "private", .. shell]);
        try
        {
            await holder.WaitForLineAsync(line => line == "mounted");
            return (new SpareMachine(folder, holder), null);
        }
        catch (InvalidOperationException error)
        {
            await holder.DisposeAsync();
            folder.Dispose();
            return (null, $"an overlay of the file system is not permitted here: {error.Message}");
        }
    }

    /// <summary>
    /// A shell line that calls a built program in the overlay. It replaces the single file of a release.
    /// </summary>
    public static string Call(string program) =>
        $"#!/bin/sh\nexec {BuiltPrograms}/{Path.GetRelativePath(Built.Programs, program)} \"$@\"\n";

    /// <summary>Starts a command in the overlay, as root.</summary>
    public TestProcess Start(params string[] command) =>
        TestProcess.Start("nsenter", [.. Enter, "--net", "chroot", _folder["root"], .. command]);

    /// <summary>Runs a command in the overlay and returns its output. The test fails if the command fails.</summary>
    public async Task<string> RunAsync(params string[] command)
    {
        var (exitCode, output) = await TryRunAsync(command);
        Assert.True(exitCode == 0, $"{string.Join(' ', command)} ended with {exitCode}:\n{output}");
        return output;
    }

    public async Task<(int ExitCode, string Output)> TryRunAsync(params string[] command)
    {
        await using var process = Start(command);
        await process.WaitForExitAsync();
        return (process.ExitCode, process.Output);
    }

    /// <summary>Copies a file of this machine into the overlay.</summary>
    public async Task CopyAsync(string file, string to)
    {
        var (exitCode, output) = await TestProcess.RunAsync("nsenter", [.. Enter, "cp", file, _folder["root"] + to]);
        Assert.True(exitCode == 0, output);
    }

    public async ValueTask DisposeAsync()
    {
        // The mounts end with the process.
        await _holder.DisposeAsync();
        _folder.Dispose();
    }

    private string[] Enter => ["--target", $"{_holder.Id}", "--mount"];
}
