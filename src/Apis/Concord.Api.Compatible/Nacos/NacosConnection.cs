using System.Collections.Concurrent;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Concord.AccessControl.Machines;
using Concord.Admission;
using Concord.Api.Errors;
using Concord.Configuration.Resolution;
using Concord.Documents.Model;
using Concord.Store;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.Api.Compatible.Nacos;

/// <summary>A client's stream with its subscriptions. Only the TCP connection ties a call to it. Thread-safe.</summary>
internal sealed class NacosConnection(
    RequestContext stream,
    NacosPushes writer,
    AdmissionControl admission,
    CallerAuthenticator callers,
    TimeProvider time
) : IAsyncDisposable
{
    private const int SubscriptionBytes = 4096;

    /// <summary>A call may overtake the setup of its stream. Clients give a call three seconds.</summary>
    private static readonly TimeSpan SetupWaitMax = TimeSpan.FromSeconds(2);

    /// <summary>The web server has one key object for each TCP connection, so an entry ends with it.</summary>
    private static readonly ConditionalWeakTable<object, TaskCompletionSource<NacosConnection>> ByTransport = [];

    private readonly Lock _lock = new();
    private readonly Dictionary<object, CancellationTokenSource> _subscriptions = [];
    private readonly MemoryAccount _memory = admission.Budget(MemoryPool.Subscriptions).Open(stream.Address);
    private readonly CancellationTokenSource _closing = new();
    private readonly SemaphoreSlim _writing = new(1, 1);
    private readonly TaskCompletionSource _failure = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _heardAt = time.GetTimestamp();
    private long _pushes;

    public required InstanceIdentity Instance { get; init; }

    public required Labels Labels { get; init; }

    public required NacosInstances Instances { get; init; }

    /// <summary>The data ids that it follows. Each removes itself when its subscription ends.</summary>
    public ConcurrentDictionary<NacosListenContext, NacosListener> Listeners { get; } =
        new(concurrencyLevel: 1, capacity: 3);

    /// <summary>Pending until the first call of an identified user. Null without access control.</summary>
    public required AnonymousStreams.Entry? Anonymous { get; init; }

    /// <summary>Fails when a subscription cannot continue.</summary>
    public Task Failure => _failure.Task;

    public string Address => stream.Address;

    /// <summary>Cancelled at the end of the stream.</summary>
    public CancellationToken Closing => _closing.Token;

    public TimeSpan Silence => time.GetElapsedTime(Volatile.Read(ref _heardAt));

    /// <summary>The stream of a call's TCP connection. Null if it has none, or if it has ended.</summary>
    public static async Task<NacosConnection?> FindAsync(HttpContext http)
    {
        try
        {
            var connection = await SlotOf(http).Task.WaitAsync(SetupWaitMax, http.RequestAborted);
            connection.NoteHeard();
            return connection._closing.IsCancellationRequested ? null : connection;
        }
        catch (TimeoutException)
        {
            return null;
        }
    }

    public void Attach(HttpContext http)
    {
        if (!SlotOf(http).TrySetResult(this))
        {
            throw AdapterErrors.Invalid("This connection has had a stream.", "", "Proxies must pass TCP through.");
        }
    }

    public void NoteHeard() => Volatile.Write(ref _heardAt, time.GetTimestamp());

    /// <summary>The rights of a call, for work that outlives it.</summary>
    public RequestContext Extend(RequestContext call) =>
        new(admission)
        {
            Caller = call.Caller,
            Address = stream.Address,
            Memory = stream.Memory,
            Cancellation = _closing.Token,
        };

    /// <summary>Runs a subscription in place of the one with the same key.</summary>
    public void Subscribe(object key, RequestContext call, Func<RequestContext, CancellationToken, Task> follow)
    {
        var ending = CancellationTokenSource.CreateLinkedTokenSource(_closing.Token);
        lock (_lock)
        {
            Unsubscribe(key);
            if (!_memory.TryGrow(SubscriptionBytes))
            {
                ending.Dispose();
                throw new AdapterException(ApiError.OutOfMemory);
            }

            _subscriptions.Add(key, ending);
        }

        _ = RunAsync();

        void RefuseToken() => _failure.TrySetException(new AdapterException(ApiError.Of(AuthRefusal.InvalidToken)));

        async Task RunAsync()
        {
            using var context = Extend(call);
            using var expiry = JwtExpiry.Watch(call.Caller, time, RefuseToken);
            using var revocation = callers.WatchSession(call.Caller, RefuseToken);
            try
            {
                await follow(context, ending.Token);
            }
            catch (Exception e)
            {
                if (!ending.IsCancellationRequested)
                {
                    _failure.TrySetException(e);
                }
            }

            lock (_lock)
            {
                if (_subscriptions.GetValueOrDefault(key) == ending)
                {
                    _subscriptions.Remove(key);
                }

                _memory.TryResize(Math.Max(0, _memory.Bytes - SubscriptionBytes));
                ending.Dispose();
            }
        }
    }

    public void Unsubscribe(object key)
    {
        lock (_lock)
        {
            _ = _subscriptions.Remove(key, out var ending) ? ending.CancelAsync() : null;
        }
    }

    /// <param name="create">Runs when the stream is free, so a slow client holds one message at most.</param>
    public async Task PushAsync(string type, Func<JsonObject> create)
    {
        await _writing.WaitAsync(_closing.Token);
        try
        {
            // Without "headers", the Rust client ignores the message.
            var body = create();
            (body["requestId"], body["headers"]) = (
                (++_pushes).ToString(CultureInfo.InvariantCulture),
                new JsonObject()
            );
            await writer.WriteAsync(new(type, body), _closing.Token);
        }
        finally
        {
            _writing.Release();
        }
    }

    /// <summary>Nothing is written afterwards. Late calls still use the token, so its source is not disposed.</summary>
    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync();
        await _writing.WaitAsync();
        _memory.Dispose();
    }

    private static TaskCompletionSource<NacosConnection> SlotOf(HttpContext http) =>
        ByTransport.GetValue(http.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>(), static _ =>
            new(TaskCreationOptions.RunContinuationsAsynchronously)
        );
}
