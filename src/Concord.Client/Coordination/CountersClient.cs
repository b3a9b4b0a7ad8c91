using System.Globalization;
using Concord.Client.Connection;
using Concord.Client.Kv;

namespace Concord.Client.Coordination;

/// <summary>The value of a counter, and the revision of its last change (0: the counter was never used).</summary>
public sealed record CounterValue(long Value, long Revision);

/// <summary>
/// Counters that many processes share, for example for the numbers of orders, tickets or shards. A counter that was
/// never used has the value 0.
/// </summary>
/// <remarks>
/// A counter is one key with the number as text, so <c>etcdctl get</c> shows it. Each addition happens exactly once,
/// even if its answer is lost: a second key, <c>name/by</c>, has a mark of the last addition, and its history shows
/// whether this addition happened.
/// <para>A majority agrees on each addition. If one name needs thousands of numbers per second, take them in blocks:
/// add 100 and use them locally.</para>
/// </remarks>
public sealed class CountersClient
{
    private readonly CoordinationCalls _calls;

    internal CountersClient(CoordinationCalls calls) => _calls = calls;

    /// <summary>The present value. It includes every addition whose caller has got an answer.</summary>
    /// <exception cref="InvalidOperationException">The key holds something that is not a number.</exception>
    public async Task<CounterValue> GetAsync(string name, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return Parse(name, await _calls.Kv.GetAsync(name, cancellationToken: cancellationToken).ConfigureAwait(false));
    }

    /// <summary>
    /// Adds to the counter and returns the value after that. The result belongs to this addition alone: it includes all
    /// earlier additions and no later one.
    /// </summary>
    /// <param name="delta">It may be negative, but not 0.</param>
    /// <exception cref="OverflowException">The sum does not fit into 64 bits; nothing is changed.</exception>
    /// <exception cref="InvalidOperationException">The key holds something that is not a number; nothing is
    /// changed.</exception>
    /// <exception cref="ConcordUnavailableException">No answer came, and the history no longer shows whether the
    /// addition happened.</exception>
    public async Task<CounterValue> AddAsync(string name, long delta = 1, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentOutOfRangeException.ThrowIfZero(delta);
        var addition = new Addition(_calls, name, delta);
        while (true)
        {
            if (await addition.TryAsync(cancellationToken).ConfigureAwait(false) is { } value)
            {
                return value;
            }
        }
    }

    /// <summary>Sets the counter to a value, whatever it was before.</summary>
    public async Task<CounterValue> SetAsync(string name, long value, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var result = await _calls
            .Kv.Transaction()
            .Then(KvOperation.Put(name, Text(value)), KvOperation.Put(MarkOf(name), ""))
            .CommitAsync(cancellationToken)
            .ConfigureAwait(false);
        return new(value, result.Revision);
    }

    internal static string MarkOf(string name) => $"{name}/by";

    internal static string Text(long value) => value.ToString(CultureInfo.InvariantCulture);

    internal static CounterValue Parse(string name, KeyValue? pair) =>
        pair is null ? new(0, 0)
        : long.TryParse(
            pair.Value.ToString(),
            NumberStyles.AllowLeadingSign,
            CultureInfo.InvariantCulture,
            out var value
        )
            ? new(value, pair.ModRevision)
        : throw new InvalidOperationException(
            $"The key {name} is not a counter: it holds \"{Shorten(pair.Value.ToString())}\". "
                + $"Use another name, or set it."
        );

    private static string Shorten(string text) => text.Length <= 40 ? text : text[..40] + "…";

    /// <summary>
    /// One addition, with any number of attempts. An attempt without an answer may have happened, or may still arrive.
    /// So the next attempt first sets a new mark. After that, no earlier attempt can succeed, and the history up to the
    /// mark shows what has happened.
    /// </summary>
    private sealed class Addition(CoordinationCalls calls, string name, long delta)
    {
        private readonly string _mark = Guid.NewGuid().ToString("N");
        private int _failures;

