using System.CommandLine;
using System.Diagnostics;
using System.Net.Sockets;
using Concord.Benchmarks.Load;
using Concord.Benchmarks.Measure;
using Concord.ZooKeeper;

namespace Concord.Benchmarks.Commands;

/// <summary>The same puts and reads as <see cref="LoadCommand"/>, for a ZooKeeper.</summary>
internal static class ZooKeeperCommand
{
    private const string Root = "/bench";
    private const int Connections = 8;

    private static readonly TimeSpan SessionTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StartMax = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    public static Command Create()
    {
        var endpoint = CommonOptions.EndpointWithoutTls();
        var clients = new Option<int>("--clients", "-c")
        {
            Description = "How many clients call at the same time.",
            DefaultValueFactory = _ => 64,
        };
        var valueBytes = new Option<int>("--value-bytes")
        {
            Description = "The size of the values.",
            DefaultValueFactory = _ => 256,
        };
        var (seconds, warmUp) = (CommonOptions.Seconds(5), CommonOptions.WarmUp(2));
        var (label, output) = (CommonOptions.Label(), CommonOptions.Out());
        var command = new Command("zookeeper", "Measures puts and reads of a ZooKeeper.")
        {
            endpoint,
            clients,
            valueBytes,
            seconds,
            warmUp,
            label,
            output,
        };
        command.SetAction(
            async (arguments, cancellation) =>
            {
                var sessions = new List<ZooKeeperClient>();
                var results = new List<Result>();
                try
                {
                    for (var i = 0; i < Connections; i++)
                    {
                        sessions.Add(await OpenAsync(arguments.GetRequiredValue(endpoint), cancellation));
                    }

                    var count = arguments.GetValue(clients);
                    var value = new byte[arguments.GetValue(valueBytes)];
                    new Random(0).NextBytes(value);
                    await PrepareAsync(sessions[0], count, value, cancellation);
                    foreach (
                        var (name, kind) in new (string, Func<ZooKeeperClient, string, byte[], ClientStep>)[]
                        {
                            ("put", Put),
                            ("range", Read),
                        }
                    )
                    {
                        Output.Progress($"{name}, {count} clients…");
                        var run = new LoadRun(name, count, Connections, client =>
                            kind(sessions[client % Connections], PathOf(client), value)
                        );
                        var result = await run.RunAsync(
                            TimeSpan.FromSeconds(arguments.GetValue(warmUp)),
                            TimeSpan.FromSeconds(arguments.GetValue(seconds)),
                            serverProcess: null,
                            cancellation
                        );
                        results.Add(result with { Label = arguments.GetRequiredValue(label) });
                    }
                }
                finally
                {
                    foreach (var session in sessions)
                    {
                        await session.DisposeAsync();
                    }
                }

                Output.Write(results, arguments.GetValue(output));
                return Output.ExitCode(results);
            }
        );
        return command;
    }

    private static string PathOf(int client) => $"{Root}/{client}";

    /// <summary>A ZooKeeper that has just started closes connections for some seconds.</summary>
    private static async Task<ZooKeeperClient> OpenAsync(string endpoint, CancellationToken cancellation)
    {
        var from = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
                await socket.ConnectAsync(CommonOptions.Parse(endpoint), cancellation);
                return await ZooKeeperClient.OpenAsync(
                    new NetworkStream(socket, ownsSocket: true),
                    SessionTimeout,
                    digest: null,
                    cancellation
                );
            }
            catch (IOException) when (Stopwatch.GetElapsedTime(from) < StartMax)
            {
                await Task.Delay(Pause, cancellation);
            }
        }
    }

    private static async Task PrepareAsync(
        ZooKeeperClient session,
        int clients,
        byte[] value,
        CancellationToken cancellation
    )
    {
        if (await session.ExistsAsync(Root, cancellation) is null)
        {
            await CommitAsync(session, new CreateNode(Root, null, AccessRule.Open));
        }

        for (var client = 0; client < clients; client++)
        {
            if (await session.ExistsAsync(PathOf(client), cancellation) is null)
            {
                await CommitAsync(session, new CreateNode(PathOf(client), value, AccessRule.Open));
            }
        }
    }

    private static ClientStep Put(ZooKeeperClient session, string path, byte[] value) =>
        async () => await CommitAsync(session, new SetNode(path, value, NodeChange.AnyVersion));

    private static ClientStep Read(ZooKeeperClient session, string path, byte[] value) =>
        async () =>
        {
            var node = await session.GetAsync(path, CancellationToken.None);
            if (node is null || !node.Data.AsSpan().SequenceEqual(value))
            {
                throw new BadAnswerException("a read did not answer the value that was put");
            }
        };

    private static async Task CommitAsync(ZooKeeperClient session, NodeChange change)
    {
        if (await session.CommitAsync([change], CancellationToken.None) is { } refusal)
        {
            throw new BadAnswerException(refusal.Message);
        }
    }
}
