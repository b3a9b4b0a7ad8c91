using System.CommandLine;
using Concord.Benchmarks.Load;

namespace Concord.Benchmarks.Commands;

internal static class RolloutCommand
{
    public static Command Create()
    {
        var endpoints = new Option<string[]>("--endpoint") { Description = "Each member.", Required = true };
        var processes = new Option<int[]>("--server-pid")
        {
            Description = "The process of each member.",
            Required = true,
        };
        var instances = new Option<int>("--instances")
        {
            Description = "The number of instances.",
            DefaultValueFactory = _ => 10_000,
        };
        var seconds = CommonOptions.Seconds(15);
        var command = new Command(
            "rollout",
            "Measures what a rollout costs between its steps, and how fast a rejection aborts it."
        )
        {
            endpoints,
            processes,
            instances,
            seconds,
        };
        command.SetAction(
            (arguments, cancellation) =>
                new RolloutCost(
                    [.. arguments.GetRequiredValue(endpoints).Select(CommonOptions.Parse)],
                    arguments.GetRequiredValue(processes),
                    arguments.GetValue(instances)
                ).RunAsync(TimeSpan.FromSeconds(arguments.GetValue(seconds)), Console.Out, cancellation)
        );
        return command;
    }
}
