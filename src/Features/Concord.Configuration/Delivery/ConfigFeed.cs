using Concord.Configuration.Storage;
using Concord.Store;

namespace Concord.Configuration.Delivery;

/// <summary>
/// The changes of what is published, in order. Each consumer has its own position, so a slow one delays no other.
/// </summary>
public sealed class ConfigFeed(ConfigStore store)
{
    /// <summary>
    /// Runs until the server stops. It begins with a <see cref="ConfigChange.IsReset">reset</see>, and sends another
    /// one after each gap or failure. When a change is passed on, the state of this member contains it.
    /// </summary>
    /// <param name="failed">Gets each failure, for the log.</param>
    public Task FollowAsync(Func<ConfigChange, Task> consume, Action<Exception> failed, CancellationToken stopping) =>
        store
            .Follower(store.Time, failed)
            .FollowWithBackpressureAsync(
                [new(ConfigKeys.AllHeads, ProgressNotify: true)],
                async notice =>
                {
                    foreach (var change in ChangesOf(notice))
                    {
                        await consume(change);
                    }
                },
                stopping
            );

    /// <summary>
    /// A consumer that is behind still gets each release separately, because its client may have read a value that the
    /// next release undoes.
    /// </summary>
    internal static IEnumerable<ConfigChange> ChangesOf(WatchNotice notice) =>
        notice is WatchNotice.Events events
            ? events
                .Changes.GroupBy(static head => head.ModRevision)
                .Select(static heads => new ConfigChange(heads.Key, [.. heads]))
            : [new(notice.Revision, []) { IsReset = notice is WatchNotice.Created }];
}
