using System.Threading.Channels;
using Grpc.Core;
using Microsoft.Extensions.Logging;

namespace Concord.Client.Connection;

/// <summary>
/// One stream in both directions that many users share. It opens with the first user, and closes with the last user or
/// with the client. An idle stream costs only a ping now and then. Opening a stream takes a round trip. The next user,
/// for example a waiter for a lock, would have to wait for that.
/// </summary>
/// <remarks>
/// There is no queue of requests. Each user knows which requests are due; the writer collects them when it is woken,
/// and a new stream begins with all of them. So a lost connection loses no request.
/// </remarks>
internal abstract class ReconnectingDuplexStream<TRequest, TResponse> : ReconnectingStream<TResponse>
    where TRequest : class
    where TResponse : class
{
    private static readonly WriteOptions Buffered = new(WriteFlags.BufferHint);

    /// <summary>A timer cannot wait longer than about fifty days. It costs nothing to wake up earlier.</summary>
    private static readonly TimeSpan AlarmMax = TimeSpan.FromDays(1);

    private static readonly TimeSpan AlarmDelayMax = TimeSpan.FromMilliseconds(100);

    private readonly ILogger _log;

    // A signal, not a queue: one pending signal is enough.
    private readonly Channel<bool> _wake = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite, SingleReader = true }
    );

    private readonly ITimer _alarm;
    private CancellationTokenSource? _stop;
    private Task _running = Task.CompletedTask;
    private Listening _listening;

    /// <summary>The time at which the server counts as silent. It applies only if an answer is expected.</summary>
    private long _silentAt;
    private bool _disposed;

    protected ReconnectingDuplexStream(FailoverInvoker invoker, ConcordClientOptions options, string category)
        : base(invoker)
    {
        _log = GuardedLogger.Create(options.LoggerFactory, category);
        _alarm = options.TimeProvider.CreateTimer(
            static stream => ((ReconnectingDuplexStream<TRequest, TResponse>)stream!).Wake(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
    }

    /// <summary>What the reader is doing. The server's silence counts only while the reader waits.</summary>
    private enum Listening
    {
        /// <summary>No answer is expected.</summary>
        Idle,

        /// <summary>It waits for an answer or a heartbeat.</summary>
        Waiting,

        /// <summary>The users are processing an answer, which may take any time.</summary>
        Handling,
    }

    /// <summary>Guards the state of the users.</summary>
    protected Lock Gate { get; } = new();

    protected ILogger Log => _log;

    protected TimeProvider Time => Options.TimeProvider;

    /// <summary>The name of the stream in the log.</summary>
    protected abstract string Name { get; }

    protected abstract bool HasUsers_NeedsGate { get; }

    /// <summary>The longest wait between two attempts.</summary>
    protected virtual TimeSpan WaitMax_NeedsGate => Options.BackoffMax;

    protected sealed override TimeSpan PauseMax
    {
        get
        {
            lock (Gate)
            {
                return WaitMax_NeedsGate;
            }
        }
    }

    /// <summary>
    /// How long the server may take to notice that the stream ends. Otherwise it would see a broken stream.
    /// </summary>
    protected sealed override TimeSpan FarewellMax => TimeSpan.FromMilliseconds(500);

    protected abstract AsyncDuplexStreamingCall<TRequest, TResponse> Open(CallInvoker endpoint, CallOptions call);

    /// <summary>Called when a new stream begins. Requests and answers of earlier streams no longer count.</summary>
    protected abstract void Begin_NeedsGate();

    /// <summary>Adds the requests that are due now.</summary>
    /// <returns>The longest time until this method must be called again.</returns>
    protected abstract TimeSpan TakeDue_NeedsGate(List<TRequest> due);

    /// <summary>Adds the requests that the server must get before the client ends its side of the stream.</summary>
    protected virtual void TakeLast_NeedsGate(List<TRequest> due) { }

    /// <summary>How long the server may take for its next answer; infinite if none is expected.</summary>
    protected abstract TimeSpan SilenceLimit_NeedsGate();

    /// <exception cref="ConcordException">The stream cannot be used any more.</exception>
    protected abstract void OnAnswer(TResponse answer, Uri endpoint);

    /// <summary>Called when the stream is lost or could not be opened.</summary>
    protected abstract void OnLost(LostStream lost);

    /// <summary>Called when the stream is disposed. No user can be added afterwards.</summary>
    protected virtual void EndUsers_NeedsGate() { }

    /// <summary>Called if the stream has outlived its client. It is not opened again.</summary>
    protected virtual void OnClientDisposed() { }

    /// <summary>Called for the first answer after a loss.</summary>
    protected virtual void OnBack(Uri endpoint, int failures) { }

    /// <param name="level">A warning for the first failure of an outage; debug for the further attempts.</param>
    protected virtual void LogLost(LogLevel level, LostStream lost) =>
        ClientLog.KeptStreamLost(_log, level, Name, CallErrors.Name(lost.Endpoint), lost.Reason.Message, lost.Wait);

    /// <summary>Wakes the writer, which collects the requests that are due.</summary>
    public void Wake() => _wake.Writer.TryWrite(true);

    public override async ValueTask DisposeAsync()
    {
        Task running;
        lock (Gate)
        {
            _disposed = true;
            EndUsers_NeedsGate();
            running = Stop_NeedsGate();
        }

        await running.ConfigureAwait(false);
        await _alarm.DisposeAsync().ConfigureAwait(false);
        await base.DisposeAsync().ConfigureAwait(false);
    }

    protected void Start_NeedsGate()
    {
        ObjectDisposedException.ThrowIf(_disposed, typeof(ConcordClient));
        if (_stop is null)
        {
            _stop = new CancellationTokenSource();
            var (previous, stop) = (_running, _stop.Token);
            _running = Task.Run(() => RunAsync(previous, stop), CancellationToken.None);
        }

        Wake();
    }

    /// <summary>
    /// Ends the stream and tells the server; the next user opens another one. Completes when it has ended.
    /// </summary>
    protected Task Stop_NeedsGate()
    {
        _stop?.Cancel();
        _stop = null;
        return _running;
    }

    protected sealed override OpenStream Open(StreamAttempt visit, CancellationTokenSource end, CancellationToken stop)
    {
        lock (Gate)
        {
            _listening = Listening.Idle;
            Begin_NeedsGate();
        }

        var call = Open(
            Invoker.At(visit.At),
            new CallOptions(FailoverInvoker.RequireLeader, cancellationToken: end.Token)
        );
        return new(call.ResponseStream, call, WriteAsync(call.RequestStream, visit, end, stop));
    }

    protected sealed override void Listen(StreamAttempt visit)
    {
        lock (Gate)
        {
            Listen_NeedsGate(visit);
        }
    }

    /// <summary>
    /// This runs before the answer is processed: code that acts on the answer must find that the wait has ended.
    /// </summary>
    protected sealed override void Hear(StreamAttempt visit)
    {
        lock (Gate)
        {
            _listening = Listening.Handling;
            visit.Allow(Timeout.InfiniteTimeSpan);
        }
    }

    private async Task RunAsync(Task previous, CancellationToken stop)
    {
        await previous.ConfigureAwait(false);
        try
        {
            while (await FollowAsync(stop).ConfigureAwait(false)) { }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The last user has left, or the client is being disposed.
        }
        finally
        {
            await CloseAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Processes the next answer or the loss of the stream. False: nobody needs the stream any more.</summary>
    private async Task<bool> FollowAsync(CancellationToken stop)
    {
        LostStream lost;
        try
        {
            var (answer, loss) = await ReadAsync(stop).ConfigureAwait(false);
            if (answer is not null)
            {
                OnAnswer(answer, Endpoint);
                if (Failures > 0)
                {
                    OnBack(Endpoint, Failures);
                }

                return true;
            }

            lost = loss!;
        }
        catch (ConcordException reason)
        {
            lost = await LeaveAsync(reason, stop).ConfigureAwait(false);
        }
        catch (ObjectDisposedException) when (Invoker.IsDisposed)
        {
            OnClientDisposed();
            return false;
        }
        catch (Exception error) when (error is not OperationCanceledException || !stop.IsCancellationRequested)
        {
            ClientLog.KeptStreamFault(_log, error, Name);
            lost = await LeaveAsync(
                    new ConcordUnavailableException($"A bug in the client ended the stream: {error.Message}", error),
                    stop
                )
                .ConfigureAwait(false);
        }

        stop.ThrowIfCancellationRequested();
        if (EndsWithoutUsers(stop))
        {
            return false;
        }

        LogLost(Failures == 1 && !lost.NeedsToken ? LogLevel.Warning : LogLevel.Debug, lost);
        OnLost(lost);
        return !EndsWithoutUsers(stop);
    }

    private bool EndsWithoutUsers(CancellationToken stop)
    {
        lock (Gate)
        {
            if (HasUsers_NeedsGate)
            {
                return false;
            }

            // The next user opens it again.
            if (!stop.IsCancellationRequested)
            {
                _stop = null;
            }

            return true;
        }
    }

    private void Listen_NeedsGate(StreamAttempt visit)
    {
        var timeLimit = SilenceLimit_NeedsGate();
        _listening = timeLimit == Timeout.InfiniteTimeSpan ? Listening.Idle : Listening.Waiting;
        _silentAt = SilentAt(timeLimit);
        visit.Allow(timeLimit);
    }

    private long SilentAt(TimeSpan timeLimit) =>
        timeLimit == Timeout.InfiniteTimeSpan
            ? long.MaxValue
            : Time.GetTimestamp() + (long)(timeLimit.TotalSeconds * Time.TimestampFrequency);

    /// <summary>Sends the requests that are due, whenever it is woken, until the stream ends. Never throws.</summary>
    private async Task WriteAsync(
        IClientStreamWriter<TRequest> stream,
        StreamAttempt visit,
        CancellationTokenSource end,
        CancellationToken stop
    )
    {
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(end.Token, stop);
        var due = new List<TRequest>();
        try
        {
            do
            {
                lock (Gate)
                {
                    var planned = Time.GetTimestamp();
                    var next = TakeDue_NeedsGate(due);
                    _alarm.Change(next < AlarmMax ? next : AlarmMax, Timeout.InfiniteTimeSpan);

                    // The alarm is relative, so it is late by any pause since the clock was read. Then it is set again.
                    if (Time.GetElapsedTime(planned) >= AlarmDelayMax)
                    {
                        Wake();
                    }

                    // A further request does not extend the time for an answer that is expected already, but it can
                    // shorten it.
                    if (
                        due.Count > 0
                        && (
                            _listening == Listening.Idle
                            || (_listening == Listening.Waiting && SilentAt(SilenceLimit_NeedsGate()) < _silentAt)
                        )
                    )
                    {
                        Listen_NeedsGate(visit);
                    }
                }

                await SendAsync(stream, due, end.Token).ConfigureAwait(false);
                due.Clear();
            } while (
                await _wake.Reader.WaitToReadAsync(waiting.Token).ConfigureAwait(false) && _wake.Reader.TryRead(out _)
            );
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested && !end.IsCancellationRequested)
        {
            await FarewellAsync(stream, end.Token).ConfigureAwait(false);
        }
        catch (Exception error) when (end.IsCancellationRequested || error is RpcException or InvalidOperationException)
        {
            // The stream has ended; its reader finds out why and reports it.
        }
        catch (Exception error)
        {
            ClientLog.KeptStreamFault(_log, error, Name);
            await end.CancelAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Requests that are due together are flushed together.</summary>
    private static async Task SendAsync(IClientStreamWriter<TRequest> stream, List<TRequest> due, CancellationToken end)
    {
        for (var i = 0; i < due.Count; i++)
        {
            stream.WriteOptions = i < due.Count - 1 ? Buffered : null;
            await stream.WriteAsync(due[i], end).ConfigureAwait(false);
        }
    }

    private async Task FarewellAsync(IClientStreamWriter<TRequest> stream, CancellationToken end)
    {
        var last = new List<TRequest>();
        lock (Gate)
        {
            TakeLast_NeedsGate(last);
        }

        try
        {
            await SendAsync(stream, last, end).ConfigureAwait(false);
            await stream.CompleteAsync().ConfigureAwait(false);
        }
        catch (Exception error) when (error is RpcException or InvalidOperationException or OperationCanceledException)
        {
            // The stream broke meanwhile, so it has ended anyway.
        }
    }
}
