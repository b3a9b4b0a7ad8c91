using System.Globalization;
using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Grpc.Core;

namespace Concord.WebConsole.Pages.Rollouts;

/// <summary>Reads <see cref="RolloutFields"/>.</summary>
internal static class RolloutForm
{
    public const string Hosts = "canary-hosts";
    public const string Labels = "canary-labels";
    public const string Manual = "manual";
    public const string Steps = "steps";
    public const string Bake = "bake";
    public const string Timeout = "gate-timeout";
    public const string Tolerance = "tolerate";

    private const StringSplitOptions Tidy = StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries;

    /// <summary>Each is looked up with a call of its own.</summary>
    private const int HostsMax = 50;

    /// <summary>The server takes either all steps or none, so the form adds a strategy's own to the canaries.</summary>
    public static string[] StepsOf(string strategy) =>
        strategy switch
        {
            "canary" or "restart" or "quick" => ["10%", "50%", "100%"],
            "linear" => ["20%", "40%", "60%", "80%", "100%"],
            _ => ["100%"],
        };

    /// <summary>A step that names nobody would test nothing.</summary>
    /// <exception cref="RpcException">No connected instance has one of the typed addresses.</exception>
    public static async Task RequireKnownHostsAsync(Visit visit)
    {
        foreach (var host in visit.Form(Hosts).Split([',', ' '], Tidy).Take(HostsMax))
        {
            var found = await visit.Overview.ListFleetAsync(new() { Text = host }, cancellationToken: visit.Aborted);
            visit.Server.Forget(visit.Http, found);
            if (
                found.Found == found.Instances.Count
                && !found.Instances.Any(one => IsAt(one.Subscriber?.Instance, host))
            )
            {
                throw new RpcException(
                    new(
                        StatusCode.InvalidArgument,
                        $"No instance has the address '{host}'. Take one from the tab Instances."
                    )
                );
            }
        }

        static bool IsAt(Instance? one, string host) =>
            one is not null && (one.Id == host || one.Host.Equals(host, StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>Null if all fields are empty.</summary>
    /// <param name="strategy">Null for that of the form.</param>
    public static RolloutSettings? Read(Visit visit, string? strategy = null)
    {
        List<string> steps = [];
        if (visit.Form(Hosts).Split([',', ' '], Tidy) is [_, ..] hosts)
        {
            steps.Add($"instance:{string.Join('+', hosts)}");
        }

        if (visit.Form(Labels).Split(',', Tidy) is [_, ..] labels)
        {
            // The gray label of an Apollo client has this name.
            steps.Add(
                string.Join(
                    '&',
                    labels.Select(static one => one.Contains('=', StringComparison.Ordinal) ? one : $"label={one}")
                )
            );
        }

        var typed = visit.Form(Steps).Split(',', Tidy);
        steps.AddRange(
            typed is [] && steps.Count > 0 ? StepsOf(strategy ?? visit.Form(RolloutsPage.StrategyField)) : typed
        );
        var settings = RolloutSettings.Of(
            steps.Count > 0 ? steps : null,
            Number(visit, Bake, 1000),
            Number(visit, Timeout, 1000),
            Number(visit, Tolerance, 1) is { } percent ? int.CreateSaturating(percent) : null,
            visit.Form(Manual).Length > 0 ? true : null
        );
        return settings.Equals(new RolloutSettings()) ? null : settings;
    }

    /// <summary>A text that is no number gives -1, which the server refuses.</summary>
    private static long? Number(Visit visit, string field, int factor)
    {
        if (visit.Form(field).Trim() is not { Length: > 0 } text)
        {
            return null;
        }

        return double.TryParse(text, CultureInfo.InvariantCulture, out var number) && double.IsFinite(number)
            ? long.CreateSaturating(Math.Round(number * factor))
            : -1;
    }
}
