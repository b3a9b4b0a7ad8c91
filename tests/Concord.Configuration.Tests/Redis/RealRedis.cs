using System.Diagnostics;
using System.Net.Sockets;
using Concord.Tests.Client;

namespace Concord.Tests.Redis;

/// <summary>A redis-server for one test. It listens on a socket in its own directory.</summary>
internal sealed class RealRedis : IAsyncDisposable
{
    private const string Program = "redis-server";

    private readonly Process _process;
    private readonly DirectoryInfo _directory;

    private RealRedis(Process process, DirectoryInfo directory) => (_process, _directory) = (process, directory);

    public UnixDomainSocketEndPoint EndPoint => new(Path.Combine(_directory.FullName, "s"));

    public static async Task<RealRedis> StartAsync()
    {
        Programs.Require(Program, "redis-server");
        var directory = Directory.CreateTempSubdirectory("concord-redis-");
        return new(await RunAsync(directory), directory);
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        _directory.Delete(recursive: true);
    }

    private static async Task<Process> RunAsync(DirectoryInfo directory)
    {
        var process = Process.Start(
            new ProcessStartInfo(
                Program,
                ["--port", "0", "--unixsocket", "s", "--dir", directory.FullName, "--save", ""]
            )
            {
                WorkingDirectory = directory.FullName,
                RedirectStandardOutput = true,
            }
        )!;
        using var patience = new CancellationTokenSource(Wait.Bound);
        try
        {
            while (await process.StandardOutput.ReadLineAsync(patience.Token) is { } line)
            {
                if (line.Contains("ready to accept connections", StringComparison.OrdinalIgnoreCase))
                {
                    // The rest of its output is not needed, and must not fill the pipe.
                    _ = process.StandardOutput.ReadToEndAsync();
                    return process;
                }
            }

            throw new InvalidOperationException($"{Program} did not start.");
        }
        catch
        {
            process.Kill();
            throw;
        }
    }
}
