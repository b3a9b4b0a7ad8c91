using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Concord.Admission;
using Concord.Configuration.Delivery;
using Concord.Configuration.Storage;
using Concord.Connectors;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol;
using Concord.Settings;
using Concord.Store;

namespace Concord.Mirrors;

/// <summary>
/// Keeps all mirrors up to date. Only the leader does so. If two members believe for a moment that they lead, they do
/// no harm: each writes whole releases, and only over older ones.
/// </summary>
public sealed class MirrorKeeper(
    ServerOptions options,
    IStore keys,
    ConfigReader reader,
    AdmissionControl admission,
    TimeProvider time,
    ILogger<MirrorKeeper> logger
) : BackgroundService
{
    /// <summary>
    /// How often a mirror is compared when nothing was published. Changes by others are corrected after this time at
    /// the latest.
    /// </summary>
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(15);

    /// <summary>
    /// The pause after the first failure. It doubles with each further failure, up to <see cref="RetryMax"/>.
    /// </summary>
    private static readonly TimeSpan RetryMin = TimeSpan.FromMilliseconds(250);

    /// <summary>A Redis may come back empty, and its services have no settings until the next attempt.</summary>
    private static readonly TimeSpan RetryMax = TimeSpan.FromSeconds(4);

    /// <summary>How soon another member notices that it leads now.</summary>
    private static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(1);

    private readonly MirrorLog _log = new(logger);
    private readonly Dictionary<string, Kept> _kept = new(StringComparer.Ordinal);
    private TaskCompletionSource _changed = New();

    /// <param name="Revision">The revision of the request for the mirror. When somebody adds the mirror again, the work
    /// starts again.</param>
    private sealed record Kept(long Revision, CancellationTokenSource Ending, Task Work);

    private bool Leads => keys.Status.Leads;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // Each release and each change of a mirror wakes all work that waits. Without that, it would only continue
        // every LookInterval.
        var follower = new StoreFollower(keys, time, Failed);
        var following = Task.WhenAll(
            reader.Feed.FollowAsync(_ => Wake(), Failed, stoppingToken),
            follower.FollowWithBackpressureAsync(
                [new(KeyRange.Prefix(Encoding.UTF8.GetBytes(MirrorRecords.Prefix)))],
                _ => Wake(),
                stoppingToken
            )
        );
        await follower.RepeatAsync(RoundAsync, stoppingToken).ConfigureAwait(false);
        foreach (var name in _kept.Keys.ToList())
        {
            await EndAsync(name).ConfigureAwait(false);
        }

        await following.ConfigureAwait(false);

        async Task RoundAsync(CancellationToken stopping)
        {
            var changed = Volatile.Read(ref _changed).Task;
            await ArrangeAsync(stopping).ConfigureAwait(false);
            await Task.WhenAny(changed, time.NextTickAsync(TickInterval, stopping)).ConfigureAwait(false);
        }

        void Failed(Exception error) => _log.KeepingFailed(error, "*");

        Task Wake()
        {
            Interlocked.Exchange(ref _changed, New()).TrySetResult();
            return Task.CompletedTask;
        }
    }

    /// <summary>
    /// Begins and ends the work on each mirror, depending on what is requested and whether this member leads.
    /// </summary>
    private async Task ArrangeAsync(CancellationToken stopping)
    {
        var wanted = Leads ? StoredMirrors.Records(keys.View) : [];
        foreach (var (name, kept) in _kept.ToList())
        {
            if (!wanted.TryGetValue(name, out var asked) || asked.Revision != kept.Revision || kept.Work.IsCompleted)
            {
                if (kept.Work.Exception is { } fault)
                {
                    _log.KeepingFailed(fault, name);
                }

                await EndAsync(name).ConfigureAwait(false);
            }
        }

        foreach (var (name, (record, revision)) in wanted.Where(pair => !_kept.ContainsKey(pair.Key)))
        {
            var ending = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            _kept.Add(name, new(revision, ending, KeepAsync(name, record, revision, ending.Token)));
        }
    }

    private async Task EndAsync(string name)
    {
        if (_kept.Remove(name, out var kept))
        {
            await kept.Ending.CancelAsync().ConfigureAwait(false);
            await kept.Work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            kept.Ending.Dispose();
        }
    }

    private async Task KeepAsync(string name, MirrorRecord record, long asked, CancellationToken cancellation)
    {
        await using var mirror = MirrorTargets.Open(options, record);
        var cluster = keys.Status.ClusterId.ToString("x", CultureInfo.InvariantCulture);
        var state = StoredMirrors.StateSince(keys.View, name, asked);
        var original = state?.Cluster is { } other && other != cluster ? other : null;
        MirrorWriter? writer = null;
        var failures = 0;
        while (!cancellation.IsCancellationRequested)
        {
            var changed = Volatile.Read(ref _changed).Task;
            var now = (state ?? new(0, null, null, 0, "", 0)) with
            {
                Error = null,
                Remedy = null,
                NeedsAction = false,
                BehindSinceUnixMs = null,
                Cluster = original ?? cluster,
            };
            try
            {
                RequireOriginal(original);
                RequirePlace(state);
                MirrorTargets.Require(options, record.Url, keys.View.Auth.IsEnabled);
                writer ??= new(
                    reader,
                    await IdentifyAsync(cancellation).ConfigureAwait(false),
                    record,
                    mirror,
                    admission
                );
                var (revision, isMended) = await writer
                    .WriteAsync(hasWritten: now.Revision > 0, cancellation)
                    .ConfigureAwait(false);
                now = now with { Revision = revision, Mended = now.Mended + (isMended ? 1 : 0) };
                failures = 0;
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
            {
                return;
            }
            catch (StoreException)
            {
                // There is no majority, or another member leads by now. That says nothing about the mirror.
                now = state;
                failures++;
            }
            catch (Exception error)
            {
                var known = error as MirrorException;
                if (known is null)
                {
                    _log.KeepingFailed(error, name);
                }

                now = now with
                {
                    Error = known?.Message ?? "The server failed to write it.",
                    Remedy = known?.Remedy ?? "See the leader's log for the reason.",
                    NeedsAction = known is not { IsTransient: true },
                    BehindSinceUnixMs = state?.BehindSinceUnixMs ?? WaitingSince(record, now.Revision),
                    HasYielded = now.HasYielded || writer is { HasYielded: true },
                };
                failures++;
            }

            state = await TellAsync(name, asked, state, now, cancellation).ConfigureAwait(false);
            var pause = failures == 0 ? LookInterval : RetryDelay.After(failures, RetryMin, RetryMax);
            await changed.WaitAsync(pause, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>
    /// A restored backup has the mirrors of the cluster that it is a copy of. Both would write to the same stores.
    /// </summary>
    private static void RequireOriginal(string? original)
    {
        if (original is not null)
        {
            throw new MirrorException(
                $"This cluster is a copy of the cluster {original}, which may still keep this mirror.",
                "If that cluster is gone, add the mirror again with --replace. "
                    + "Otherwise remove it here ('concord mirror remove')."
            );
        }
    }

    /// <summary>
    /// A store may come back empty. A mirror that kept trying would then take the store over from the Concord that owns
    /// it.
    /// </summary>
    private static void RequirePlace(MirrorState? state)
    {
        if (state is { HasYielded: true, Error: { } error, Remedy: { } remedy })
        {
            throw new MirrorException(error, remedy);
        }
    }

    /// <summary>Reads the id that distinguishes this Concord from others. The first mirror creates it.</summary>
    private async Task<string> IdentifyAsync(CancellationToken cancellation)
    {
        var key = Encoding.UTF8.GetBytes(MirrorRecords.IdentityKey);
        while (true)
        {
            if (keys.View.Get(key) is { } identity)
            {
                // A restored backup has the same random text. Only the id of its cluster differs.
                return $"{Encoding.UTF8.GetString(identity.ValueSpan)}-{keys.Status.ClusterId:x}";
            }

            var random = Encoding.UTF8.GetBytes(RandomNumberGenerator.GetHexString(16, lowercase: true));
            var make = new TransactionOperation([Unchanged.Key(key, 0)], [new PutOperation(key, random)], []);
            var made = await keys.ProposeAsync(new WriteCommand(make) { Caller = Caller.Server }, cancellation)
                .ConfigureAwait(false);
            if (made.Error != StoreError.None)
            {
                throw new MirrorException(
                    $"Concord refuses writes ({made.Error}), so the mirror cannot start.",
                    "See 'concord status'."
                );
            }
        }
    }

    /// <summary>
    /// When the newest release was published, if the mirror does not hold it. The keeper runs after each release, so
    /// this is the first one that is missing.
    /// </summary>
    private long? WaitingSince(MirrorRecord record, long revision)
    {
        try
        {
            var snapshot = reader.At(keys.View, WorkDeadline.None);
            var selection = snapshot.Select(new(MirrorWriter.KeyOf(record)));
            return selection.Layers.Revision > revision ? snapshot.PublishedAt(selection) : null;
        }
        catch (Exception error) when (error is InvalidDataException or ConfigException)
        {
            // The error that is reported is more useful.
            return null;
        }
    }

    /// <summary>
    /// Stores the state of a mirror when it has changed, so that mirrors without problems do not fill the log.
    /// </summary>
    private async Task<MirrorState?> TellAsync(
        string name,
        long asked,
        MirrorState? before,
        MirrorState? now,
        CancellationToken cancellation
    )
    {
        // A former leader that was paused may have stored its outdated state since.
        var isStored = StoredMirrors.StateSince(keys.View, name, asked)?.TimeUnixMs == before?.TimeUnixMs;
        if (
            now is null
            || (
                before is not null
                && isStored
                && now with { TimeUnixMs = before.TimeUnixMs, Member = before.Member } == before
            )
        )
        {
            return before;
        }

        now = now with { TimeUnixMs = time.GetUtcNow().ToUnixTimeMilliseconds(), Member = keys.Status.MemberName };
        _log.Told(name, now.Revision, now.Error ?? "it is up to date");
        try
        {
            // The state is written only while the mirror exists, so a mirror that was just removed leaves nothing
            // behind.
            var tell = new TransactionOperation(
                [Unchanged.Key(Encoding.UTF8.GetBytes(MirrorRecords.Prefix + name), asked)],
                [new PutOperation(Encoding.UTF8.GetBytes(MirrorRecords.StatePrefix + name), MirrorRecords.Encode(now))],
                []
            );
            await keys.ProposeAsync(new WriteCommand(tell) { Caller = Caller.Server }, cancellation)
                .ConfigureAwait(false);
        }
        catch (Exception error) when (error is StoreException or OperationCanceledException)
        {
            // The next comparison tries to store the state again.
        }

        // The mirror must remember that it has written or yielded, even if its state could not be stored.
        return now;
    }

    private static TaskCompletionSource New() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