        /// <summary>The state that an attempt without an answer was based on.</summary>
        private Base? _unknown;

        public async Task<CounterValue?> TryAsync(CancellationToken cancellationToken)
        {
            if (_unknown is { } unknown)
            {
                var fence = await calls
                    .PatientAsync(
                        () => calls.Kv.PutAsync(MarkOf(name), "", cancellationToken: cancellationToken),
                        cancellationToken
                    )
                    .ConfigureAwait(false);
                if (
                    await FindAsync(unknown.ReadAt, fence.Revision, cancellationToken).ConfigureAwait(false) is
                    { } revision
                )
                {
                    return new(unknown.Value.Value + delta, revision);
                }

                _unknown = null;
            }

            var read = await calls
                .PatientAsync(() => ReadAsync(cancellationToken), cancellationToken)
                .ConfigureAwait(false);
            var sum = checked(read.Value.Value + delta);
            try
            {
                var result = await calls
                    .Kv.Transaction()
                    .When(
                        KvCondition.ModRevision(name, Comparison.Equal, read.Value.Revision),
                        KvCondition.ModRevision(MarkOf(name), Comparison.Equal, read.MarkRevision)
                    )
                    .Then(KvOperation.Put(name, Text(sum)), KvOperation.Put(MarkOf(name), _mark))
                    .CommitAsync(cancellationToken)
                    .ConfigureAwait(false);
                if (result.Succeeded)
                {
                    return new(sum, result.Revision);
                }
            }
            catch (ConcordException error) when (error.IsTransient)
            {
                ClientLog.CoordinationWaits(calls.Log, error.Message);
                _unknown = read;
                await Task.Delay(
                        Backoff.Wait(++_failures, endpoints: 1, calls.Options.BackoffMin, calls.Options.BackoffMax),
                        calls.Options.TimeProvider,
                        cancellationToken
                    )
                    .ConfigureAwait(false);
            }

            return null;
        }

        private async Task<Base> ReadAsync(CancellationToken cancellationToken)
        {
            var result = await calls
                .Kv.Transaction()
                .Then(KvOperation.Get(name), KvOperation.Get(MarkOf(name)))
                .CommitAsync(cancellationToken)
                .ConfigureAwait(false);
            return new(
                Parse(name, PairOf(result.Results[0])),
                PairOf(result.Results[1])?.ModRevision ?? 0,
                result.Revision
            );
        }

        private static KeyValue? PairOf(OperationResult result) =>
            result is OperationResult.Read { Pairs: [var pair] } ? pair : null;

        /// <summary>
        /// The revision after <paramref name="readAt"/> at which the addition happened. Null if it did not happen
        /// before the new mark was set.
        /// </summary>
        private async Task<long?> FindAsync(long readAt, long fence, CancellationToken cancellationToken)
        {
            await foreach (
                var news in calls
                    .Kv.WatchAsync(
                        KeyRange.Single(MarkOf(name)),
                        new() { StartRevision = readAt + 1 },
                        cancellationToken
                    )
                    .ConfigureAwait(false)
            )
            {
                switch (news)
                {
                    case KvWatchEvent.Changed changed when changed.Changes[^1].Current?.Value.ToString() == _mark:
                        return changed.Revision;
                    case KvWatchEvent.Changed changed when changed.Revision >= fence:
                        return null;
                    case KvWatchEvent.Relisted:
                        throw new ConcordUnavailableException(
                            $"It is unknown whether {delta} was added to {name}: "
                                + $"no answer came, and the history that would show it is compacted."
                        );
                    default:
                        break;
                }
            }

            return null;
        }

        /// <param name="MarkRevision">The revision of the mark; 0 if there is none.</param>
        /// <param name="ReadAt">The revision of the store at which these values were read.</param>
        private sealed record Base(CounterValue Value, long MarkRevision, long ReadAt);
    }
}
