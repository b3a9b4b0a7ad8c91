using System.Text.Json.Serialization;
using Concord.Configuration.Model;
using Hooks = Concord.Configuration.Webhooks;
using Model = Concord.Configuration.Model;
using Policies = Concord.Configuration.Approvals;

// These bodies have the names and members that stored records had when their routes were released. They are copies, so
// that a change of the storage does not change the API.
namespace Concord.Api.Native.Rest.Released;

internal sealed record Rollout(
    long Release,
    long StableRelease,
    RolloutPlan Plan,
    IReadOnlyList<string> Paths,
    string Author,
    string Message,
    long StartedUnixMs
)
{
    public RolloutState State { get; init; }
    public bool IsRequired { get; init; }
    public IReadOnlyList<BegunStep> Steps { get; init; } = [];
    public int Passed { get; init; }
    public long BakedMs { get; init; }
    public InstanceCounts Instances { get; init; } = null!;
    public IReadOnlyList<GateReading> Gates { get; init; } = [];
    public string Reason { get; init; } = "";
    public long EndedUnixMs { get; init; }
    public long RevertedBy { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long CompletedBy { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int RestartsPending { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsWaiting { get; init; }

    public static Rollout Of(Model.Rollout one) =>
        new(
            one.Release,
            one.StableRelease,
            RolloutPlan.Of(one.Plan),
            one.Paths,
            one.Author,
            one.Message,
            one.StartedUnixMs
        )
        {
            State = one.State,
            IsRequired = one.IsRequired,
            Steps = [.. one.Steps.Select(static step => new BegunStep(step.StartedUnixMs, step.Canaries, step.Fleet))],
            Passed = one.Passed,
            BakedMs = one.BakedMs,
            Instances = InstanceCounts.Of(one.Instances),
            Gates = [.. one.Gates.Select(GateReading.Of)],
            Reason = one.Reason,
            EndedUnixMs = one.EndedUnixMs,
            RevertedBy = one.RevertedBy,
            CompletedBy = one.CompletedBy,
            RestartsPending = one.RestartsPending,
            IsWaiting = one.IsWaiting,
        };
}

internal sealed record RolloutPlan(
    IReadOnlyList<string> Steps,
    long BakeMs,
    long TimeoutMs,
    int TolerancePercent,
    string Service,
    IReadOnlyList<RemoteGate> Gates
)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Manual { get; init; }

    public static RolloutPlan Of(Model.RolloutPlan one) =>
        new(
            one.Steps,
            one.BakeMs,
            one.TimeoutMs,
            one.TolerancePercent,
            one.Service,
            [.. one.Gates.Select(static gate => new RemoteGate(gate.Url, gate.Query, gate.Min, gate.Max))]
        )
        {
            Manual = one.Manual,
        };
}

internal sealed record RemoteGate(string Url, string? Query = null, double? Min = null, double? Max = null)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? SecretHeaders { get; init; }

    public Model.RemoteGate ToModel() => new(Url, Query, Min, Max) { Headers = GateHeader.From(SecretHeaders) };
}

internal sealed record BegunStep(long StartedUnixMs, int Canaries, int Fleet);

internal sealed record InstanceCounts(int Applied, int Pending, int Rejected, int Disconnected, int Stable)
{
    public int Delivered { get; init; }

    public int RestartPending { get; init; }

    public static InstanceCounts Of(Model.InstanceCounts one) =>
        new(one.Applied, one.Pending, one.Rejected, one.Disconnected, one.Stable)
        {
            Delivered = one.Delivered,
            RestartPending = one.RestartPending,
        };
}

internal sealed record GateReading(string Name, GateVerdict Verdict, double? Value, double Limit, string Summary)
{
    public IReadOnlyList<Finding> Findings { get; init; } = [];
    public IReadOnlyList<GateSample> Samples { get; init; } = [];

    public static GateReading Of(Model.GateReading one) =>
        new(one.Name, one.Verdict, one.Value, one.Limit, one.Summary)
        {
            Findings = [.. one.Findings.Select(Finding.Of)],
            Samples = [.. one.Samples.Select(static sample => new GateSample(sample.TimeUnixMs, sample.Value))],
        };
}

internal readonly record struct GateSample(long TimeUnixMs, double Value);

internal sealed record Finding(string Instance, string Reason, IReadOnlyList<string> Sources, string? Service = null)
{
    public static Finding Of(Model.Finding one) => new(one.Instance, one.Reason, one.Sources, one.Service);
}

internal sealed record DeliveryOutcome(
    int Applied,
    int Rejected,
    int Pending,
    int Delivered,
    int Superseded,
    int Lost,
    int RestartPending,
    IReadOnlyList<Finding> Rejections,
    IReadOnlyList<string> Silent
)
{
    public int Watched { get; init; }

    public int RejectedLater { get; init; }

    public static DeliveryOutcome Of(Model.DeliveryOutcome one) =>
        new(
            one.Applied,
            one.Rejected,
            one.Pending,
            one.Delivered,
            one.Superseded,
            one.Lost,
            one.RestartPending,
            [.. one.Rejections.Select(Finding.Of)],
            one.Silent
        )
        {
            Watched = one.Watched,
            RejectedLater = one.RejectedLater,
        };
}

internal sealed record PublishPolicy(
    string Pattern,
    int Approvals,
    IReadOnlyList<string> Approvers,
    string Strategy,
    IReadOnlyList<string> Freezes,
    string TimeZone
)
{
    public bool AllowsFlagOff { get; init; }

    public bool RefusesLockOuts { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Model.RolloutSettings? Rollout { get; init; }

    public static PublishPolicy Of(Policies.PublishPolicy one) =>
        new(one.Pattern, one.Approvals, one.Approvers, one.Strategy, one.Freezes, one.TimeZone)
        {
            Rollout = one.Rollout,
            AllowsFlagOff = one.AllowsFlagOff,
            RefusesLockOuts = one.RefusesLockOuts,
        };
}

internal sealed record Clearance(long Review, IReadOnlyList<string> ApprovedBy, string Emergency);

internal sealed record Webhook(string Name, string Url, string Format, IReadOnlyList<string> Events, string Scope)
{
    public static Webhook Of(Hooks.Webhook one) => new(one.Name, one.Url, one.Format, one.Events, one.Scope);
}

internal sealed record WebhookStatus(Webhook Webhook, long Pending, long Failed);

internal sealed record WebhookDelivery(
    string Id,
    ConfigEvent Event,
    string State = "pending",
    int Attempts = 0,
    string Result = "",
    DateTimeOffset? NextAttempt = null
)
{
    public int Version { get; init; } = 1;

    public static WebhookDelivery Of(Hooks.WebhookDelivery one) =>
        new(one.Id, ConfigEvent.Of(one.Event), one.State, one.Attempts, one.Result, one.NextAttempt);
}

internal sealed record ConfigEvent(
    string Type,
    DateTimeOffset Time,
    string Actor,
    IReadOnlyList<Scope> Scopes,
    string Summary
)
{
    public long? Release { get; init; }
    public long? Rollout { get; init; }
    public long? Review { get; init; }

    public static ConfigEvent Of(Hooks.ConfigEvent one) =>
        new(one.Type, one.Time, one.Actor, one.Scopes, one.Summary)
        {
            Release = one.Release,
            Rollout = one.Rollout,
            Review = one.Review,
        };
}
