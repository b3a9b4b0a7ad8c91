using Concord.Configuration.Resolution;
using Concord.Documents.Model;

namespace Concord.Configuration.Delivery;

/// <summary>
/// One message to the followers of a view. It is made once for each pair of versions, and all subscribers share it. Its
/// bytes for gRPC and for server-sent events are made when somebody first needs them.
/// </summary>
public abstract class WatchEvent
{
    /// <summary>All senders need an event at the same moment, and each copy could take tens of megabytes.</summary>
    private readonly Lock _encoding = new();
    private byte[]? _proto;
    private byte[]? _text;
    private byte[]? _typed;

    /// <summary>
    /// The <c>event</c> field of a WatchConfigResponse, with its tag, without the subscription's number.
    /// </summary>
    public ReadOnlyMemory<byte> Proto => Volatile.Read(ref _proto) ?? Once(ref _proto, WatchEventProto.Encode);

    /// <summary>The whole server-sent event.</summary>
    public ReadOnlyMemory<byte> ServerSent => Volatile.Read(ref _text) ?? Once(ref _text, WatchEventText.Encode);

    /// <summary>The same, with the settings of a view as one typed JSON object.</summary>
    public ReadOnlyMemory<byte> Typed => Volatile.Read(ref _typed) ?? Once(ref _typed, WatchEventText.EncodeTyped);

    internal byte[]? TypedIfEncoded => Volatile.Read(ref _typed);

    private byte[] Once(ref byte[]? bytes, Func<WatchEvent, byte[]> encode)
    {
        lock (_encoding)
        {
            return bytes ??= encode(this);
        }
    }

    /// <param name="storeRevision">The view is the same up to this revision of the store.</param>
    public sealed class Full(ResolvedView view, long storeRevision) : WatchEvent
    {
        public ResolvedView View => view;

        public long StoreRevision => storeRevision;

        internal TypedVersions? Earlier { get; init; }

        /// <summary>A <see cref="Patch"/> for a poller that has this typed version, or else the whole view.</summary>
        public WatchEvent TypedFrom(string? version) => version is null ? this : Earlier?.From(version, this) ?? this;
    }

    /// <summary>Only for polls with typed values.</summary>
    /// <param name="changes">The JSON of a <see cref="TypedPatch"/>.</param>
    public sealed class Patch(ResolvedView view, byte[] changes) : WatchEvent
    {
        public ResolvedView View => view;

        public ReadOnlySpan<byte> Changes => changes;
    }

    public sealed class Delta(string fromVersion, ResolvedView view, long storeRevision, ViewDelta changes) : WatchEvent
    {
        public long StoreRevision => storeRevision;

        public string FromVersion => fromVersion;

        public ResolvedView View => view;

        public ViewDelta Changes => changes;
    }

    /// <param name="revision">The view has not changed up to this revision of the store.</param>
    public sealed class Heartbeat(long revision) : WatchEvent
    {
        public long Revision => revision;
    }

    /// <summary>Only for gRPC clients that have offered to stop.</summary>
    public sealed class Restart : WatchEvent;

    /// <summary>Only for gRPC clients that wait for a paced restart.</summary>
    public sealed class Queued : WatchEvent;

    /// <summary>Asks whether the instance would accept a view that is not published.</summary>
    public sealed class Question(string id, ResolvedView view) : WatchEvent
    {
        public string Id => id;

        public ResolvedView View => view;

        /// <summary>The view in the subscriber's <see cref="ConfigQuery.QuestionFormat"/>, if it has one.</summary>
        public string Rendered { get; init; } = "";
    }

    public sealed class Refusal(ConfigError error) : WatchEvent
    {
        public ConfigError Error => error;
    }
}
