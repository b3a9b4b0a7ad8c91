using System.Diagnostics;

namespace Concord.Client.Coordination;

/// <summary>
/// Locks, read-write locks and semaphores between processes. They are fair: waiters get the lock in the order in which
/// they asked for it.
/// </summary>
/// <remarks>
/// No lock between processes is safe by itself. If its holder is paused for a long time, another process may get the
/// lock, and the holder does not know this yet when it continues. Therefore every grant has a
/// <see cref="Grant.FencingToken"/> in addition to <see cref="Grant.Lost"/>.
/// <para>The keys have the same layout as etcd's, so a lock here and <c>etcdctl lock</c> with the same name exclude
/// each other. A plain lock is a write lock, so it can be combined with read locks of the same name. A semaphore needs
/// a name of its own.</para>
/// </remarks>
/// <example>
/// <code>
/// await using var held = await client.Locks.AcquireAsync("reports/nightly", cancellationToken: stop);
/// await WriteReportAsync(held.FencingToken, held.Lost);
/// </code>
/// </example>
public sealed class LocksClient
{
    private static readonly QueueRule Plain = new QueueRule.Exclusive("");

    private readonly TurnQueue _queue;

    internal LocksClient(TurnQueue queue) => _queue = queue;

    /// <summary>
    /// Waits for the lock. Once the call has its place in the queue, the servers may be unreachable for as long as the
    /// time to live.
    /// </summary>
    /// <param name="name">
    /// Any text. The queue uses the keys below <c>name/</c>. So, as in etcd, "a" also waits for holders of "a/b": do
    /// not use a name that is a parent path of another name.
    /// </param>
    /// <exception cref="OperationCanceledException">The caller gave up. No key is left behind.</exception>
    /// <exception cref="ConcordException">The server refuses the call, or the place in the queue was lost: no server
    /// answered within the time to live, or somebody deleted the key.</exception>
    /// <exception cref="TimeoutException">The time in <see cref="LockOptions.Wait"/> has ended.</exception>
    public Task<LockGrant> AcquireAsync(
        string name,
        LockOptions? options = null,
        CancellationToken cancellationToken = default
    ) => AcquireAsync(name, Plain, options, cancellationToken);

    /// <summary>
    /// Like <see cref="AcquireAsync(string, LockOptions?, CancellationToken)"/>, but returns null if the lock does not
    /// become free in time. By default, it does not wait.
    /// </summary>
    public Task<LockGrant?> TryAcquireAsync(
        string name,
        LockOptions? options = null,
        CancellationToken cancellationToken = default
    ) => TryAcquireAsync(name, Plain, options, cancellationToken);

    /// <summary>
    /// Waits for the read side of a read-write lock, which several readers may hold at the same time. A writer that
    /// came earlier goes first.
    /// </summary>
    /// <inheritdoc cref="AcquireAsync(string, LockOptions?, CancellationToken)"/>
    public Task<LockGrant> AcquireReadAsync(
        string name,
        LockOptions? options = null,
        CancellationToken cancellationToken = default
    ) => AcquireAsync(name, new QueueRule.Shared(), options, cancellationToken);

    /// <summary>
    /// Like <see cref="AcquireReadAsync"/>, but returns null if the lock does not become free in time. By default, it
    /// does not wait.
    /// </summary>
    public Task<LockGrant?> TryAcquireReadAsync(
        string name,
        LockOptions? options = null,
        CancellationToken cancellationToken = default
    ) => TryAcquireAsync(name, new QueueRule.Shared(), options, cancellationToken);

    /// <summary>Waits for the write side of a read-write lock. It is the same as the plain lock.</summary>
    /// <inheritdoc cref="AcquireAsync(string, LockOptions?, CancellationToken)"/>
    public Task<LockGrant> AcquireWriteAsync(
        string name,
        LockOptions? options = null,
        CancellationToken cancellationToken = default
    ) => AcquireAsync(name, options, cancellationToken);

    /// <summary>Waits for one permit of a semaphore.</summary>
    /// <param name="permits">How many permits may be held at the same time. All users of the name must give the same
    /// number.</param>
    /// <exception cref="InvalidOperationException">The name is in use with another number of permits, or as a
    /// lock.</exception>
    /// <inheritdoc cref="AcquireAsync(string, LockOptions?, CancellationToken)"/>
    public Task<LockGrant> AcquirePermitAsync(
        string name,
        int permits,
        LockOptions? options = null,
        CancellationToken cancellationToken = default
    ) => AcquireAsync(name, Permits(permits), options, cancellationToken);

    /// <summary>
    /// Like <see cref="AcquirePermitAsync"/>, but returns null if no permit becomes free in time. By default, it does
    /// not wait.
    /// </summary>
    public Task<LockGrant?> TryAcquirePermitAsync(
        string name,
        int permits,
        LockOptions? options = null,
        CancellationToken cancellationToken = default
    ) => TryAcquireAsync(name, Permits(permits), options, cancellationToken);

    private static QueueRule.Limited Permits(int permits)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(permits);
        return new(permits);
    }

    private async Task<LockGrant> AcquireAsync(
        string name,
        QueueRule rule,
        LockOptions? options,
        CancellationToken cancellationToken
    )
    {
        options ??= new();
        return await WaitAsync(name, rule, options, cancellationToken).ConfigureAwait(false)
            ?? throw new TimeoutException($"{name} was not free within {options.Wait}.");
    }

    private Task<LockGrant?> TryAcquireAsync(
        string name,
        QueueRule rule,
        LockOptions? options,
        CancellationToken cancellationToken
    )
    {
        options ??= new();
        return WaitAsync(name, rule, options with { Wait = options.Wait ?? TimeSpan.Zero }, cancellationToken);
    }

    private async Task<LockGrant?> WaitAsync(
        string name,
        QueueRule rule,
        LockOptions options,
        CancellationToken cancellationToken
    )
    {
        using var activity = ClientTelemetry.Activities.StartActivity("concord.lock.wait", ActivityKind.Client);
        activity?.SetTag("concord.lock", name);
        return
            await _queue.WaitAsync(name, rule, options, cancellationToken).ConfigureAwait(false)
                is var (entry, revision)
            ? new LockGrant(_queue.Calls, name, entry, revision)
            : null;
    }
}
