using Concord.Admission;
using Concord.Protocol.V1;
using Concord.Transport.Calls;
using Concord.Transport.Streams;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.Agent.Forwarding;

/// <summary>
/// Limits the memory of open calls, with their requests, answers and views. Otherwise a process that never closes its
/// watches would end the agent, and all instances of the host would become critical. A connection can use at most as
/// much as it leaves for the others. Thread-safe.
/// </summary>
internal sealed partial class CallBudget(AdmissionControl admission, long bytesMax)
{
    /// <summary>The stream from the process, and the stream to the servers.</summary>
    internal const int CallBytes = 32 << 10;

    /// <summary>The memory of a connection. Kestrel keeps an ended stream for the next call.</summary>
    internal const int ConnectionBytes = 32 << 10;

    /// <summary>The part of <see cref="CallBytes"/> that is for a short request and a small view.</summary>
    internal const int IncludedBytes = 8 << 10;

    /// <summary>A request is collected, parsed into strings, and encoded several times.</summary>
    internal const int RequestCopies = 8;

    /// <summary>A process that has left an answer unread for this time gives way to others that have no room.</summary>
    internal static readonly TimeSpan StalledAfter = TimeSpan.FromSeconds(3);

    /// <summary>
    /// The agent waits this long after a refusal before it ends calls. If the agent itself was paused, all its writes
    /// look old, and a process that reads needs a moment to finish them.
    /// </summary>
    internal static readonly TimeSpan LastChance = TimeSpan.FromSeconds(1);

    /// <summary>Larger than the limit of any server, because the agent does not know their limits.</summary>
    private const int MessageBytesMax = 64 << 20;

    /// <summary>The client of the budget that all connections themselves are charged to.</summary>
    private const string Connections = "connections";

    private static readonly ErrorDetail Refusal = new()
    {
        Code = "too_many_requests",
        Message = "The agent has no memory for further calls of this process.",
        Remedy = "Close the watches that are no longer needed, or give the agent more memory.",
    };

    private static readonly AsyncLocal<Call> Running = new();

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Share> _ofConnection = [];
    private readonly MemoryBudget _budget = admission.Budget(MemoryPool.Requests with { Limit = bytesMax });
    private readonly FairScheduler _parsing = admission.Scheduler(WorkClass.Parsing);

    /// <summary>A search visits all calls, and thousands may be refused at once. So only one runs.</summary>
    private Task _search = Task.CompletedTask;

    internal FairScheduler Encoding { get; } = admission.Scheduler(WorkClass.AgentEncode);

    internal TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Gets the number of processes whose calls were ended because they do not read.</summary>
    internal Action<int>? ReportStalled { get; init; }

    /// <summary>What all calls and connections count.</summary>
    public long CountedBytes => _budget.Used;

    /// <summary>The call that has started the running code. It may have ended.</summary>
    public static Call? Current => Running.Value;

    /// <summary>
    /// The streams that a connection may have. A client waits silently when it reaches the number, so it is above the
    /// calls that a connection has room for.
    /// </summary>
    public static int StreamsMax(long bytesMax) => (int)Math.Clamp(bytesMax / CallBytes, 1_000, 1_000_000);

    /// <summary>
    /// The longest request that a connection has room for. The limit also applies after decompression, which the
    /// budget does not see.
    /// </summary>
    public static int RequestBytesMax(long bytesMax) => (int)Math.Min(MessageBytesMax, bytesMax / 2 / RequestCopies);

    public static Call Of(ServerCallContext context) => context.GetHttpContext().Features.GetRequiredFeature<Call>();

    public static RpcException NoRoom() => ErrorOf(Refusal);

    /// <summary>The refusal of a call that has waited too long for a permit.</summary>
    public static RpcException Busy(string message) =>
        ErrorOf(
            new()
            {
                Code = Refusal.Code,
                Message = message,
                Remedy = "Send fewer calls at once.",
            }
        );

    /// <summary>
    /// Takes the memory of a connection from the room. A full room and all connections together would keep the heap so
    /// full that the agent hardly works. The number of connections has its own limit, so none is refused here.
    /// </summary>
    public ConnectionDelegate CountConnection(ConnectionDelegate next) =>
        async connection =>
        {
            _budget.Take(Connections, ConnectionBytes);
            try
            {
                await next(connection);
            }
            finally
            {
                _budget.Give(Connections, ConnectionBytes);
            }
        };

    public async Task ServeAsync(HttpContext http, RequestDelegate next)
    {
        var call = new Call(this, http);
        if (!call.TryHoldRequest(0))
        {
            await ServerCalls.AnswerAsync(http.Response, StatusCode.ResourceExhausted, Refusal);
            return;
        }

        var requests = new CountedPipe(
            http.Request.BodyReader,
            call.Connection,
            (bytes, _) => call.HoldBuffered(bytes),
            isSingle: false,
            _parsing
        );
        try
        {
            call.Begin();
            http.Features.Set<IRequestBodyPipeFeature>(requests);
            http.Features.Set(call);
            Running.Value = call;
            await next(http);
            if (
                call.HasAnswer
                || http.Response.BodyWriter
                    is { CanGetUnflushedBytes: true, UnflushedBytes: > StreamRoom.UsualTextBytes }
            )
            {
                await call.WaitForProcessAsync(WaitForReaderAsync(http.Response), call.AnswerBytes);
            }
        }
        finally
        {
            requests.End();
            call.End();
        }
    }

