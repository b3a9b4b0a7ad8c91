using Concord.Configuration.Delivery;
using Concord.Mvcc;
using Concord.Mvcc.Auth;

namespace Concord.Api.Compatible;

/// <summary>
/// Readers with the same name, labels, user and canary state are a group, which reads once after a change. Thread-safe.
/// </summary>
/// <remarks>
/// A group's read is valid only while no configuration, rollout or right has changed. Refusals are not shared.
/// </remarks>
internal sealed class ReaderGroups(SharedAnswers answers)
{
    /// <summary>Two rollouts divide the readers of a name into four groups. Further readers read alone.</summary>
    private const int CanaryStatesMax = 4;

    private readonly ReadVersions _versions = new();

    /// <summary>The read of the reader's group, if it is ready and valid in this state.</summary>
    public NamedRead<T>? Find<T>(KeySpaceView state, Caller? caller, IFollowedName<T> name) =>
        Search(state, caller, name, read: null);

    /// <param name="read">Reads from <paramref name="state"/>, with the rights of <paramref name="caller"/>.</param>
    public NamedRead<T> Get<T>(KeySpaceView state, Caller? caller, IFollowedName<T> name, Func<NamedRead<T>> read) =>
        Search(state, caller, name, read) ?? read();

    private NamedRead<T>? Search<T>(KeySpaceView state, Caller? caller, IFollowedName<T> name, Func<NamedRead<T>>? read)
    {
        if (_versions.Of(state) is not { } version)
        {
            return null;
        }

        for (var place = 0; place < CanaryStatesMax; place++)
        {
            var key = new Key(name.Question, caller?.User, caller?.AuthRevision, place);
            var group = read is null
                ? answers.Find<NamedRead<T>>(key, version)
                : answers.Get(key, version, read, static one => one.HeldBytes);
            if (group is null || group.Canaries.Includes(name.Instance))
            {
                return group;
            }
        }

        return null;
    }

    /// <param name="SignedInAt">A sign-in from before a new password has no rights.</param>
    /// <param name="Place">Counts the canary states in the order of their first readers.</param>
    private sealed record Key(object Question, string? User, long? SignedInAt, int Place);
}
