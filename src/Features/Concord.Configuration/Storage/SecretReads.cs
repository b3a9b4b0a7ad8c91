using Concord.Admission;
using Concord.Configuration.Model;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Store;

namespace Concord.Configuration.Storage;

/// <summary>
/// Records in the audit log which secrets a person has read in the way that services do. Tokens and trust rules are
/// no people. The read does not wait for its entry, because services with a password must start without a leader too.
/// </summary>
public sealed partial class SecretReads(IStore store, ILogger logger)
{
    /// <summary>Beyond this number of different reads in a day, some are recorded again.</summary>
    private const int ReadsMax = 50_000;

    /// <summary>The audit log cuts a detail after 1,000 characters.</summary>
    private const int KeyCharactersMax = 950;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(2);

    /// <summary>A fleet that shares a password would fill the log, so the same read is recorded once a day.</summary>
    private readonly Recent<Read, DateTime> _recorded = new(ReadsMax, TimeSpan.FromDays(1), store.Time);
    private readonly Lock _lock = new();

    private readonly record struct Read(string User, string? Session, Scope Scope, int Secrets);

    public static bool IsPerson(Caller? caller) => caller is { IsMachine: false, User.Length: > 0 };

    /// <summary>As many entries as the keys need.</summary>
    public static IEnumerable<AuditEvent> EntriesOf(Scope scope, long release, ShownSecrets shown)
    {
        var keys = "";
        foreach (var key in shown.Keys)
        {
            if (keys.Length > 0 && keys.Length + key.Length > KeyCharactersMax)
            {
                yield return Entry();
                keys = "";
            }

            keys += keys.Length == 0 ? key : $", {key}";
        }

        yield return Entry();

        AuditEvent Entry() =>
            new("secret.reveal", $"{scope.Application}/{scope.Environment}") { Detail = $"release {release}: {keys}" };
    }

    public void Note(Caller? caller, string address, Scope scope, long release, ShownSecrets? shown)
    {
        if (shown is not null && IsPerson(caller) && IsNew(new(caller!.User, caller.Session, scope, shown.Fingerprint)))
        {
            var entries = EntriesOf(scope, release, shown);
            _ = Task.Run(() => RecordAsync(entries.Select(one => one with { User = caller.User, Address = address })));
        }
    }

    [LoggerMessage(
        10800,
        LogLevel.Warning,
        "The audit log does not yet say that {User} read {Target}, {Keys}: {Reason}"
    )]
    private static partial void LogDelayed(ILogger logger, string user, string target, string keys, string reason);

    private bool IsNew(Read read)
    {
        var today = store.Time.GetUtcNow().Date;
        lock (_lock)
        {
            var isNew = !_recorded.TryGet(read, out var day) || day != today;
            _recorded.Set(read, today);
            return isNew;
        }
    }

    private async Task RecordAsync(IEnumerable<AuditEvent> entries)
    {
        foreach (var entry in entries)
        {
            var failure = await TryRecordAsync(entry);
            if (failure is not null)
            {
                // The server's log keeps it if this member stops before there is a leader again.
                LogDelayed(logger, entry.User, entry.Target, entry.Detail, failure.Message);
            }

            while (failure is { Failure: not StoreFailure.Stopped })
            {
                await Task.Delay(RetryInterval, store.Time);
                failure = await TryRecordAsync(entry);
            }
        }
    }

    private async Task<StoreException?> TryRecordAsync(AuditEvent entry)
    {
        try
        {
            await store.RecordAsync(entry, CancellationToken.None);
            return null;
        }
        catch (StoreException failure)
        {
            return failure;
        }
    }
}
