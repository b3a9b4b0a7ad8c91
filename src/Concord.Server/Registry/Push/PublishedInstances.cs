using System.Buffers.Binary;
using Concord.Protocol.V1;
using Concord.Server.Calls;
using Concord.Server.Http.Grpc;
using Concord.Server.Registry.Model;
using Concord.Server.Registry.Rpc;
using Concord.Server.Registry.Views;
using Concord.Store;
using Google.Protobuf;

namespace Concord.Server.Registry.Push;

/// <summary>
/// One version of a view with its messages: the whole view, and the differences from recent versions. Each is encoded
/// once for all followers. Readers see it as immutable.
/// </summary>
internal sealed class PublishedInstances
{
    /// <summary>
    /// The number of recent versions that are kept for differences: half a second of steady change. Older ones are read
    /// from the store's history.
    /// </summary>
    private const int RecentMax = 16;

    /// <summary>How many differences are kept for distinct revisions, while this version is the newest.</summary>
    private const int DeltasMax = 64;

    /// <summary>An instance in a recent version. Its record is shared with the other versions.</summary>
    private const long RecentInstanceBytes = 256;

    private readonly Lock _lock = new();
    private readonly Dictionary<long, ReadOnlyMemory<byte>?> _deltas = [];
    private readonly IReadOnlyList<ResolvedInstances> _recent;
    private readonly Lazy<ReadOnlyMemory<byte>> _full;

    /// <summary>
    /// The bytes that further differences may take. Each can be as long as the whole view, and followers choose them.
    /// </summary>
    private long _deltaRoom;

    private PublishedInstances(ResolvedInstances view, IReadOnlyList<ResolvedInstances> recent)
    {
        View = view;
        _recent = recent;
        _deltaRoom = InstancesEntry.BytesOf(view);
        _full = new(() => WatchFrames.Full(view));
    }

    public ResolvedInstances View { get; }

    /// <summary>Followers with this revision or a later one have this version.</summary>
    public long Revision => View.Revision;

    public static PublishedInstances First(ResolvedInstances view) => new(view, []);

    /// <summary>The next version; this one if the view looks the same.</summary>
    /// <param name="memory">Limits the recent versions. Null where memory is not counted.</param>
    public PublishedInstances Follow(ResolvedInstances view, KeptMemory? memory)
    {
        if (InstancesDelta.Of(View, view).IsEmpty)
        {
            return this;
        }

        IReadOnlyList<ResolvedInstances> recent = [.. _recent.TakeLast(RecentMax - 1), View];
        return new(
            view,
            memory?.KeepSpare(recent, static one => RecentInstanceBytes * (1 + one.Instances.Count)) ?? recent
        );
    }

    /// <summary>
    /// The message that brings a follower from a revision (0: none) to this version; null if its view looks the same.
    /// </summary>
    /// <param name="history">Reads the state of the store at a revision, for a follower that was disconnected.</param>
    public ReadOnlyMemory<byte>? From(long revision, Func<long, RegistryState?> history)
    {
        if (revision == 0)
        {
            return _full.Value;
        }

        if (revision >= Revision)
        {
            return null;
        }

        lock (_lock)
        {
            if (!_deltas.TryGetValue(revision, out var message))
            {
                var delta = KnownAt(revision, history) is { } known ? InstancesDelta.Of(known, View) : null;
                if (delta?.IsEmpty != true)
                {
                    message = delta is null ? _full.Value : WatchFrames.Delta(delta with { FromRevision = revision });
                }

                var bytes = delta is null ? 0 : (message?.Length ?? 0);
                if (_deltas.Count < DeltasMax && bytes <= _deltaRoom)
                {
                    _deltaRoom -= bytes;
                    _deltas.Add(revision, message);
                }
            }

            return message;
        }
    }

    /// <summary>
    /// Whether a follower with this revision has the view that this server had then. False also if the history is
    /// compacted, or if this server has never shown that view: an instance may have come and gone in one step here.
    /// This version must be as new as the revision.
    /// </summary>
    /// <param name="fingerprint">The follower's value of <see cref="ResolvedInstances.Fingerprint"/>.</param>
    public bool IsOurs(long revision, ulong fingerprint, Func<long, RegistryState?> history) =>
        (revision >= Revision ? View : KnownAt(revision, history))?.Fingerprint == fingerprint;