    /// <summary>
    /// Ends all calls of the connections that use the most memory, until these make up a quarter of what all use.
    /// Returns the number of calls.
    /// </summary>
    public int ResetBusiest()
    {
        List<Call> calls = [];
        lock (_lock)
        {
            var wanted = (_budget.Used - _budget.UsedBy(Connections)) / 4;
            var busiest = _ofConnection.OrderByDescending(one => _budget.UsedBy(one.Key));
            foreach (var (connection, share) in busiest.TakeWhile(_ => wanted > 0))
            {
                wanted -= _budget.UsedBy(connection);
                calls.AddRange(share.Calls);
            }
        }

        calls.ForEach(static call => call.Reset());
        return calls.Count;
    }

    private static RpcException ErrorOf(ErrorDetail refusal) =>
        new(
            new Status(StatusCode.ResourceExhausted, $"{refusal.Message} {refusal.Remedy}"),
            new Metadata { { ConcordHeaders.Error, refusal.ToByteArray() } }
        );

    /// <summary>Kestrel would keep a single answer after its call, until the process reads it.</summary>
    private static async Task WaitForReaderAsync(HttpResponse response)
    {
        try
        {
            await response.BodyWriter.FlushAsync();
        }
        catch (InvalidOperationException)
        {
            // The deadline of the call has ended the answer.
        }
    }

    /// <summary>Requires the lock.</summary>
    private bool TryAdd(string connection, long bytes, bool needsRoom)
    {
        if (!needsRoom || bytes <= 0)
        {
            Add(connection, bytes);
            return true;
        }

        // The bytes must also stay free afterwards, so that one long response cannot shut out the other processes.
        if (_budget.TryTake(connection, bytes, overdraft: -bytes))
        {
            Track(connection);
            return true;
        }

        // A connection that only exceeds its own share is no reason to end the calls of others.
        var overhead = _budget.UsedBy(Connections);
        var others = _budget.Used - overhead - _budget.UsedBy(connection);
        if (others > (bytesMax - overhead) / 2 && _search.IsCompleted)
        {
            _search = EndStalledAsync(connection);
        }

        return false;
    }

    /// <summary>
    /// Frozen processes would keep their room for ever. It is free only when their calls have ended, so the refused
    /// process gets it with a later attempt. Requires the lock.
    /// </summary>
    private async Task EndStalledAsync(string refused)
    {
        List<SocketOutput> outputs = [];
        List<Call> calls = [];
        foreach (var (_, share) in _ofConnection.Where(one => one.Key != refused))
        {
            if (share.Output?.Waited >= StalledAfter - LastChance)
            {
                outputs.Add(share.Output);
            }
            else
            {
                calls.AddRange(share.Calls.Where(static call => call.Waited >= StalledAfter - LastChance));
            }
        }

        // The rest must not run under the lock, because an ending call takes its own lock first.
        await Task.Delay(LastChance, Time).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        outputs.RemoveAll(static output => output.Waited < StalledAfter);
        calls.RemoveAll(static call => call.Waited < StalledAfter);
        outputs.ForEach(static output => output.Close());
        calls.ForEach(static call => call.Reset());
        if (outputs.Count + calls.DistinctBy(static call => call.Connection).Count() is > 0 and var processes)
        {
            ReportStalled?.Invoke(processes);
        }
    }

    /// <summary>Counts answers that outlive their call, even without room. Requires the lock.</summary>
    private void AddUntil(Task sent, string connection, long bytes)
    {
        Add(connection, bytes);
        _ = sent.ContinueWith(
            _ =>
            {
                lock (_lock)
                {
                    Add(connection, -bytes);
                }
            },
            TaskScheduler.Default
        );
    }

    /// <summary>Requires the lock.</summary>
    private void Add(string connection, long bytes)
    {
        _budget.Take(connection, bytes);
        Track(connection);
    }

    /// <summary>Keeps the entry of a connection while it holds memory. Requires the lock.</summary>
    private void Track(string connection)
    {
        if (_budget.UsedBy(connection) == 0)
        {
            _ofConnection.Remove(connection);
        }
        else if (!_ofConnection.ContainsKey(connection))
        {
            _ofConnection.Add(connection, new(admission));
        }
    }

    /// <summary>The calls of one connection. Guarded by the lock.</summary>
    private sealed class Share(AdmissionControl admission)
    {
        public SocketOutput? Output { get; set; }

        public LinkedList<Call> Calls { get; } = [];

        public FairScheduler Reads => field ??= admission.Partition(WorkClass.AgentCall);

        public FairScheduler Subscriptions => field ??= admission.Partition(WorkClass.AgentSubscription);
    }
}
