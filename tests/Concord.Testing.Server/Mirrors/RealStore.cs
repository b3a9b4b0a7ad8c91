using System.Diagnostics;
using System.Globalization;
using Concord.Connectors;
using Concord.Tests.Client;
using Concord.Tests.Redis;
using Concord.Tests.Tls;

namespace Concord.Tests.Mirrors;

/// <summary>
/// A real store for one test, on loopback and with its own directory. It can be killed, and restarted at the same
/// address with its data. Redis keeps its data only if it is configured to.
/// </summary>
internal sealed class RealStore : IAsyncDisposable
{
    private const string ZooKeeperProgram = "/usr/share/java/zookeeper.jar";

    /// <summary>TLS needs these libraries, which Debian's ZooKeeper does not list.</summary>
    private const string Netty =
        "/usr/share/java/netty-codec.jar:/usr/share/java/netty-resolver.jar:"
        + "/usr/share/java/netty-transport-native-unix-common.jar";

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
        var store = Start(kind, ReservedPorts.Next(), "", more);
        await store.ReadyAsync();
        return store;
    }

    /// <summary>Starts a store that also has a TLS port, where it requires a client certificate.</summary>
    public static async Task<RealStore> StartWithTlsAsync(string kind, int tlsPort, TestAuthority authority)
    {
        var (port, own) = (ReservedPorts.Next(), authority.Issue("store"));
        await File.WriteAllTextAsync(
            own.File + ".pem",
            $"{File.ReadAllText(own.KeyFile)}\n{File.ReadAllText(own.File)}"
        );
        var store = kind switch
        {
            "redis" => Start(kind, port, RedisTls(tlsPort, own, authority)),
            "etcd" => Start(
                kind,
                port,
                "",
                $"--listen-client-urls=http://127.0.0.1:{port},https://127.0.0.1:{tlsPort}",
                $"--cert-file={own.File}",
                $"--key-file={own.KeyFile}",
                $"--trusted-ca-file={authority.File}",
                "--client-cert-auth"
            ),
            _ => Start(
                kind,
                port,
                $"""
                secureClientPort={tlsPort}
                secureClientPortAddress=127.0.0.1
                serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory
                ssl.keyStore.location={own.File}.pem
                ssl.trustStore.location={authority.File}
                """
            ),
        };
        await store.ReadyAsync();
        return store;
    }

    public static string RedisTls(int port, IssuedCertificate own, TestAuthority authority) =>
        $"tls-port {port}\ntls-cert-file {own.File}\ntls-key-file {own.KeyFile}\ntls-ca-cert-file {authority.File}\n";

    /// <summary>Does not wait until the store answers.</summary>
    /// <param name="settings">Lines for the configuration file of Redis or ZooKeeper.</param>
    public static RealStore Start(string kind, int port, string settings, params string[] more)
    {
        var directory = Directory.CreateTempSubdirectory($"concord-{kind}-");
        return new(
            $"{kind}://127.0.0.1:{port}",
            directory,
            kind switch
            {
                "redis" => Redis(directory, port, settings, more),
                "etcd" => Program("etcd", "etcd-server", [.. EtcdArguments(port), .. more]),
                _ => ZooKeeper(directory, port, settings, more),
            }
        );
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

    private static ProcessStartInfo Redis(DirectoryInfo directory, int port, string settings, string[] more)
    {
        File.WriteAllText(
            Path.Combine(directory.FullName, "redis.conf"),
            $"port {port}\nbind 127.0.0.1\nsave \"\"\n{settings}\n"
        );
        return Program("redis-server", "redis-server", ["redis.conf", .. more]);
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

    private static ProcessStartInfo ZooKeeper(DirectoryInfo directory, int port, string settings, string[] more)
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
            {settings}
            """
        );

        // The process runs only for seconds, so a quick start of the virtual machine matters more than its speed.
        string[] soon = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx128m"];
        return Program(
            "java",
            "default-jre-headless",
            [
                .. soon,
                .. more,
                "-cp",
                $"{ZooKeeperProgram}:{Netty}",
                "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                "zoo.cfg",
            ]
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
