using Concord.Admission;
using Concord.Client;
using Concord.Transport.Calls;
using Grpc.Core;

namespace Concord.Agent.Forwarding;

/// <summary>
/// Queues the messages of the servers by their length, and charges those that wait to their calls. The connections of
/// the processes are served round robin. Thread-safe.
/// </summary>
/// <param name="callBytesMax">The memory that the open calls of all processes may take.</param>
internal sealed class LongAnswers(AdmissionControl admission, long callBytesMax, TimeProvider time)
    : AnswerThrottle(time)
{
    /// <summary>The objects of such a message take less than the share of a call.</summary>
    internal const int TinyBytes = 1 << 10;

    /// <summary>
    /// .NET would let a window grow to 16 MiB, which the servers fill when a process stops reading. With this size, a
    /// stream still gets 2.5 MiB a second at a round trip of 100 ms.
    /// </summary>
    internal const int WindowBytesMax = 256 << 10;

    private const string TooLong = "The answer is too long for the agent. Ask for less, or give the agent more memory.";

    private static readonly AsyncLocal<(string? Connection, Action<long>? Count)> Owner = new();

    private readonly FairScheduler _usual = admission.Scheduler(WorkClass.AgentReceive(callBytesMax));
    private readonly FairScheduler _long = admission.Scheduler(WorkClass.AgentLongReceive(callBytesMax));

    /// <summary>A longer message would take a large part of the memory before any call can count it.</summary>
    private readonly long _messageBytesMax = Math.Max(16 << 20, callBytesMax / 8);

    /// <summary>
    /// For short messages. One change can reach thousands of streams. Without a queue, they would all parse it before
    /// the first one without room has ended.
    /// </summary>
    internal FairScheduler Parsing { get; } = admission.Scheduler(WorkClass.AgentParse(callBytesMax));

    private static string Connection => Owner.Value.Connection ?? CallBudget.Current?.Connection ?? "";

    /// <summary>Says how the waiting messages of the running code count, if it belongs to no single call.</summary>
    /// <param name="connection">They are queued as messages of this connection.</param>
    public static void CountUnreadWith(string? connection, Action<long> count) => Owner.Value = (connection, count);

    /// <summary>The agent itself has refused the message. The gRPC library passes on only the status.</summary>
    public static bool IsTooLong(ConcordException error) =>
        error.InnerException is RpcException { Status.Detail: TooLong };

    /// <summary>.NET has only this setting for the whole process, and reads it before the first connection.</summary>
    public static void LimitWindows() =>
        Environment.SetEnvironmentVariable(
            "DOTNET_SYSTEM_NET_HTTP_SOCKETSHTTPHANDLER_FLOWCONTROL_MAXSTREAMWINDOWSIZE",
            $"{WindowBytesMax}"
        );

    /// <summary>The largest window that a stream can have. It may double whenever an eighth of it was read.</summary>
    public static long WindowAfter(long readBytes) => Math.Min(WindowBytesMax, ShortBytes + (8 * readBytes));

    /// <summary>
    /// One change can reach a thousand streams, and serving them all takes seconds. A process that has no answer yet
    /// cannot start, so its first message does not wait for them. A very long one does, because it would otherwise
    /// delay each of the short ones.
    /// </summary>
    public static bool IsUrgent(bool isFirst, long bytes) => isFirst && bytes <= UsualBytes;

    protected override async ValueTask<Permit?> AcquireAsync(
        long bytes,
        long earlierBytes,
        CancellationToken cancellation
    )
    {
        var isUrgent = IsUrgent(isFirst: earlierBytes == 0, bytes);
        if (bytes <= ShortBytes)
        {
            return bytes > TinyBytes ? await Parsing.AcquireAsync(Connection, isUrgent, cancellation) : null;
        }

        if (bytes > _messageBytesMax)
        {
            throw Refusal();
        }

        var acquiring = (bytes > UsualBytes ? _long : _usual).AcquireAsync(Connection, isUrgent, cancellation).AsTask();
        if (!acquiring.IsCompleted)
        {
            // The beginning of the message arrives meanwhile, and thousands of calls may wait.
            CountUnread(WindowAfter(earlierBytes));
            await ((Task)acquiring).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            CountUnread(0);
        }

        var permit = await acquiring;
        if (CallBudget.Current is { PassesMessages: true } call && !call.TryHoldAnswer(CountedAnswers.Copies * bytes))
        {
            // The call would end anyway, after the work of receiving and parsing the message.
            permit.Dispose();
            throw Refusal();
        }

        return permit;
    }

    private static void CountUnread(long bytes)
    {
        if (Owner.Value.Count is { } count)
        {
            count(bytes);
        }
        else if (CallBudget.Current is { } call && !call.TryHoldUnread(bytes))
        {
            call.Reset();
        }
    }

    /// <summary>With this status, the client does not move its streams to another server.</summary>
    private static RpcException Refusal() => new(new Status(StatusCode.FailedPrecondition, TooLong));
}
