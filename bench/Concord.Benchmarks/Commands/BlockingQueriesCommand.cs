using System.CommandLine;
using System.Diagnostics;
using Concord.Benchmarks.Fleet;
using Concord.Benchmarks.Measure;

namespace Concord.Benchmarks.Commands;

internal static class BlockingQueriesCommand
{
    private const string Folder = "config/fleet,prod";

    /// <summary>The clients ask again in this time, which belongs to the cost of a change.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(0.3);

    private static readonly TimeSpan ChangeLimit = TimeSpan.FromMinutes(1);

    public static Command Create()
    {
        var endpoint = new Option<string>("--endpoint") { Description = "Consul's API.", Required = true };
        var concord = new Option<string>("--concord") { Description = "The client port, if the server is Concord." };
        var server = new Option<int>("--server-pid") { Required = true };
        var queries = new Option<int>("--queries") { DefaultValueFactory = _ => 1000 };
        var settings = new Option<int>("--settings") { Description = "10 to 500.", DefaultValueFactory = _ => 500 };
        var changes = new Option<int>("--changes") { DefaultValueFactory = _ => 5 };
        var warmUp = new Option<int>("--warm-up") { Description = "Seconds.", DefaultValueFactory = _ => 10 };
        var command = new Command(
            "blocking-queries",
            "Prints the server's processor time, in milliseconds, for one change that ends Consul's blocking queries."
        )
        {
            endpoint,
            concord,
            server,
            queries,
            settings,
            changes,
            warmUp,
        };
        command.SetAction(
            async (arguments, cancellation) =>
            {
                var target = TargetOf(arguments.GetRequiredValue(endpoint));
                FleetInstance[] fleet =
                [
                    .. Enumerable.Range(0, arguments.GetValue(queries)).Select(_ => new ConsulInstance(target, Folder)),
                ];
                var publisher = arguments.GetValue(concord) is { } url ? new ConcordInstance(TargetOf(url)) : fleet[0];
                await publisher.PublishAsync(new(FleetSettings.First.Take(arguments.GetValue(settings))), cancellation);
                var failure = Task.WhenAny(fleet.Select(one => one.RunAsync(cancellation))).Unwrap();
                for (var clock = Stopwatch.StartNew(); clock.Elapsed.TotalSeconds < arguments.GetValue(warmUp); )
                {
                    await ChangeAsync(1);
                }

                var before = await ChangeAsync(1);
                var after = await ChangeAsync(arguments.GetValue(changes));
                Console.WriteLine($"{(after - before).TotalMilliseconds / arguments.GetValue(changes):f0}");

                async Task<TimeSpan> ChangeAsync(int count)
                {
                    foreach (var counter in Enumerable.Range(fleet[0].Counter + 1, count))
                    {
                        await publisher.PublishAsync(new() { [FleetSettings.Counter] = $"{counter}" }, cancellation);
                        var received = ReceivedAsync(fleet, counter, cancellation).WaitAsync(ChangeLimit, cancellation);
                        await await Task.WhenAny(received, failure);
                    }

                    return ProcessUsage.Of(arguments.GetValue(server)).Processor;
                }
            }
        );
        return command;
    }

    private static FleetTarget TargetOf(string url) => new([CommonOptions.Parse(url)], null);

    private static async Task ReceivedAsync(FleetInstance[] fleet, int counter, CancellationToken cancellation)
    {
        while (fleet.Any(one => one.Counter != counter))
        {
            await Task.Delay(20, cancellation);
        }

        await Task.Delay(Settling, cancellation);
    }
}
