using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Concord.Client;
using Concord.Client.Configs;
using Concord.Client.Kv;
using Concord.Client.Registry;

namespace Concord.IntegrationTests;

/// <summary>
/// Runs a server under the load of many services. After the whole time, it must not use more memory, threads,
/// descriptors and disk than after a tenth of the time. With CONCORD_LONG=1 the test takes three minutes.
/// CONCORD_SOAK_MINUTES sets another length, and also switches the test on.
/// </summary>
[SystemTest]
public sealed class SoakTests(ITestOutputHelper output)
{
    private const int Keys = 500;
    private const int ValueBytesMax = 4000;
    private const int Samples = 40;

    /// <summary>
    /// The garbage collector lets the heap grow before it runs, and each new release takes a little memory.
    /// </summary>
    private const double GrowthMax = 1.15;

    private static readonly string? Minutes = Environment.GetEnvironmentVariable("CONCORD_SOAK_MINUTES");

    private static readonly TimeSpan Length = TimeSpan.FromMinutes(
        Minutes is null ? 3 : double.Parse(Minutes, CultureInfo.InvariantCulture)
    );

    [Fact]
    public async Task Nothing_grows_with_time()
    {
        Assert.SkipUnless(Tier.IsLong || Minutes is not null, "a long run");
        using var folder = new TemporaryFolder();

        // History and log reach their full length within the first tenth.
        var history = string.Create(CultureInfo.InvariantCulture, $"{Math.Max(1, Length.TotalSeconds / 40):0.0}s");
        await using var server = await ServerProcess.StartAsync(
            folder["data"],
            more: ["--history-retention", history, "--snapshot-count", "2000", "--snapshot-catchup-entries", "500"]
        );
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        Task[] load =
        [
            .. Enumerable
                .Range(0, 4)
                .Select(number => RepeatAsync(5, () => WriteAsync(server.Address, number, stop.Token), stop.Token)),
            .. Enumerable
                .Range(0, 3)
                .Select(number =>
                    RepeatAsync(100, () => RegisterAsync(server.Address, number, stop.Token), stop.Token)
                ),
            RepeatAsync(500, () => PublishAsync(server.Address, stop.Token), stop.Token),
            .. Enumerable
                .Range(0, 3)
                .Select(number => RepeatAsync(50, () => VisitAsync(server, number, stop.Token), stop.Token)),
        ];

        var samples = new List<Usage>();
        using var timer = new PeriodicTimer(Length / Samples);
        while (samples.Count < Samples)
        {
            var next = timer.WaitForNextTickAsync(stop.Token).AsTask();
            var first = await Task.WhenAny([next, .. load]);
            await first;
            Assert.True(first == next, "a part of the load has ended");
            samples.Add(await Usage.OfAsync(server.Address, folder["data"]));
            output.WriteLine($"{(samples.Count * Length / Samples).TotalSeconds, 6:0} s  {samples[^1]}");
        }

        await stop.CancelAsync();
        await Task.WhenAll(load)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        // Values that go up and down are compared by their median.
        var (early, late) = (
            Usage.Middle(samples[(Samples / 10)..(Samples / 4)]),
            Usage.Middle(samples[^(Samples / 5)..])
        );
        output.WriteLine($"early   {early}\nlate    {late}");

        // A server without load would pass all the other checks.
        Assert.InRange(Changes(samples[^(Samples / 5)..]), Changes(samples[..(Samples / 5)]) / 2, double.MaxValue);
        Assert.InRange(late.HeapBytes, 0, (early.HeapBytes * GrowthMax) + (8 << 20));
        Assert.InRange(late.MemoryBytes, 0, (early.MemoryBytes * GrowthMax) + (32 << 20));
        Assert.InRange(late.Threads, 0, early.Threads + 4);
        Assert.InRange(late.Descriptors, 0, early.Descriptors + 20);

        // Segments of the log have 64 MiB each.
        Assert.InRange(late.DiskBytes, 0, early.DiskBytes + (80 << 20));
    }

    private static double Changes(List<Usage> some) => some[^1].Revision - some[0].Revision;