    /// <summary>The view of a follower with this revision; null if the history is compacted.</summary>
    private ResolvedInstances? KnownAt(long revision, Func<long, RegistryState?> history)
    {
        return _recent.LastOrDefault(version => version.Revision <= revision) ?? ResolvedAt(revision, history);
    }

    private ResolvedInstances? ResolvedAt(long revision, Func<long, RegistryState?> history)
    {
        try
        {
            return history(revision) is { } state ? ResolvedInstances.Of(state, View.Query) : null;
        }
        catch (Exception unknown) when (unknown is HistoryCompactedException or RegistryException)
        {
            // The revision is compacted, or the view was too large then.
            return null;
        }
    }
}

/// <summary>
/// A view with followers. The hub's lock protects it. Only the newest version may be read without the lock.
/// </summary>
/// <param name="memory">Counts the memory of the view. Null where memory is not counted.</param>
internal sealed class InstancesEntry(InstanceQuery query, PublishedInstances first, KeptMemory? memory)
{
    /// <summary>The estimated size of a usual instance: its texts, and its encoding for the followers.</summary>
    private const long InstanceBytes = 1024;

    private volatile PublishedInstances _published = first;
    private volatile Exception? _failure;

    public InstanceQuery Query => query;

    public PublishedInstances Published => _published;

    /// <summary>The revision of the newest state that the view was resolved from, even if it looked the same.</summary>
    public long Checked { get; private set; } = first.Revision;

    /// <summary>All followers, both waiting and busy ones.</summary>
    public HashSet<FollowerSignal> Followers { get; } = [];

    /// <summary>
    /// The view could not be resolved. Its followers must not continue as if nothing had changed: they get an error and
    /// begin again.
    /// </summary>
    public void Fail(Exception failure) => _failure = failure;

    /// <exception cref="RegistryException">The view is too large; a new follower would get the same error.</exception>
    /// <exception cref="StoreException">Another error, which may not occur again.</exception>
    public void ThrowIfFailed()
    {
        if (_failure is { } failure)
        {
            throw failure is RegistryException refusal
                ? new RegistryException(refusal.Error)
                : StoreFailures.ViewFailed();
        }
    }

    /// <summary>The estimated memory of a view.</summary>
    public static long BytesOf(ResolvedInstances view) =>
        InstanceBytes
        + view.Instances.Sum(static one =>
            Math.Max(InstanceBytes, 2L * (one.StoredBytes + (one.Maintenance?.Length ?? 0)))
        );

    /// <summary>Called when the last follower is gone.</summary>
    public void End() => memory?.End();

    /// <summary>True if the view has changed, so that its followers must be woken.</summary>
    /// <exception cref="StoreException">The view has grown, and there is no memory for that.</exception>
    public bool Refresh(RegistryState state)
    {
        var before = _published;
        var view = ResolvedInstances.Of(state, query);
        if (memory?.TryFollow(BytesOf(view)) == false)
        {
            throw KeptMemory.NoRoom();
        }

        var after = before.Follow(view, memory);
        _published = after;
        Checked = state.Revision;
        return !ReferenceEquals(before, after);
    }
}

/// <summary>Encodes the answers of Watch with their gRPC prefix. Each is encoded once for all followers.</summary>
internal static class WatchFrames
{
    public static ReadOnlyMemory<byte> Full(ResolvedInstances view) =>
        Framed(new() { Full = RegistryMessages.Instances(view) });

    public static ReadOnlyMemory<byte> Delta(InstancesDelta delta) =>
        Framed(new() { Delta = RegistryMessages.Delta(delta) });

    public static ReadOnlyMemory<byte> Heartbeat(long revision) =>
        Framed(new() { Heartbeat = new() { Revision = revision } });

    private static byte[] Framed(WatchServicesResponse message)
    {
        var size = message.CalculateSize();
        var frame = new byte[LeanCall.PrefixBytes + size];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), size);
        message.WriteTo(frame.AsSpan(LeanCall.PrefixBytes));
        return frame;
    }
}
