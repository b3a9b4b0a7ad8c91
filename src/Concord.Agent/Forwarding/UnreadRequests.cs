namespace Concord.Agent.Forwarding;

/// <summary>Limits the requests that slow processes can leave unread at the servers. Thread-safe.</summary>
/// <remarks>
/// A server stops reading a stream while a write waits, and when it wants to end the stream. The agent cannot see this
/// behind the messages that wait for the process. So all recent requests of a stream that is behind count as unread,
/// whatever its answers say. Only a reset gives their part of the shared HTTP/2 window back.
/// </remarks>
internal sealed class UnreadRequests(TimeProvider time)
{
    /// <summary>A stream is behind after this wait for its process. Other calls may wait as long.</summary>
    internal static readonly TimeSpan BehindAfter = TimeSpan.FromSeconds(2);

    /// <summary>After this wait for the servers, a stream has got all messages that waited before.</summary>
    internal static readonly TimeSpan CatchUp = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private long _bytes;

    /// <param name="reset">Ends the stream, and returns the error for its call.</param>
    public Share Open(Func<Exception> reset) => new(this, time, reset);

    /// <summary>The requests of one stream.</summary>
    internal sealed class Share(UnreadRequests all, TimeProvider time, Func<Exception> reset) : IDisposable
    {
        private TimeSpan _waitedForServers;
        private TimeSpan _waitedForProcess;

        /// <summary>The requests since the stream has caught up last, and those of the period before.</summary>
        private long _newerBytes;
        private long _olderBytes;
        private long _counted;

        /// <summary>Precedes each request to the servers.</summary>
        public void Send(int bytes)
        {
            lock (all._lock)
            {
                _newerBytes += RequestWindow.PrefixBytes + bytes;
            }

            if (!TryCount())
            {
                throw reset();
            }
        }

        /// <summary>Awaits the next message of the servers.</summary>
        public async Task<bool> ReceiveAsync(Task<bool> next)
        {
            var began = time.GetTimestamp();
            var isMessage = await next;
            lock (all._lock)
            {
                _waitedForServers += time.GetElapsedTime(began);
                if (_waitedForServers >= CatchUp)
                {
                    (_olderBytes, _newerBytes) = (_newerBytes, 0);
                    _waitedForServers = _waitedForProcess = TimeSpan.Zero;
                    TryHold(0);
                }
            }

            return isMessage;
        }

        /// <summary>Awaits a write to the process.</summary>
        public async Task PassAsync(Task write)
        {
            if (!write.IsCompleted && _waitedForProcess < BehindAfter)
            {
                var began = time.GetTimestamp();
                await write
                    .WaitAsync(BehindAfter - _waitedForProcess, time)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                lock (all._lock)
                {
                    _waitedForProcess += write.IsCompleted ? time.GetElapsedTime(began) : BehindAfter;
                }

                if (!TryCount())
                {
                    // The write ends with the stream.
                    reset();
                }
            }

            await write;
        }

        public void Dispose()
        {
            lock (all._lock)
            {
                TryHold(0);
            }
        }

        private bool TryCount()
        {
            lock (all._lock)
            {
                return _waitedForProcess < BehindAfter || TryHold(_olderBytes + _newerBytes);
            }
        }

        /// <summary>Requires the lock.</summary>
        private bool TryHold(long bytes)
        {
            if (all._bytes - _counted + bytes > RequestWindow.BytesMax)
            {
                return false;
            }

            (all._bytes, _counted) = (all._bytes - _counted + bytes, bytes);
            return true;
        }
    }
}
