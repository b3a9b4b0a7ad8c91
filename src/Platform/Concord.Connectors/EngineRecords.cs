using System.Text.Json;
using System.Text.Json.Serialization;

namespace Concord.Connectors;

/// <summary>The store that should order the changes of the cluster, as an operator has requested it.</summary>
/// <param name="Url">The store, with user and password if it asks for them. Empty: the servers themselves.</param>
/// <param name="AcceptsFailover">
/// The operator accepts that the store may lose acknowledged writes in a failover.
/// </param>
public sealed record EngineMove(string Url, bool AcceptsFailover = false);

/// <summary>Where the changes are ordered now, or will be soon.</summary>
/// <param name="Url">The store, with user and password. Empty: the servers themselves.</param>
/// <param name="Store">The store as a member; 0 for the servers.</param>
/// <param name="Cluster">
/// The name that separates the data of this cluster from other clusters in the same store.
/// </param>
/// <param name="IsDone">The changes are ordered there now.</param>
/// <param name="Error">Why the move is stuck; null if it makes progress, or if there is none.</param>
/// <param name="Risks">
/// The guarantees that the store cannot give, with one or more sentences on each line. Null if there are none.
/// </param>
/// <param name="Owner">The id of the cluster. A restored backup has the records of another one.</param>
public sealed record EngineState(
    string Url,
    ulong Store,
    string Cluster,
    bool IsDone,
    string? Error,
    string? Risks = null,
    string? Owner = null
)
{
    /// <summary>The leader has decided to leave this store, and may have done so already.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsLeaving { get; init; }
}

/// <param name="Store">Where the changes are ordered, without a password; null if the servers do it.</param>
/// <param name="MovesTo">Where the cluster is moving; empty for its servers, null if it does not move.</param>
/// <param name="Risks">The risks of the store's settings.</param>
public sealed record EngineProgress(string? Store, string? MovesTo, string? Error, string[] Risks)
{
    public static EngineProgress Of(EngineMove? move, EngineState? state)
    {
        var store = state is { IsDone: true, Url.Length: > 0 } ? state.Url : null;

        // A cancelled move may have gone further than its state shows.
        var isUnderWay = state is { IsLeaving: true } or { IsDone: false, Store: > 0 };
        return new(
            store is null ? null : MirrorStores.Show(store),
            move is null || (move.Url == (store ?? "") && !isUnderWay) ? null
                : move.Url.Length == 0 ? ""
                : MirrorStores.Show(move.Url),
            state?.Error,
            store is null || state?.Risks is null ? [] : state.Risks.Split('\n')
        );
    }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(EngineMove))]
[JsonSerializable(typeof(EngineState))]
internal sealed partial class EngineJson : JsonSerializerContext;

/// <summary>
/// The keys for the store that orders the changes of the cluster. The leader moves the cluster to the requested
/// target. Only the root role may write these keys, or read the passwords in them.
/// </summary>
public static class EngineRecords
{
    /// <summary>The name that users give the cluster's own servers, in place of a URL.</summary>
    public const string Servers = "servers";

    public const string MoveKey = "/concord/engine";

    public const string StateKey = "/concord/engine-state";

    public static byte[] Encode(EngineMove move) =>
        JsonSerializer.SerializeToUtf8Bytes(move, EngineJson.Default.EngineMove);

    public static byte[] Encode(EngineState state) =>
        JsonSerializer.SerializeToUtf8Bytes(state, EngineJson.Default.EngineState);

    /// <summary>Null if the value cannot be read. Users who may write all keys can write anything there.</summary>
    public static EngineMove? DecodeMove(ReadOnlySpan<byte> value)
    {
        try
        {
            return JsonSerializer.Deserialize(value, EngineJson.Default.EngineMove) is { Url: not null } move
                ? move
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <inheritdoc cref="DecodeMove"/>
    public static EngineState? DecodeState(ReadOnlySpan<byte> value)
    {
        try
        {
            return
                JsonSerializer.Deserialize(value, EngineJson.Default.EngineState)
                    is { Url: not null, Cluster: not null } state
                ? state
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
