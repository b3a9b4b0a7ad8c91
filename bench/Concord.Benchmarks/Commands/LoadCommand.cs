using System.CommandLine;
using Concord.Benchmarks.Load;
using Concord.Benchmarks.Measure;

namespace Concord.Benchmarks.Commands;

internal static class LoadCommand
{
    private const int ConnectionsDefault = 8;

    private const int ValueBytesDefault = 256;

    public static Command Create()
    {
        var endpoint = CommonOptions.Endpoint();
        var workloads = new Option<string[]>("--workload", "-w")
        {
            Description =
                "What to measure, one or several: "
                + string.Join("; ", Workload.All.Select(workload => $"{workload.Name} ({workload.Description})")),
            DefaultValueFactory = _ => ["put", "range", "range-serializable"],
            AllowMultipleArgumentsPerToken = true,
        };
        var clients = new Option<int[]>("--clients", "-c")
        {
            Description =
                "How many clients call at the same time; one or several numbers. "
                + "Each client waits for an answer before it sends the next call.",
            DefaultValueFactory = _ => [1, 64, 256],
            AllowMultipleArgumentsPerToken = true,
        };
        var valueBytes = new Option<int>("--value-bytes")
        {
            Description = "The size of the values.",
            DefaultValueFactory = _ => ValueBytesDefault,
        };
        var user = CommonOptions.User();
        var (connections, seconds, warmUp) = (
            CommonOptions.Connections(),
            CommonOptions.Seconds(5),
            CommonOptions.WarmUp(2)
        );
        var (serverPid, label, output) = (CommonOptions.ServerPid(), CommonOptions.Label(), CommonOptions.Out());
        var command = new Command("load", "Measures puts, reads and transactions of many clients.")
        {
            endpoint,
            workloads,
            clients,
            valueBytes,
            user,
            connections,
            seconds,
            warmUp,
            serverPid,
            label,
            output,
        };
        command.SetAction(
            async (arguments, cancellation) =>
            {
                var results = new List<Result>();
                foreach (var workload in arguments.GetRequiredValue(workloads).Select(Workload.Find))
                {
                    foreach (var count in arguments.GetRequiredValue(clients))
                    {
                        Output.Progress($"{workload.Name}, {count} clients…");
                        var wanted = arguments.GetValue(connections);
                        var used = Math.Min(count, wanted == 0 ? ConnectionsDefault : wanted);
                        await using var pool = await ConnectionPool.OpenAsync(
                            CommonOptions.Parse(arguments.GetRequiredValue(endpoint)),
                            used,
                            cancellation
                        );
                        await pool.SignInAsync(arguments.GetValue(user));
                        var bytes = arguments.GetValue(valueBytes);
                        await workload.PrepareAsync(pool[0], bytes);
                        var name = workload.Name + (bytes == ValueBytesDefault ? "" : $"-of-{bytes}-bytes");
                        var run = new LoadRun(name + pool.ResultSuffix, count, pool.Count, client =>
                            workload.Client(pool[client], client, bytes)
                        );
                        var result = await run.RunAsync(
                            TimeSpan.FromSeconds(arguments.GetValue(warmUp)),
                            TimeSpan.FromSeconds(arguments.GetValue(seconds)),
                            arguments.GetValue(serverPid),
                            cancellation
                        );
                        results.Add(result with { Label = arguments.GetRequiredValue(label) });
                        if (run.FirstError is { } error)
                        {
                            Output.Progress($"{result.Errors} errors; the first: {error}");
                        }
                    }
                }

                Output.Write(results, arguments.GetValue(output));
                return Output.ExitCode(results);
            }
        );
        return command;
    }
}
