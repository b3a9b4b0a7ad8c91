using Concord.Mvcc;
using Concord.Store;

namespace Concord.AccessControl;

/// <summary>
/// Records attempt 1, 2, 3, 10, 100 and so on of each user and day. So a starting fleet causes a few writes, and
/// guesses cannot push the changes out of the audit log. A sign-in does not wait for its entry.
/// </summary>
public sealed partial class SignInAudit(IStore store, ILogger<SignInAudit> logger)
{
    private readonly DailyCounts _succeeded = new("signin.success", usersMax: 200);

    /// <summary>Anybody can fail. This allows about a hundred entries a day.</summary>
    private readonly DailyCounts _failed = new("signin.failure", usersMax: 16);

    public void Succeeded(string user, string address, string method) =>
        Record(_succeeded.Count(user, method, store.Time), user, address);

    /// <param name="user">It is recorded only if it exists, because people type passwords into this field.</param>
    public void Failed(string user, string address, string method) =>
        Record(_failed.Count(store.View.Auth.User(user) is null ? "(unknown)" : user, method, store.Time), "", address);

    private void Record(AuditEvent? audit, string user, string address)
    {
        if (audit is not null)
        {
            _ = RecordAsync(audit with { User = user, Address = address });
        }
    }

    private async Task RecordAsync(AuditEvent audit)
    {
        try
        {
            await store.RecordAsync(audit, CancellationToken.None).ConfigureAwait(false);
        }
        catch (StoreException error)
        {
            NotRecorded(logger, audit.Action, audit.Target, audit.Address, error.Message);
        }
    }

    [LoggerMessage(9500, LogLevel.Information, "The audit log may lack {Action} of {User} from {Address}: {Reason}")]
    private static partial void NotRecorded(ILogger logger, string action, string user, string address, string reason);

    /// <param name="usersMax">Further users share one count.</param>
    private sealed class DailyCounts(string action, int usersMax)
    {
        private readonly Lock _lock = new();
        private readonly Dictionary<(string User, string Method), long> _counts = [];
        private DateTime _day;

        /// <summary>Null if this attempt gets no entry.</summary>
        public AuditEvent? Count(string user, string method, TimeProvider time)
        {
            lock (_lock)
            {
                var today = time.GetUtcNow().Date;
                if (today != _day)
                {
                    _day = today;
                    _counts.Clear();
                }

                var isShared = _counts.Count >= usersMax && !_counts.ContainsKey((user, method));
                var key = (isShared ? "" : user, method);
                var count = _counts[key] = _counts.GetValueOrDefault(key) + 1;
                return count <= 3 || IsPowerOfTen(count)
                    ? new(action, user)
                    {
                        Detail = $"{method}, no. {count} today{(isShared ? " of further users" : "")}",
                    }
                    : null;
            }
        }

        private static bool IsPowerOfTen(long count) => count == 1 || (count % 10 == 0 && IsPowerOfTen(count / 10));
    }
}
