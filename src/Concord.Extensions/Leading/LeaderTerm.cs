using Concord.Client.Coordination;
using Concord.Client.Kv;

namespace Concord.Extensions.Leading;

/// <summary>
/// The leadership that a leader-elected service runs under. It is a scoped service, so the constructor of that service
/// can ask for it.
/// </summary>
public sealed class LeaderTerm
{
    /// <summary>Larger than the token of every earlier leader, see <see cref="Grant.FencingToken"/>.</summary>
    public long FencingToken => Leadership.FencingToken;

    /// <summary>
    /// Fires before another instance can lead, see <see cref="Grant.Lost"/>. The service is then stopped, too.
    /// </summary>
    public CancellationToken Lost => Leadership.Lost;

    /// <summary>A condition for transactions that shall happen only while this instance leads.</summary>
    public KvCondition StillHeld => Leadership.StillHeld;

    /// <summary>The leadership itself, for example to proclaim a value.</summary>
    /// <exception cref="InvalidOperationException">It was requested outside of a leader-elected service.</exception>
    public Leadership Leadership
    {
        get =>
            field
            ?? throw new InvalidOperationException(
                "There is a LeaderTerm only within a service that was added with AddLeaderElected."
            );
        internal set;
    }
}
