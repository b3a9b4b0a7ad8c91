using Concord.Mvcc;
using Concord.Raft;
using Concord.Store;

namespace Concord.Replica;

/// <summary>
/// The whole state after one log entry, for a backup. Its history is kept in memory until it is disposed, so dispose it
/// soon.
/// </summary>
internal sealed class StateExport(
    SnapshotMetadata metadata,
    KeySpaceView view,
    Action release,
    CancellationToken outgrown
) : IStateExport
{
    private Action? _release = release;

    public SnapshotMetadata Metadata { get; } = metadata;

    public KeySpaceView View { get; } = view;

    public long Index => Metadata.Index.Value;

    public long Term => Metadata.Term.Value;

    public bool IsEmpty => Metadata.Membership.Voters.Count == 0;

    public CancellationToken Outgrown => outgrown;

    public byte[] EncodeMembership() => MembershipCodec.Encode(Metadata.Membership);

    public void Dispose() => Interlocked.Exchange(ref _release, null)?.Invoke();
}
