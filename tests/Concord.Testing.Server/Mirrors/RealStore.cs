using System.Diagnostics;
using System.Globalization;
using Concord.Connectors;
using Concord.Tests.Client;
using Concord.Tests.Redis;

namespace Concord.Tests.Mirrors;

/// <summary>
/// A real store for one test, on loopback and with its own directory. It can be killed, and restarted at the same
/// address with its data. Redis keeps its data only if it is configured to.
/// </summary>
internal sealed class RealStore : IAsyncDisposable
{
    private const string ZooKeeperProgram = "/usr/share/java/zookeeper.jar";

    private readonly DirectoryInfo _directory;
    private readonly ProcessStartInfo _start;
    private Process _process;

    private RealStore(string url, DirectoryInfo directory, ProcessStartInfo start)
    {
        start.WorkingDirectory = directory.FullName;
        start.RedirectStandardOutput = start.RedirectStandardError = true;
        (Url, _directory, _start) = (url, directory, start);
        _process = Run();
    }

    /// <summary>The address of the store, without a path.</summary>
    public string Url { get; }

    /// <param name="kind">redis, etcd or zookeeper.</param>
    /// <param name="more">Further arguments; for ZooKeeper, those of the virtual machine.</param>
    public static async Task<RealStore> StartAsync(string kind, params string[] more)
    {
        var directory = Directory.CreateTempSubdirectory($"concord-{kind}-");
        var port = ReservedPorts.Next();
        var store = new RealStore(
            $"{kind}://127.0.0.1:{port}",
            directory,
            kind switch
            {
                "redis" => Program(
                    "redis-server",
                    "redis-server",
                    ["--port", Text(port), "--bind", "127.0.0.1", "--save", "", .. more]
                ),
                "etcd" => Program("etcd", "etcd-server", [.. EtcdArguments(port), .. more]),
                _ => ZooKeeper(directory, port, more),
            }
        );
        await store.ReadyAsync();
        return store;
    }

    public async Task KillAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
    }

    public void Restart() => _process = Run();

    /// <summary>
    /// Copies the data of the store. Disposing the result restores this copy. The store must be killed by then.
    /// </summary>
    public IDisposable Remember()
    {
        var copy = Directory.CreateTempSubdirectory("concord-remembered-").FullName;
        Copy(_directory.FullName, copy);
        return new Memory(() =>
        {
            _directory.Delete(recursive: true);
            Copy(copy, _directory.FullName);
            Directory.Delete(copy, recursive: true);
        });
    }

    private sealed class Memory(Action restore) : IDisposable
    {
        public void Dispose() => restore();
    }

    private static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (var file in Directory.GetFiles(from))
        {
            File.Copy(file, Path.Combine(to, Path.GetFileName(file)));
        }

        foreach (var folder in Directory.GetDirectories(from))
        {
            Copy(folder, Path.Combine(to, Path.GetFileName(folder)));
        }
    }

    public Task ReadyAsync() =>
        Wait.UntilAsync(
            async () =>
            {
                try
                {
                    // Each attempt uses a new client, because etcd's clients pause between two attempts.
                    await using var settings = MirrorStores.Open(Url, "nothing");
                    return (await settings.ReadValuesAsync(default)).Count == 0;
                }
                catch (MirrorException)
                {
                    Assert.False(_process.HasExited, $"{_start.FileName} has ended by itself");
                    return false;
                }
            },
            $"{Url} answers"
        );

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        _directory.Delete(recursive: true);
    }

    private static ProcessStartInfo Program(string name, string package, IEnumerable<string> arguments)
    {
        Programs.Require(name, package);
        return new(name, arguments);
    }

    private static string[] EtcdArguments(int client)
    {
        var (url, peer) = ($"http://127.0.0.1:{client}", $"http://127.0.0.1:{ReservedPorts.Next()}");
        return
        [
            "--data-dir",
            "data",
            "--listen-client-urls",
            url,
            "--advertise-client-urls",
            url,
            "--listen-peer-urls",
            peer,
            "--initial-advertise-peer-urls",
            peer,
            "--initial-cluster",
            $"default={peer}",
            "--log-level",
            "error",
        ];
    }

    private static ProcessStartInfo ZooKeeper(DirectoryInfo directory, int port, string[] more)
    {
        Assert.SkipUnless(
            File.Exists(ZooKeeperProgram),
            $"{ZooKeeperProgram} not found; on Debian: apt-get install zookeeper"
        );
        File.WriteAllText(
            Path.Combine(directory.FullName, "zoo.cfg"),
            $"""
            dataDir=data
            clientPort={Text(port)}
            clientPortAddress=127.0.0.1
            admin.enableServer=false
            """
        );

        // The process runs only for seconds, so a quick start of the virtual machine matters more than its speed.
        string[] soon = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx128m"];
        return Program(
            "java",
            "default-jre-headless",
            [.. soon, .. more, "-cp", ZooKeeperProgram, "org.apache.zookeeper.server.quorum.QuorumPeerMain", "zoo.cfg"]
        );
    }

    private Process Run()
    {
        var process = Process.Start(_start)!;

        // The output is not needed, but it must not fill the pipes.
        process.OutputDataReceived += static (_, _) => { };
        process.ErrorDataReceived += static (_, _) => { };
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return process;
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}

internal static class MirrorStoreSteps
{
    /// <summary>Reads the current content, and then replaces it.</summary>
    public static async Task<bool> ReplaceAsync(this IMirrorStore store, MirroredSettings settings)
    {
        await store.ReadAsync(default);
        return await store.TryReplaceAsync(settings, default);
    }
}
