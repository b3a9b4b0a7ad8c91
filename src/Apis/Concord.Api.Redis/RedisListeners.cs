using System.Collections.Concurrent;
using Concord.Configuration.Delivery;
using Concord.Configuration.Storage;
using Concord.Mvcc;
using Concord.Mvcc.Auth;

namespace Concord.Api.Redis;

/// <summary>The clients that want notifications about releases.</summary>
public sealed class RedisListeners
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

    /// <param name="time">Clients choose their keys and patterns, and all other clients wait meanwhile.</param>
    public void Tell(ReleaseChanges changes, AuthState auth, RefreshTime time)
    {
        foreach (var (session, _) in _sessions)
        {
            if (!IsWelcome(session, auth, out var rights))
            {
                continue;
            }

            // All clients share this list, so it has its own time limit.
            var needsAll =
                session.Subscriptions.NeedsAllKeys || session.Tracking.Flags.HasFlag(TrackingFlags.Broadcast);
            if (
                (needsAll && !time.TryRun(null, () => _ = changes.All))
                || !time.TryRun(new(session.Port.Memory, session.Address), () => Tell(session, changes, rights))
            )
            {
                TellMissed(session);
            }
        }
    }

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
    public void Evaluate(AuthState auth)
    {
        foreach (var (session, _) in _sessions)
        {
            if (IsWelcome(session, auth, out _))
            {
                session.ForgetCopies();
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

        bool MayKnow(KeyChange change) => change.Sources.All(rights.MayRead);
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

    private static bool IsWelcome(RedisSession session, AuthState auth, out ConfigRights rights)
    {
        var isKnown = auth.Identify(session.Caller, out var found) == StoreError.None;
        rights = isKnown ? new(found!, session.Caller?.User ?? "") : ConfigRights.Everything;
        if (!isKnown)
        {
            session.Outbox.End();
        }

        return isKnown;
    }
}
