using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Concord.Configuration.Model;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Mvcc;

namespace Concord.Configuration.Storage;

/// <summary>A release whose heads have not moved yet, and who gets it already.</summary>
/// <param name="Revision">The revision of its last step.</param>
internal sealed record StagedRelease(long Release, long Revision, CanarySet Canaries);

/// <summary>Reads and writes the values of <see cref="RolloutKeys"/>.</summary>
internal static class RolloutRecords
{
    private const int Format = 1;

    public static Rollout? Rollout(this ConfigState state, long release) =>
        Decode(state.Store.Get(RolloutKeys.Record(release).Span), RolloutJson.Default.VersionedRollout);

    public static DeliveryOutcome? Outcome(this ConfigState state, long release) =>
        Decode(state.Store.Get(RolloutKeys.Outcome(release).Span), RolloutJson.Default.VersionedDeliveryOutcome);

    public static CanarySet Canaries(this ConfigState state, long release) =>
        new(state.Store.Get(RolloutKeys.Canaries(release).Span)?.Value ?? default);

    public static IReadOnlyList<long> ActiveRollouts(this ConfigState state) =>
        [.. ConfigState.Read(state.Store, new(RolloutKeys.AllActive)).Items.Select(ConfigKeys.NumberOf)];

    /// <summary>The aborted rollouts whose canaries may have to restart once more.</summary>
    public static IEnumerable<long> RecoveringRollouts(this ConfigState state) =>
        ConfigState
            .Read(state.Store, new(RolloutKeys.AllCanaries))
            .Items.Select(ConfigKeys.NumberOf)
            .Except(state.ActiveRollouts());

    /// <summary>The scopes that the views of an active rollout are made from.</summary>
    public static IReadOnlyList<Scope> SourcesOf(this ConfigState state, long release) =>
        Scopes(state, RolloutKeys.Active(release)) is [_, ..] first
            ? [.. first, .. Scopes(state, RolloutKeys.Passed(release))]
            : [];

    public static StagedRelease? StagedIn(this ConfigState state, Scope scope) =>
        state.Store.Get(RolloutKeys.Marker(scope).Span) is { } marker
        && long.TryParse(marker.ValueSpan, CultureInfo.InvariantCulture, out var release)
        && state.Store.Get(RolloutKeys.Active(release).Span) is not null
            ? new(release, marker.ModRevision, state.Canaries(release))
            : null;

    /// <summary>The heads that a scope will have, if this is its staged release.</summary>
    public static List<PublishedHead> StagedHeads(this ConfigState state, Scope scope, long release) =>
        state.StagedIn(scope) is { } staged && staged.Release == release
            ?
            [
                .. from item in state.Release(staged.Release)?.Record.ItemsIn(scope) ?? []
                select new PublishedHead(item.ConfigPath, staged.Release, item.Format, item.Removed, staged.Revision),
            ]
            : [];

    /// <summary>As <see cref="StagedHeads"/>, with the changes of the releases that have passed the rollout.</summary>
    public static List<PublishedHead> CanaryHeads(this ConfigState state, Scope scope, long release) =>
        state
            .StagedHeads(scope, release)
            .ConvertAll(head =>
                state.Store.Get(RolloutKeys.Rebased(release, head.Path).Span) is { } rebased
                    ? new PublishedHead(
                        head.Path,
                        state.After(0).Head(head.Path)!.Release,
                        Read(rebased)?.Format ?? default,
                        !ReleaseContent.HoldsText(rebased.ValueSpan),
                        Math.Max(head.Revision, rebased.ModRevision)
                    )
                    {
                        Rollout = release,
                    }
                    : head with
                    {
                        Rollout = release,
                    }
            );

    /// <summary>What the canaries have of a configuration that an active rollout changes.</summary>
    public static ConfigDocument? StagedDocument(this ConfigState state, ConfigPath path, long release) =>
        state.Store.Get(RolloutKeys.Rebased(release, path).Span) is { } rebased
            ? Read(rebased)
            : state.Document(path, release);

    /// <summary>True if other releases have reached the instances of this one during its rollout.</summary>
    public static bool IsPassed(this ConfigState state, long release) =>
        state.Store.Get(RolloutKeys.Passed(release).Span) is not null;