    private static async Task RepeatAsync(int milliseconds, Func<Task> act, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(milliseconds));
        while (await timer.WaitForNextTickAsync(stop))
        {
            try
            {
                await act();
            }
            catch (ConcordException error) when (error.IsTransient)
            {
                // The machine may be busy. Clients try again, and so does this load.
            }
        }
    }

    private readonly Dictionary<int, ConcordClient> _writers = [];

    private async Task WriteAsync(string address, int number, CancellationToken stop)
    {
        ConcordClient client;
        lock (_writers)
        {
            client = _writers.GetValueOrDefault(number) ?? (_writers[number] = new(address));
        }

        var key = $"soak/{Random.Shared.Next(Keys)}";
        await (
            Random.Shared.Next(10) == 0
                ? client.Kv.DeleteAsync(KeyRange.Single(key), cancellationToken: stop)
                : (Task)
                    client.Kv.PutAsync(key, new string('v', Random.Shared.Next(ValueBytesMax)), cancellationToken: stop)
        );
    }

    /// <summary>Instances that come and go. Some disappear without deregistering.</summary>
    private static async Task RegisterAsync(string address, int number, CancellationToken stop)
    {
        await using var client = new ConcordClient(address);
        var instance = new InstanceRegistration
        {
            Service = $"soak{number}",
            Id = $"i{Random.Shared.Next(20)}",
            Endpoints = [new ServiceEndpoint("http", "127.0.0.1", 80)],
        };
        var held = await client.Registry.RegisterAsync(
            instance,
            new() { TimeToLive = TimeSpan.FromSeconds(5), DrainTime = TimeSpan.Zero },
            stop
        );
        if (Random.Shared.Next(2) == 0)
        {
            await held.DisposeAsync();
        }
    }

    private static async Task PublishAsync(string address, CancellationToken stop)
    {
        await using var client = new ConcordClient(address);
        var path = ConfigurationPath.Parse($"soak{Random.Shared.Next(5)}/prod");
        await client.Configs.PutDraftAsync(
            path,
            new ConfigurationDocument(DocumentFormat.Yaml, $"value: {Random.Shared.Next()}"),
            "soak",
            stop
        );
        await client.Configs.PublishAsync([ReleaseTarget.Of(path)], new PublishOptions { Author = "soak" }, stop);
    }

    /// <summary>
    /// A client that reads everything once, and a connection that sends nothing or nonsense.
    /// </summary>
    private static async Task VisitAsync(ServerProcess server, int number, CancellationToken stop)
    {
        await using var client = new ConcordClient(server.Address);
        await using var watch = client
            .Kv.WatchAsync(KeyRange.Prefix("soak/"), cancellationToken: stop)
            .GetAsyncEnumerator(stop);
        await watch.MoveNextAsync();
        await using var services = client
            .Registry.WatchAsync(InstanceFilter.Of($"soak{number}"), stop)
            .GetAsyncEnumerator(stop);
        await services.MoveNextAsync();

        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, server.Port, stop);
        if (Random.Shared.Next(2) == 0)
        {
            await socket.SendAsync("GET /v3/kv/range HTTP/1.1\r\nHost: "u8.ToArray(), stop);
        }
    }

    private sealed record Usage(
        double HeapBytes,
        double MemoryBytes,
        double Threads,
        double Descriptors,
        double DiskBytes,
        double Revision
    )
    {
        private static readonly HttpClient Http = new();

        public static async Task<Usage> OfAsync(string address, string folder)
        {
            var metrics = (await Http.GetStringAsync(address + "/metrics"))
                .Split('\n')
                .Where(line => line.Length > 0 && line[0] != '#')
                .Select(line => line.Split(' '))
                .ToDictionary(parts => parts[0], parts => parts[^1]);
            double Read(string name) => double.Parse(metrics[name], CultureInfo.InvariantCulture);
            return new(
                Read("dotnet_gc_heap_size_bytes"),
                Read("process_resident_memory_bytes"),
                Read("process_threads"),
                Read("process_open_fds"),
                new DirectoryInfo(folder).EnumerateFiles("*", SearchOption.AllDirectories).Sum(LengthOf),
                Read("etcd_debugging_mvcc_current_revision")
            );
        }

        public static Usage Middle(IReadOnlyList<Usage> some) =>
            new(
                Middle(some.Select(one => one.HeapBytes)),
                Middle(some.Select(one => one.MemoryBytes)),
                Middle(some.Select(one => one.Threads)),
                Middle(some.Select(one => one.Descriptors)),
                Middle(some.Select(one => one.DiskBytes)),
                Middle(some.Select(one => one.Revision))
            );

        public override string ToString() =>
            string.Create(
                CultureInfo.InvariantCulture,
                $"heap {HeapBytes / (1 << 20), 6:0.0} MiB  memory {MemoryBytes / (1 << 20), 6:0.0} MiB  threads "
                    + $"{Threads, 3:0}  descriptors {Descriptors, 4:0}  disk {DiskBytes / (1 << 20), 6:0.0} MiB  "
                    + $"revision {Revision}"
            );

        private static double Middle(IEnumerable<double> values) =>
            values.Order().ToList() is var sorted ? sorted[sorted.Count / 2] : 0;

        private static long LengthOf(FileInfo file)
        {
            try
            {
                return file.Length;
            }
            catch (FileNotFoundException)
            {
                // The file was deleted after the folder was listed.
                return 0;
            }
        }
    }
}
