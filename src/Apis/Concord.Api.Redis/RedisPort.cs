using System.Collections.Concurrent;
using Concord.Admission;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Store;

namespace Concord.Api.Redis;

/// <summary>What all connections of Redis clients share.</summary>
internal sealed class RedisPort(
    ConfigStore store,
    ConfigReader reader,
    HashCatalog hashes,
    HashNames names,
    RedisListeners listeners,
    CallerAuthenticator callers,
    LeaderMonitor leader,
    AdmissionControl admission,
    TimeProvider time,
    ILogger<RedisPort> logger
)
{
    /// <summary>
    /// How long a new client waits for this member to catch up, before it gets the error LOADING. Clients wait longer
    /// than that for a connection.
    /// </summary>
    private static readonly TimeSpan WaitTimeLimit = TimeSpan.FromSeconds(2);

    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<long, RedisSession> _sessions = new();
    private long _lastId;

    /// <summary>With the rights of the server.</summary>
    public ConfigReader Reader => reader;

    /// <summary>For commands that miss the cache or search many names.</summary>
    public FairScheduler Resolving { get; } = store.Admission.Scheduler(WorkClass.ConfigResolve);

    public HashCatalog Hashes => hashes;

    public HashNames Names => names;

    public RedisListeners Listeners => listeners;

    public CallerAuthenticator Callers => callers;

    /// <summary>The memory limit for open calls of all kinds.</summary>
    public MemoryBudget Memory => admission.Budget(MemoryPool.Requests);

    public HashesInUse InUse { get; } = new(admission.Budget(MemoryPool.Requests));

    public FairScheduler Input => admission.Scheduler(WorkClass.ConnectionInput);

    public TimeProvider Time => time;

    public RedisLog Log { get; } = new(logger);

    public int Connections => _sessions.Count;

    /// <summary>
    /// This member knows what is published. Without this check, a new member would report that no settings exist, and
    /// services would start without them.
    /// </summary>
    public bool IsReady => _ready.Task.IsCompleted;

    /// <inheritdoc cref="LeaderMonitor.IsCutOff"/>
    public bool IsCutOff => leader.IsCutOff;

    public void BecomeReady() => _ready.TrySetResult();

    public async ValueTask WaitUntilReadyAsync(CancellationToken cancellation)
    {
        if (!IsReady)
        {
            await _ready
                .Task.WaitAsync(WaitTimeLimit, time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>The local state of this member. It is available at once, even without a leader.</summary>
    public KeySpaceView View() => store.View();

    /// <summary>Every key that the caller may know of, in order.</summary>
    public IReadOnlyList<string> Keys(KeySpaceView view, Caller? caller, WorkDeadline deadline)
    {
        using var request = new RequestContext(store.Admission) { Caller = caller };
        var snapshot = reader.For(request).At(view, deadline);
        return [.. snapshot.Applications().SelectMany(one => names.Of(snapshot, snapshot.Published(one)))];
    }

    /// <summary>Lists a client as an instance. The connections of its pool count as one.</summary>
    public void NoteRead(RedisSession session, ReadOnlySpan<byte> key, EncodedHash hash)
    {
        var id = session.Id;
        var instance = InstanceIdentity.At(session.Name.Length > 0 ? session.Name : session.Address, "redis");
        var query = new ConfigQuery(names.Parse(key)!, instance);
        reader.NoteRead(query, session.Caller?.User ?? "", hash.Version, hash.Release, () => _sessions.ContainsKey(id));
    }

    /// <summary>Records the secrets of a hash that a person gets.</summary>
    /// <param name="fields">Null is all of them.</param>
    public void NoteShown(RedisSession session, ReadOnlySpan<byte> key, EncodedHash hash, IEnumerable<string>? fields)
    {
        var shown = fields is null
            ? hash.Access.Shown
            : hash.Access.Shown?.Only(one => fields.Contains(hash.FieldOf(one)));
        store.SecretReads.Note(session.Caller, session.Address, names.Parse(key)!.Scope, hash.Release, shown);
    }

    public long NextId() => Interlocked.Increment(ref _lastId);

    public void Enter(RedisSession session) => _sessions.TryAdd(session.Id, session);

    public void Leave(RedisSession session)
    {
        _sessions.TryRemove(session.Id, out _);
        listeners.Set(session, listens: false);
    }

    /// <summary>Null if that connection has ended.</summary>
    public RedisSession? Session(long id) => _sessions.GetValueOrDefault(id);
}
