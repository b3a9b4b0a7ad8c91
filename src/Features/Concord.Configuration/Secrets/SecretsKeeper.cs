using Concord.Configuration.Encryption;
using Concord.Configuration.Storage;
using Concord.Store;

namespace Concord.Configuration.Secrets;

/// <summary>
/// Every member unwraps new data keys and reports the result. The leader also advances rotations and encrypts
/// histories. Without such work, it only waits for a change of the store.
/// </summary>
public sealed partial class SecretsKeeper(
    ConfigStore store,
    IStore keys,
    ICluster cluster,
    ILogger<SecretsKeeper> logger
) : BackgroundService
{
    /// <summary>No watch reports a new leader, a repaired key file or the end of a rollout.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);

    private readonly HashSet<string> _logged = [];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes with the next change of keys, reports or unprotected histories.</summary>
    internal Task Changed => Volatile.Read(ref _changed).Task;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var follower = store.Follower(store.Time, Failed);
        var following = follower.FollowAsync(
            [new(SecretRecords.State)],
            _ =>
                Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult(),
            stoppingToken
        );
        await Task.WhenAll(following, follower.RepeatAsync(RoundAsync, stoppingToken));
    }

    private async Task RoundAsync(CancellationToken stopping)
    {
        var changed = Changed;
        var isDone = store.View().Get(SecretRecords.Keys.Span) is null || await WorkAsync(stopping);
        await changed
            .WaitAsync(isDone ? Timeout.InfiniteTimeSpan : PollInterval, store.Time, stopping)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <returns>True if nothing is left to do.</returns>
    private async Task<bool> WorkAsync(CancellationToken stopping)
    {
        var isDone = await TryAsync(() => ReportAsync(stopping)) & await TryAsync(() => RotateAsync(stopping));
        var state = store.State();
        foreach (var request in state.Items(SecretRecords.AllUnprotected))
        {
            isDone &=
                keys.Status.Leads
                && await TryAsync(async () =>
                {
                    await HistoryProtection.RunAsync(store, state, request, stopping);
                    return store.View().Get(request.KeySpan) is null;
                });
        }

        if (isDone)
        {
            _logged.Clear();
        }

        return isDone;

        async Task<bool> TryAsync(Func<Task<bool>> work)
        {
            try
            {
                return await work();
            }
            catch (Exception e)
            {
                if (!stopping.IsCancellationRequested && _logged.Add(e.Message))
                {
                    Failed(e);
                }

                return false;
            }
        }
    }

    private async Task<bool> ReportAsync(CancellationToken stopping)
    {
        var all = DataKeys.Of(store.View())!.All.ToList();
        var problem = all.ConvertAll(store.Keyring.Check).Find(static one => one is not null)?.Message;
        if (problem is not null && _logged.Add(problem))
        {
            LacksKey(problem);
        }

        var (member, report) = (keys.Status.MemberId, new KeyReport(all[^1].Id, problem));
        if (KeyRotation.ReportOf(store.View(), member) != report)
        {
            var put = SecretRecords.Put(SecretRecords.Report(member), report, SecretsJson.Default.KeyReport);
            await store.TryWriteAsync(new([], [put], []), [], stopping);
        }

        return problem is null;
    }

    private async Task<bool> RotateAsync(CancellationToken stopping)
    {
        for (var hasAdvanced = true; hasAdvanced && keys.Status.Leads; )
        {
            hasAdvanced = false;
            foreach (
                var step in KeyRotation.Steps(
                    store.State(),
                    SecretsAdministration.Started(cluster).Select(static one => one.Id)
                )
            )
            {
                hasAdvanced |= await store.TryWriteAsync(step, [], stopping) is not null;

                // The store completes many calls on one thread, and planning would delay the others.
                await Task.Yield();
            }
        }

        return DataKeys.Of(store.View()) is { Pending: null, Retiring.Count: 0 };
    }

    [LoggerMessage(9300, LogLevel.Error, "This member cannot unwrap a data key for secrets. {Problem}")]
    private partial void LacksKey(string problem);

    [LoggerMessage(9301, LogLevel.Warning, "The background work on secrets failed; trying again")]
    private partial void Failed(Exception error);
}
