using Concord.Mvcc;
using Concord.Registry.Model;
using Concord.Registry.Planning;
using Concord.Store;

namespace Concord.Registry;

/// <summary>A planned registration that waits for its batch.</summary>
/// <param name="Store">Writes with the permissions of the caller.</param>
/// <param name="Grant">The lease to grant first. Null if the plan needs no new one.</param>
internal sealed record PendingRegistration(
    RegistryStore Store,
    (string Service, string Id) Instance,
    RegistryPlan Plan,
    LeaseGrantCommand? Grant,
    CancellationToken Cancellation
)
{
    /// <summary>The revision, or null if the registration must be planned again.</summary>
    public TaskCompletionSource<long?> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}

/// <summary>
/// Group commit for registrations. Those that arrive during a batch form the next one: their leases are proposed
/// together, and their records share transactions. A single registration does not wait. Thread-safe.
/// </summary>
internal sealed class RegistrationBatcher
{
    /// <summary>A tenth of the calls that a replica accepts, so that new arrivals never displace renewals.</summary>
    private const int BatchMax = 1000;

    /// <summary>Usual records then make an entry of some ten kilobytes.</summary>
    private const int PerTransaction = 64;

    private readonly Lock _lock = new();

    /// <summary>Each entry belongs to an admitted call, so admission bounds the queue.</summary>
    private readonly Queue<PendingRegistration> _queue = new();
    private bool _isRunning;

    public Task<long?> WriteAsync(PendingRegistration registration)
    {
        bool wasRunning;
        lock (_lock)
        {
            _queue.Enqueue(registration);
            (wasRunning, _isRunning) = (_isRunning, true);
        }

        if (!wasRunning)
        {
            _ = RunAsync();
        }

        return registration.Result.Task.WaitAsync(registration.Cancellation);
    }

    private async Task RunAsync()
    {
        while (TakeBatch() is { Count: > 0 } batch)
        {
            await GrantAllAsync(batch);

            // A transaction has one caller, and cannot write a key twice.
            var (instances, environments) = (new HashSet<(string, string)>(), new HashSet<(string, string)>());
            await Task.WhenAll(
                batch
                    .Where(static one => !one.Result.Task.IsCompleted)
                    .GroupBy(one => (one.Store.Proposer, one.Plan.IsAboutKnown, IsFirst: IsFirst(one)))
                    .SelectMany(static group => group.Chunk(group.Key.IsFirst ? PerTransaction : 1))
                    .Select(CommitAsync)
            );

            bool IsFirst(PendingRegistration one) =>
                instances.Add(one.Instance)
                && (one.Plan.NewEnvironment is not { } name || environments.Add((one.Instance.Service, name)));
        }
    }

    private List<PendingRegistration> TakeBatch()
    {
        lock (_lock)
        {
            var batch = new List<PendingRegistration>();
            while (batch.Count < BatchMax && _queue.TryDequeue(out var one))
            {
                if (!one.Cancellation.IsCancellationRequested)
                {
                    batch.Add(one);
                }
            }

            _isRunning = batch.Count > 0;
            return batch;
        }
    }

    private static Task GrantAllAsync(List<PendingRegistration> batch)
    {
        using var calls = CallBatch.Begin();
        return Task.WhenAll(batch.Select(GrantAsync));
    }

    /// <summary>Completes the registration if it cannot go on.</summary>
    private static async Task GrantAsync(PendingRegistration one)
    {
        try
        {
            if (one.Grant is { } grant && !await one.Store.TryGrantAsync(grant, one.Plan.IsAboutKnown, default))
            {
                one.Result.SetResult(null);
            }
            else if (one.Cancellation.IsCancellationRequested)
            {
                await RevokeAsync(one);
                one.Result.SetCanceled(one.Cancellation);
            }
        }
        catch (Exception e)
        {
            one.Result.SetException(e);
        }
    }

    private static async Task CommitAsync(PendingRegistration[] part)
    {
        try
        {
            var revisions = await part[0].Store.TryWriteEachAsync([.. part.Select(static one => one.Plan)]);
            await Task.WhenAll(part.Where((_, at) => revisions[at] is null).Select(RevokeAsync));
            foreach (var (one, revision) in part.Zip(revisions))
            {
                one.Result.SetResult(revision);
            }
        }
        catch (Exception e) when (IsRefusal(e) && part.Length > 1)
        {
            // One missing permission, ended lease or long record must not fail the others.
            await Task.WhenAll(part.Select(static one => CommitAsync([one])));
        }
        catch (Exception e)
        {
            // After an unknown outcome, the lease may keep an instance.
            if (IsRefusal(e))
            {
                await RevokeAsync(part[0]);
            }

            Array.ForEach(part, one => one.Result.SetException(e));
        }

        static bool IsRefusal(Exception e) => e is RegistryException or StoreException { IsOutcomeUnknown: false };
    }

    private static async Task RevokeAsync(PendingRegistration one)
    {
        try
        {
            if (one.Grant is { } grant)
            {
                await one.Store.RevokeAsync(grant.Lease, CancellationToken.None);
            }
        }
        catch (StoreException)
        {
            // The lease has no keys, and expires by itself.
        }
    }
}
