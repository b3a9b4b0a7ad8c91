namespace Concord.IntegrationTests.Faults;

/// <summary>A file system of a fixed size in memory, mounted for one test.</summary>
internal sealed class SmallDisk : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private bool _isMounted;

    private SmallDisk() { }

    public string Path => _folder.Path;

    private string Filler => _folder["filler"];

    /// <summary>Mounts the disk, or returns the reason why that is not possible here.</summary>
    public static async Task<(SmallDisk? Made, string? Reason)> TryMakeAsync(int megabytes)
    {
        if (!OperatingSystem.IsLinux() || !Environment.IsPrivilegedProcess)
        {
            return (null, "mounting needs Linux and root");
        }

        var disk = new SmallDisk();
        var (exitCode, output) = await TestProcess.RunAsync(
            "mount",
            ["-t", "tmpfs", "-o", $"size={megabytes}m", "concord-test", disk.Path]
        );
        if (exitCode == 0)
        {
            disk._isMounted = true;
            return (disk, null);
        }

        disk.Dispose();
        return (null, $"mounting is not permitted: {output.Trim()}");
    }

    /// <summary>Uses all remaining space, as another program might.</summary>
    public void Fill()
    {
        using var file = File.Create(Filler);
        var block = new byte[1 << 20];
        try
        {
            while (true)
            {
                file.Write(block);
                file.Flush();
            }
        }
        catch (IOException)
        {
            // The disk is full, as intended.
        }
    }

    public void MakeRoom() => File.Delete(Filler);

    public void Dispose()
    {
        if (_isMounted)
        {
            // Unmounts lazily, because the process that had files there may not have ended yet.
            var (exitCode, output) = TestProcess.RunAsync("umount", ["--lazy", Path]).GetAwaiter().GetResult();
            Assert.True(exitCode == 0, output);
        }

        _folder.Dispose();
    }
}