    /// <summary>
    /// True if a later release was made during the rollout of this one, and its state lacks the rollout. All
    /// applications share the numbers, so whoever names the later release has not asked for the canaries' settings.
    /// </summary>
    public static bool IsWithheld(this ConfigState state, long release, long later) =>
        release < later
        && state.Rollout(release) is { } rollout
        && (rollout.IsActive || later < rollout.RevertedBy || later <= rollout.CompletedBy);

    public static IEnumerable<ConfigPath> StagedPaths(this ConfigState state) =>
        state.ActiveRollouts().SelectMany(release => state.Rollout(release)?.ConfigPaths() ?? []);

    /// <summary>A few words for the history if a release has not simply reached everybody; otherwise null.</summary>
    public static string? StatusOf(this ConfigState state, long release) =>
        state.Rollout(release) is { IsActive: true } ? "rolling out" : state.FailureOf(release);

    /// <summary>Completes "the release was …". Null if nothing speaks against it.</summary>
    public static string? FailureOf(this ConfigState state, long release) =>
        state.Rollout(release) is { State: RolloutState.Aborted } ? "aborted"
        : state.Outcome(release) is { Rejected: > 0 and var count }
            ? $"rejected by {count} {(count == 1 ? "instance" : "instances")}"
        : null;

    public static PutOperation Put(Rollout rollout) =>
        new(RolloutKeys.Record(rollout.Release), Encode(rollout, RolloutJson.Default.VersionedRollout));

    public static PutOperation Put(long release, DeliveryOutcome outcome) =>
        new(RolloutKeys.Outcome(release), Encode(outcome, RolloutJson.Default.VersionedDeliveryOutcome));

    public static PutOperation PutActive(long release, Scope[] sources) =>
        new(RolloutKeys.Active(release), Encode(sources, RolloutJson.Default.VersionedScopeArray));

    /// <param name="sources">The scopes that the views of the rollout are made from now.</param>
    public static PutOperation PutPassed(ConfigState state, long release, IEnumerable<Scope> sources) =>
        new(
            RolloutKeys.Passed(release),
            Encode(
                [.. sources.Except(state.SourcesOf(release)), .. Scopes(state, RolloutKeys.Passed(release))],
                RolloutJson.Default.VersionedScopeArray
            )
        );

    public static PutOperation PutRebased(long release, ConfigPath path, ConfigDocument? document) =>
        new(
            RolloutKeys.Rebased(release, path),
            document is null ? new ReleaseContent.Removed().Encode() : new ReleaseContent.Written(document).Encode()
        );

    public static IEnumerable<Operation> PutMarkers(Rollout rollout) =>
        rollout
            .Scopes()
            .Select(scope => new PutOperation(
                RolloutKeys.Marker(scope),
                Encoding.UTF8.GetBytes(rollout.Release.ToString(CultureInfo.InvariantCulture))
            ));

    private static Scope[] Scopes(ConfigState state, ReadOnlyMemory<byte> key) =>
        Decode(state.Store.Get(key.Span), RolloutJson.Default.VersionedScopeArray) ?? [];

    private static ConfigDocument? Read(KeyVersion rebased) =>
        ReleaseContent.HoldsText(rebased.ValueSpan) ? ReleaseContent.Written.Read(rebased.ValueSpan) : null;

    private static byte[] Encode<T>(T value, JsonTypeInfo<Versioned<T>> type) =>
        JsonSerializer.SerializeToUtf8Bytes(new(Format, value), type);

    private static T? Decode<T>(KeyVersion? item, JsonTypeInfo<Versioned<T>> type)
        where T : class =>
        item is null ? null
        : JsonSerializer.Deserialize(item.ValueSpan, type) is { Format: Format } stored ? stored.Value
        : throw new InvalidDataException($"{Encoding.UTF8.GetString(item.KeySpan)} has an unknown format.");

    internal sealed record Versioned<T>(int Format, T Value);
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(RolloutRecords.Versioned<Rollout>))]
[JsonSerializable(typeof(RolloutRecords.Versioned<DeliveryOutcome>))]
[JsonSerializable(typeof(RolloutRecords.Versioned<Scope[]>))]
internal sealed partial class RolloutJson : JsonSerializerContext;
