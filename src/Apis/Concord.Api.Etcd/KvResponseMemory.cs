using Concord.Admission;
using Concord.Http.Calls;
using Concord.Http.InProcess;

namespace Concord.Api.Etcd;

/// <summary>
/// Charges large key-value responses. The fast path skips <see cref="AdmissionMiddleware"/>, so its requests get their
/// account here, when they first need one.
/// </summary>
public sealed class KvResponseMemory(AdmissionControl admission, ILogger<KvResponseMemory> logger)
{
    private readonly ConnectionsLog _log = new(logger);
    private readonly MemoryBudget _requests = admission.Budget(MemoryPool.Requests);

    /// <summary>
    /// Counts the memory of an answer until the result is disposed. If the call is counted already, its answer is too,
    /// and both stay counted until the client has read it.
    /// </summary>
    public IAsyncDisposable CountAnswer(HttpContext http)
    {
        var known = http.Features.Get<RequestMemory>();
        var memory = known ?? Open(http);
        return new AnswerAlone(
            CountedAnswer.Begin(http, memory, () =>
                _log.AnswerRefused(memory.Address, _requests.Used, _requests.Limit)
            ),
            known is null ? memory : null
        );
    }

    /// <summary>Charges a response before it is made. False if it does not fit.</summary>
    public bool TryHoldAnswer(HttpContext http, long bytes) => MemoryOf(http).TryHoldAnswer(bytes);

    /// <summary>
    /// Counts the list from which an answer is written, in the same way. It counts until the call ends.
    /// </summary>
    public bool TryHoldList(HttpContext http, long bytes) => MemoryOf(http).TryHoldList(bytes);

    /// <summary>
    /// Counts a list that takes more memory the longer its client needs. The call is ended when there is no room.
    /// </summary>
    /// <param name="growth">Returns the bytes that it has grown by. It is called now and then, on any thread.</param>
    public void FollowList(HttpContext http, long bytes, Func<long> growth)
    {
        var memory = MemoryOf(http);
        var counted = 0L;
        http.Response.RegisterForDispose(
            new GrowingList(() =>
            {
                var grown = growth();
                if (grown == counted)
                {
                    return;
                }

                // There must be room for three times as much. Otherwise a client that has stopped reading would have
                // all other calls of its address refused.
                counted = grown;
                if (!memory.TryHoldList(bytes + (3 * grown)) || !memory.TryHoldList(bytes + grown))
                {
                    _log.AnswerRefused(memory.Address, _requests.Used, _requests.Limit);
                    http.Abort();
                }
            })
        );
    }

    private RequestMemory MemoryOf(HttpContext http)
    {
        if (http.Features.Get<RequestMemory>() is not { } memory)
        {
            memory = Open(http);
            http.Features.Set(memory);
            http.Response.RegisterForDispose(memory);
        }

        return memory;
    }

    private RequestMemory Open(HttpContext http) =>
        new(_requests, ForwardedClient.AddressOf(http), ForwardedClient.IsWithin(http));

    /// <summary>No check runs after the disposal, because Kestrel then uses the context for another call.</summary>
    private sealed class GrowingList : IDisposable
    {
        private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

        private readonly Lock _lock = new();
        private readonly Timer _timer;
        private Action? _check;

        public GrowingList(Action check)
        {
            _check = check;
            _timer = new(_ => Check(), null, Interval, Interval);
        }

        public void Dispose()
        {
            _timer.Dispose();
            lock (_lock)
            {
                _check = null;
            }
        }

        private void Check()
        {
            // A check that takes long must not make the threads of later ones wait.
            if (!_lock.TryEnter())
            {
                return;
            }

            try
            {
                _check?.Invoke();
            }
            finally
            {
                _lock.Exit();
            }
        }
    }

    /// <param name="memory">Null if somebody else disposes of it.</param>
    private sealed class AnswerAlone(CountedAnswer answer, RequestMemory? memory) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync()
        {
            try
            {
                await answer.EndAsync().ConfigureAwait(false);
            }
            finally
            {
                memory?.Dispose();
            }
        }
    }
}
