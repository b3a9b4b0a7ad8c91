using System.Globalization;
using System.Text.Json.Serialization;
using Concord.Client.Configs;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Config;

/// <summary>The JSON form of the list of instances.</summary>
/// <param name="Instances">Only the connected ones, because scripts wait until all of these have a release.</param>
/// <param name="Absent">Those that are lost, or whose requests are refused.</param>
/// <param name="Registered">Those that only the registry knows.</param>
internal sealed record InstanceList(
    IReadOnlyList<InstanceJson> Instances,
    IReadOnlyList<InstanceJson> Absent,
    IReadOnlyList<RegisteredJson> Registered
)
{
    public IReadOnlyList<EarlyStopJson> StoppedEarly { get; init; } = [];

    public static InstanceList Of(IEnumerable<V1.FleetInstance> fleet)
    {
        var byState = fleet
            .Where(static one => one.Subscriber is not null)
            .ToLookup(
                static one => one is { State: "lost" or "refused", Subscriber.LastContactUnixMs: > 0 },
                InstanceJson.Of
            );
        var registered =
            from one in fleet
            where one.Subscriber is null
            select new RegisteredJson(one.Registered.Service, one.Registered.Id, one.Registered.Health, one.State);
        return new([.. byState[false]], [.. byState[true]], [.. registered]);
    }
}

internal sealed record RegisteredJson(string Service, string Id, string Health, string State);

internal enum ReleaseStatus
{
    /// <summary>It uses what the server sent last. A subscriber that does not report is assumed to.</summary>
    Applied,

    /// <summary>It rejected what the server sent last, and uses the settings from before.</summary>
    Rejected,

    /// <summary>It has not reported yet about what the server sent last.</summary>
    Pending,

    Lost,

    Refused,
}

internal sealed record InstanceJson
{
    public required string Id { get; init; }

    public required string Host { get; init; }

    public required int ProcessId { get; init; }

    public required string Client { get; init; }

    public required string Application { get; init; }

    public required string Environment { get; init; }

    public required IReadOnlyList<string> Names { get; init; }

    public required IReadOnlyDictionary<string, string> Labels { get; init; }

    public required string Server { get; init; }

    public required DateTimeOffset Connected { get; init; }

    public required ReleaseStatus State { get; init; }

    public required long SentRelease { get; init; }

    public required long? AppliedRelease { get; init; }

    public required long? RejectedRelease { get; init; }

    public required string? Reason { get; init; }

    public required DateTimeOffset? Reported { get; init; }

    /// <summary>Only for a Kubernetes workload: its pods that are ready with its newest settings.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? ReadyPods { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? WantedPods { get; init; }

    public DateTimeOffset? LastContact { get; init; }

    /// <summary>Null unless the registry has the instance.</summary>
    public string? Health { get; init; }

    /// <summary>Not empty if a restart is pending. The state stays "applied", because scripts wait for that.</summary>
    public IReadOnlyList<string> RestartKeys { get; init; } = [];

    public static InstanceJson Of(V1.FleetInstance one)
    {
        var json = Of(one.Subscriber.ToRecord()) with
        {
            Health = one.Registered?.Health,
            RestartKeys = one.Subscriber.RestartKeys,
            ReadyPods = one.Subscriber.Pods?.Ready,
            WantedPods = one.Subscriber.Pods?.Wanted,
        };
        return one.State is not ("lost" or "refused")
            ? json
            : json with
            {
                State = one.State == "lost" ? ReleaseStatus.Lost : ReleaseStatus.Refused,
                Reason = one.Subscriber.AbsenceReason,
                LastContact = one.Subscriber.LastContactUnixMs is > 0 and var time ? FleetText.Time(time) : null,
            };
    }

    private static InstanceJson Of(ConnectedInstance instance) =>
        new()
        {
            Id = instance.Id,
            Host = instance.Host,
            ProcessId = instance.ProcessId,
            Client = instance.Client,
            Application = instance.View.Application,
            Environment = instance.View.Environment,
            Names = instance.View.Names,
            Labels = instance.View.Labels,
            Server = instance.Server,
            Connected = instance.Connected,
            State = StateOf(instance),
            SentRelease = instance.SentRelease,
            AppliedRelease = instance.AppliedRelease,
            RejectedRelease = instance.RejectedRelease,
            Reason = instance.Reason.Length > 0 ? instance.Reason : null,
            Reported = instance.Reported,
        };

    /// <summary>
    /// The versions are compared, not the releases: an overlay may change the settings of an instance without a newer
    /// release for it.
    /// </summary>
    public static ReleaseStatus StateOf(ConnectedInstance instance) =>
        instance switch
        {
            { RejectedRelease: not null } => ReleaseStatus.Rejected,
            { SentVersion.Length: > 0 } when instance.AppliedVersion == instance.SentVersion => ReleaseStatus.Applied,
            _ => ReleaseStatus.Pending,
        };

    /// <summary>The view as people type it for <c>config get</c>.</summary>
    public static string ViewOf(ConfigurationView view)
    {
        var names = view.Names is [] or [ConfigurationPath.DefaultName] ? "" : $"/{string.Join('+', view.Names)}";
        var labels = view
            .Labels.OrderBy(label => label.Key, StringComparer.Ordinal)
            .Select(label => $"{label.Key}={label.Value}");
        return $"{view.Application}/{view.Environment}{names}"
            + $"{(view.Labels.Count > 0 ? "@" + string.Join(',', labels) : "")}"
            + $"{(view.Release == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $" --release {view.Release}"))}";
    }
}
