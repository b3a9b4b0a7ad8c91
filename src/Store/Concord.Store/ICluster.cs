namespace Concord.Store;

/// <summary>The servers that share the store, as this one knows them.</summary>
public interface ICluster
{
    /// <summary>The members that were agreed on, in the order of their ids.</summary>
    IReadOnlyList<ClusterMember> Members { get; }

    /// <summary>The gossip addresses that the other members have announced.</summary>
    IReadOnlyList<string> GossipAddresses { get; }

    /// <summary>Grows whenever this server connects to a member, for example after that has restarted.</summary>
    long PeerConnects { get; }

    /// <summary>True if this server has a connection to another member.</summary>
    bool IsConnected(ulong member);

    /// <summary>The version of Concord that another member ran when it last answered. Empty if it never has.</summary>
    string ReleaseOf(ulong member);

    /// <summary>
    /// Sets what this member answers when others call <see cref="AskOthersAsync"/>. The function must not throw.
    /// </summary>
    void Tell(Func<ReadOnlyMemory<byte>> what);

    /// <summary>As <see cref="Tell"/>, for a question that is not empty.</summary>
    void Answer(Func<string, ReadOnlyMemory<byte>> answer);

    /// <summary>
    /// Asks the other members for information that is not in the store. Returns the answers by member name; null for
    /// members that have not answered when the call is cancelled.
    /// </summary>
    /// <param name="question">A new kind of question must wait for its <see cref="Feature"/>.</param>
    Task<IReadOnlyList<(string Member, ReadOnlyMemory<byte>? Told)>> AskOthersAsync(
        string question,
        CancellationToken cancellation
    );

    /// <summary>Sends a notice to the connected members, without waiting. It may be lost.</summary>
    /// <param name="notice">A new kind of notice must wait for its <see cref="Feature"/>.</param>
    void NotifyOthers(ReadOnlyMemory<byte> notice);

    /// <summary>Sets who gets the notices of other members. It must neither block nor throw.</summary>
    void OnNotice(Action<ReadOnlyMemory<byte>> receive);

    /// <summary>Transfers leadership to another voter and waits until it leads. Only the leader can do this.</summary>
    /// <param name="target">0 for the best successor.</param>
    /// <exception cref="StoreException">The transfer is not possible, or the target did not take over in time. Then
    /// this member still leads, or a third one does.</exception>
    Task HandOverAsync(ulong target, CancellationToken cancellation);
}

/// <summary>A service that answers one fixed question of <see cref="ICluster.AskOthersAsync"/>.</summary>
/// <param name="Answer">It must not throw.</param>
public sealed record MemberAnswer(string Question, Func<ReadOnlyMemory<byte>> Answer);

/// <summary>One member of the cluster, as the members have agreed on it.</summary>
/// <param name="Name">Empty until the member has started for the first time.</param>
/// <param name="ClientUrls">Empty until the member has started for the first time.</param>
/// <param name="BecomesVoter">The member is a learner that is promoted by itself as soon as it has caught up.</param>
/// <param name="Replaces">The voter that is removed when this member becomes a voter; 0 for none.</param>
public sealed record ClusterMember(
    ulong Id,
    string Name,
    IReadOnlyList<string> PeerUrls,
    IReadOnlyList<string> ClientUrls,
    bool IsLearner,
    bool BecomesVoter,
    ulong Replaces
);
