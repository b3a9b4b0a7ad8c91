using System.Collections.Concurrent;
using Concord.Admission;
using Concord.Configuration.Storage;
using Concord.Mvcc;
using Concord.Store;

namespace Concord.Api.Redis;

/// <summary>The clients that want notifications about releases.</summary>
internal sealed class RedisListeners(AdmissionControl admission)
{
    private readonly ConcurrentDictionary<RedisSession, byte> _sessions = new();

    public void Set(RedisSession session, bool listens)
    {
        if (listens)
        {
            _sessions.TryAdd(session, 0);
        }
        else
        {
            _sessions.TryRemove(session, out _);
        }
    }

    public bool IsEmpty => _sessions.IsEmpty;

    /// <summary>
    /// Clients choose their keys and patterns. So each address works under its own permit, whose work limit protects
    /// the addresses that wait.
    /// </summary>
    public Task TellAsync(ReleaseChanges changes) =>
        Task.WhenAll(
            _sessions.Keys.GroupBy(static one => one.Address).Select(sessions => TellAsync(sessions, changes))
        );

    /// <summary>Clients may have missed releases.</summary>
    public void TellAll()
    {
        foreach (var (session, _) in _sessions)
        {
            TellMissed(session);
        }
    }

    /// <summary>
    /// Users or rights have changed. Clients whose user is gone have to sign in again, and all clients drop their
    /// copies, since they may not be allowed to read them any more.
    /// </summary>
    public void Evaluate(KeySpaceView state)
    {
        foreach (var (session, _) in _sessions)
        {
            if (IsWelcome(session, state, out _))
            {
                session.ForgetCopies();
            }
        }
    }

    private async Task TellAsync(IGrouping<string, RedisSession> sessions, ReleaseChanges changes)
    {
        using var permit = await admission
            .Scheduler(WorkClass.RedisNotify)
            .AcquireAsync(sessions.Key, CancellationToken.None)
            .ConfigureAwait(false);
        changes.Deadline.Include(permit);
        foreach (var session in sessions)
        {
            try
            {
                if (IsWelcome(session, session.Port.View(), out var rights))
                {
                    Tell(session, changes, rights);
                }
            }
            catch (StoreException e) when (e.Failure == StoreFailure.TooManyRequests)
            {
                TellMissed(session);
            }
        }
    }

    private static void Tell(RedisSession session, ReleaseChanges changes, ConfigRights rights)
    {
        var notices = new List<Notice>();
        if (!session.Subscriptions.Tell(changes, MayKnow, notices))
        {
            session.Outbox.End();
            return;
        }

        if (notices.Count > 0)
        {
            session.Outbox.Post(notices);
        }

        if (session.Tracking.TakeOld(changes, MayKnow) is { Count: > 0 } old)
        {
            session.TellOld(old);
        }

        bool MayKnow(KeyChange change) => change.Access.IsGrantedTo(rights);
    }

    /// <summary>
    /// Invalidates all copies of the client. A client that has subscribed to channels is disconnected, because it reads
    /// again after every lost connection.
    /// </summary>
    private static void TellMissed(RedisSession session)
    {
        if (session.Subscriptions.Count > 0)
        {
            session.Outbox.End();
        }
        else
        {
            session.ForgetCopies();
        }
    }

    private static bool IsWelcome(RedisSession session, KeySpaceView state, out ConfigRights rights)
    {
        var isKnown = state.Auth.Identify(session.Caller, out var found) == StoreError.None;
        rights = isKnown ? new(found!, session.Caller?.User ?? "", state) : ConfigRights.Everything;
        if (!isKnown)
        {
            session.Outbox.End();
        }

        return isKnown;
    }
}
