using Concord.Raft;
using Concord.Raft.Stores;

namespace Concord.Replica.Stores;

/// <summary>The store does not answer, or it refuses a request. The message says what to do.</summary>
public sealed class VoterStoreException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>
    /// True if the store did not answer, so a later try may succeed. If false, a person has to change something.
    /// </summary>
    public bool IsAway { get; init; }
}

/// <summary>
/// A store outside of the cluster that has a vote (<see cref="StoreVoter"/>). It performs requests and decides nothing.
/// All servers of a cluster use the same one.
/// </summary>
public interface IVoterStore : IDisposable
{
    /// <summary>The most bytes of entries that a block may have. The whole request is a little larger.</summary>
    int BlockBytesMax { get; }

    /// <summary>The most bytes of a snapshot in one request.</summary>
    int PieceBytesMax => BlockBytesMax;

    /// <summary>The largest command that the store takes.</summary>
    int CommandBytesMax { get; }

    /// <summary>
    /// Performs a request. It returns at once and never throws. The answer comes on any thread, and
    /// <see cref="StoreAnswer.Lost"/> is the answer for all failures.
    /// </summary>
    void Ask(StoreRequest request, Action<StoreAnswer> answer);

    /// <summary>Saves a part of a snapshot. It returns when the part is saved.</summary>
    /// <exception cref="VoterStoreException">It is unknown whether the part was saved.</exception>
    void SavePiece(string snapshot, int number, ReadOnlyMemory<byte> piece);

    /// <summary>Returns a part of a snapshot, or null if it does not exist.</summary>
    /// <exception cref="VoterStoreException">There was no answer.</exception>
    byte[]? LoadPiece(string snapshot, int number);

    /// <summary>How many parts of a snapshot there are.</summary>
    /// <exception cref="VoterStoreException">There was no answer.</exception>
    int CountPieces(string snapshot);

    /// <summary>Removes the parts of a snapshot.</summary>
    /// <exception cref="VoterStoreException">Some parts may be left.</exception>
    void Remove(string snapshot);
}

/// <summary>The store that has the vote in this cluster.</summary>
/// <param name="Id">The store as a member.</param>
/// <param name="Join">See <see cref="StoreVoterOptions.Join"/>.</param>
public sealed record VoterStoreOptions(MemberId Id, IVoterStore Store, Func<Membership, Membership?> Join)
{
    /// <summary>Changes the options, for tests.</summary>
    internal Func<StoreVoterOptions, StoreVoterOptions> Voter { get; init; } = static options => options;
}
