using System.CommandLine;
using Concord.Benchmarks.Fleet;

namespace Concord.Benchmarks.Commands;

internal static class FleetCommand
{
    public static Command Create()
    {
        var system = new Option<string>("--system") { Required = true }.AcceptOnlyFromAmong(
            "concord",
            "etcd",
            "consul",
            "nacos",
            "polls"
        );
        var members = new Option<string>("--endpoints") { Description = "The members, with commas.", Required = true };
        var instances = new Option<int>("--instances") { DefaultValueFactory = _ => 1000 };
        var password = new Option<string>("--password") { Description = "That of the users 'root' and 'service'." };
        var signal = new Option<string>("--signal") { DefaultValueFactory = _ => "TERM" }.AcceptOnlyFromAmong(
            "TERM",
            "KILL"
        );
        var limit = new Option<int>("--limit")
        {
            Description = "Seconds for each step.",
            DefaultValueFactory = _ => 60,
        };
        var command = new Command(
            "fleet",
            "Starts a fleet, changes a setting, and restarts the servers. "
                + "It calls the functions of bench/fleet-servers.sh."
        )
        {
            system,
            members,
            instances,
            password,
            signal,
            limit,
        };
        command.SetAction(
            async (arguments, cancellation) =>
            {
                var target = new FleetTarget(
                    [.. arguments.GetRequiredValue(members).Split(',').Select(CommonOptions.Parse)],
                    arguments.GetValue(password)
                );
                var (name, count) = (arguments.GetRequiredValue(system), arguments.GetValue(instances));
                FleetServer[] servers =
                [
                    .. target.Members.Select(static (_, index) => new FleetServer($"serve {index}")),
                ];
                try
                {
                    await FleetServer.ShellAsync("set_up", cancellation);
                    var time = TimeSpan.FromSeconds(arguments.GetValue(limit));
                    var run = new FleetRun(
                        [.. Enumerable.Range(0, count).Select(_ => InstanceFor(name, target))],
                        servers,
                        time,
                        WriteCell
                    );
                    await run.RunAsync(
                        arguments.GetRequiredValue(signal),
                        index => FleetServer.ShellAsync($"ready {index}", cancellation),
                        cancellation
                    );
                    return 0;
                }
                catch (TimeoutException error)
                {
                    WriteCell(error.Message);
                    return 1;
                }
                finally
                {
                    Array.ForEach(servers, static server => server.Dispose());
                }
            }
        );
        return command;
    }

    private static void WriteCell(string text) => Console.Write($" {text} |");

    private static FleetInstance InstanceFor(string system, FleetTarget target) =>
        system switch
        {
            "etcd" => new EtcdInstance(target),
            "consul" => new ConsulInstance(target),
            "polls" => new PollInstance(target),
            "nacos" => new NacosInstance(target),
            _ => new ConcordInstance(target),
        };
}
