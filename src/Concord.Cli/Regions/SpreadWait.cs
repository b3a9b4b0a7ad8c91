using System.Diagnostics;
using Concord.Cli.Output;
using Concord.Cli.Rollouts;
using Concord.Client;
using Concord.Client.Configs;
using Grpc.Core;
using static Concord.Protocol.V1.GetSpreadResponse.Types;

namespace Concord.Cli.Regions;

/// <summary>Follows a release for all regions until each has published or refused it.</summary>
internal static class SpreadWait
{
    /// <summary>A region needs about two seconds. This also covers an election there.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    /// <param name="here">The result in this region. A failure there stays the exit code.</param>
    public static async Task<ExitCode> RunAsync(
        Invocation call,
        IEnumerable<ReleaseTarget> targets,
        ExitCode here,
        CancellationToken stop
    )
    {
        var (started, worst) = (call.Host.Time.GetTimestamp(), here);
        foreach (var target in targets.DistinctBy(static one => (one.Application, one.Environment)))
        {
            var exit = Report(call, target, await FollowAsync(call, target, started, stop));
            worst = worst == ExitCode.Ok || exit == ExitCode.Failure ? exit : worst;
        }

        return worst;
    }

    private static async Task<IList<Part>> FollowAsync(
        Invocation call,
        ReleaseTarget target,
        long started,
        CancellationToken stop
    )
    {
        var regions = new Protocol.V1.Regions.RegionsClient(call.PatientClient.Invoker);
        var request = new Protocol.V1.SpreadReleaseRequest
        {
            Application = target.Application,
            Environment = target.Environment,
        };
        var followsRollouts = call.Parsed.GetValue<bool>("--wait");
        try
        {
            await foreach (
                var answer in Polling.EachAsync(
                    call,
                    () => regions.GetSpreadAsync(request, cancellationToken: stop).ResponseAsync,
                    stop
                )
            )
            {
                if (!answer.Regions.Any(IsOpen))
                {
                    return answer.Regions;
                }
            }
        }
        catch (ConcordException error)
        {
            throw new CommandException(
                ExitCode.Unavailable,
                "It is the release of all regions, but it is not known whether they have published it: "
                    + (
                        error is ConcordServerException { Status: StatusCode.Unimplemented }
                            ? "this server is older than 0.6."
                            : error.Message
                    ),
                "See 'concord status' in each region."
            );
        }

        throw new UnreachableException();

        bool IsOpen(Part region) =>
            region.State == State.RollingOut
                ? followsRollouts
                : region.State == State.Pending && call.Host.Time.GetElapsedTime(started) < Limit;
    }

    private static ExitCode Report(Invocation call, ReleaseTarget target, IList<Part> regions)
    {
        var (name, screen) = ($"{target.Application}/{target.Environment}", call.WantsJson ? null : call.Screen);
        if (regions.All(static one => one.State == State.Published))
        {
            screen?.Line($"All regions have published {name}.");
        }

        call.Screen.Flush();
        foreach (var region in regions.Where(static one => one.State != State.Published))
        {
            var (where, what) = region.State switch
            {
                State.RollingOut => (screen ?? call.ErrorScreen, $"is rolling {name} out."),
                State.Refused => (call.ErrorScreen, $"has refused {name}, and keeps its settings."),
                _ => (call.ErrorScreen, $"has not published {name} yet, and does so as soon as it can."),
            };
            where.Line(Visible.Of($"Region {region.Name} {what} {region.Detail}".TrimEnd()));
        }

        return regions.Any(static one => one.State == State.Refused) ? ExitCode.Failure
            : regions.Any(static one => one.State == State.Pending) ? ExitCode.Unavailable
            : ExitCode.Ok;
    }
}
