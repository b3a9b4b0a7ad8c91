using Concord.Admission;

namespace Concord.Agent.Forwarding;

/// <summary>Limits the requests of streams that wait unread at the servers. Thread-safe.</summary>
/// <remarks>
/// A server reads the next request of a stream when it has handled the last one. Unread requests use up the HTTP/2
/// window of the connection, which all processes of the host share. So a request without room waits in the agent until
/// the earlier ones of its stream are answered. It needs no room then, because the server reads it at once.
/// </remarks>
internal sealed class RequestWindow
{
    /// <summary>A server has a window of 1 MiB, and renews it only when it has read half of that.</summary>
    internal const int BytesMax = 256 << 10;

    /// <summary>About a hundred registrations in one round trip.</summary>
    internal const int StreamBytesMax = 32 << 10;

    /// <summary>gRPC puts a flag and the length before each message.</summary>
    internal const int PrefixBytes = 5;

    private readonly Lock _lock = new();
    private int _bytes;

    /// <param name="scheduler">The stream holds one of its permits while it has unanswered requests.</param>
    public Share Open(FairScheduler? scheduler = null) => new(this, scheduler);

    /// <summary>The requests of one stream.</summary>
    internal sealed class Share(RequestWindow all, FairScheduler? scheduler) : IDisposable
    {
        /// <summary>The subscription of each request that waits for its answer.</summary>
        private readonly List<int?> _unanswered = [];
        private TaskCompletionSource? _answered;
        private Permit? _permit;
        private int _bytes;

        /// <summary>Waits until a request may be sent. Not to be called concurrently.</summary>
        /// <param name="subscription">The one that the request begins or ends, or null. The request waits for an open
        /// answer of that subscription, because the server would drop that answer.</param>
        public async ValueTask EnterAsync(int bytes, bool getsAnswer, int? subscription, CancellationToken stop)
        {
            await Take(PrefixBytes + bytes, subscription).WaitAsync(stop);
            if (!getsAnswer)
            {
                return;
            }

            lock (all._lock)
            {
                if (scheduler is null || _permit is not null)
                {
                    _unanswered.Add(subscription);
                    return;
                }
            }

            var permit = await scheduler.AcquireAsync("", stop);
            lock (all._lock)
            {
                _permit = permit;
                _unanswered.Add(subscription);
            }
        }

        public void Answered(int? subscription)
        {
            lock (all._lock)
            {
                if (_unanswered.Remove(subscription) && _unanswered.Count == 0)
                {
                    _unanswered.TrimExcess();
                    Release();
                }
            }
        }

        public void Dispose()
        {
            lock (all._lock)
            {
                Release();
            }
        }

        /// <summary>Requires the lock.</summary>
        private void Release()
        {
            _permit?.Dispose();
            all._bytes -= _bytes;
            _answered?.SetResult();
            (_bytes, _answered, _permit) = (0, null, null);
        }

        private Task Take(int bytes, int? subscription)
        {
            lock (all._lock)
            {
                if (_unanswered.Count == 0)
                {
                    return Task.CompletedTask;
                }

                if (
                    bytes > Math.Min(StreamBytesMax - _bytes, BytesMax - all._bytes)
                    || (subscription is not null && _unanswered.Contains(subscription))
                )
                {
                    _answered = new(TaskCreationOptions.RunContinuationsAsynchronously);
                    return _answered.Task;
                }

                _bytes += bytes;
                all._bytes += bytes;
                return Task.CompletedTask;
            }
        }
    }
}
