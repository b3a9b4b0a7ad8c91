using System.Buffers;
using System.Text;
using Concord.AccessControl.Machines;
using Concord.Admission;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Resp;
using Concord.Store;

namespace Concord.Api.Redis;

/// <summary>
/// The state of one client's connection; runs its commands. Used by one thread at a time. Messages about releases go
/// through the <see cref="Outbox"/>.
/// </summary>
internal sealed class RedisSession(
    RedisPort redisPort,
    RedisCaller caller,
    Outbox outbox,
    IBufferWriter<byte> output,
    CancellationToken closed
)
{
    public const string NoMemory =
        $"ERR {MemoryBudget.ExhaustedMessage} Try again after a pause, or ask another member.";

    /// <summary>
    /// A client that has closed its side may still read, as netcat does. But a write does not always show that the
    /// client has gone, and one command can ask for many gigabytes.
    /// </summary>
    public const int BytesAfterCloseMax = 64 << 20;

    /// <summary>A client reads only a few hashes, but each release makes new ones.</summary>
    private const int ListedMax = 64;

    /// <summary>The time between two checks for a compaction while a transaction waits for its client.</summary>
    private static readonly TimeSpan CompactionCheck = TimeSpan.FromMilliseconds(250);

    private static readonly WorkDeadline NoDeadline = WorkDeadline.None;

    /// <summary>The numbers of the hashes whose reads are in the list of instances.</summary>
    private readonly HashSet<long> _listed = [];

    /// <summary>The state that a transaction reads. Null outside of a transaction.</summary>
    private KeySpaceView? _heldView;

    /// <summary>The client was allowed to read before.</summary>
    private ITimer? _expiry;
    private ITimer? _revocation;
    private bool _wasWelcome;

    /// <summary>The large hash that the present answer is written from.</summary>
    private EncodedHash? _inUse;

    /// <summary>The counted size of the list that the present answer is written from.</summary>
    private long _listBytes;

    /// <summary>Null while the present command runs without a permit.</summary>
    private Permit? _permit;

    /// <summary>The present command has stopped without an answer, and must run again with a permit.</summary>
    private bool _needsPermit;

    private long _bytesAfterClose;

    public RedisPort Port => redisPort;

    public long Id { get; } = redisPort.NextId();

    /// <summary>Is cancelled a moment after the client has closed its side. No sign-in waits any longer.</summary>
    public CancellationToken Gone { get; init; }

    public string Name { get; set; } = "";

    public bool IsVersion3 { get; private set; }

    /// <summary>The client has quit, or is not allowed to stay connected.</summary>
    public bool IsOver { get; private set; }

    public Subscriptions Subscriptions { get; } = new();

    public KeyTracking Tracking { get; } = new();

    public Transaction? Transaction { get; set; }

    /// <summary>What WATCH has named for the next transaction.</summary>
    public WatchedKeys Watched { get; } = new();

    public Outbox Outbox => outbox;

    public Caller? Caller => caller.Current;

    public string Address => caller.Address;

    /// <summary>In the version that the client speaks now.</summary>
    public ReplyWriter Reply => new(output, IsVersion3);

    /// <summary>
    /// In version 2, answers and messages look alike, so a client with channels may send only a few commands.
    /// </summary>
    public bool IsListeningOnly => !IsVersion3 && Subscriptions.Count > 0;

    /// <summary>The memory that is held for the client's requests.</summary>
    public long HeldBytes => (Transaction?.Bytes ?? 0) + Subscriptions.Bytes + Tracking.Bytes + Watched.Bytes;

    /// <summary>
    /// The reason why the client may not read anything. Null if it has signed in, or if access is not checked.
    /// </summary>
    public string? Refusal => caller.Refusal(View.Auth);

    public WorkDeadline Deadline => _permit?.Deadline ?? NoDeadline;

    private KeySpaceView View => _heldView ?? redisPort.View();

    /// <summary>Answers one command.</summary>
    public ValueTask RunAsync(Arguments arguments)
    {
        var reply = Reply;
        var command = CommandTable.Find(arguments[0]);
        if (command is null && (arguments.Is(0, "post") || arguments.Is(0, "host:")))
        {
            // A web page can make a browser send HTTP here, with commands in the body. Redis ends the connection too.
            redisPort.Log.SpokeHttp();
            End();
            return default;
        }

        var error = command is null || (command.Traits & CommandTraits.BeforeSignIn) == 0 ? Refusal : null;
        if (error is not null && _wasWelcome)
        {
            // Users have changed, or access is checked from now on. Clients sign in when they connect, so this one has
            // to connect again.
            IsOver = true;
        }

        error ??=
            command is null ? CommandTable.Unknown(arguments)
            : !command.Takes(arguments.Count) ? RedisCommand.WrongNumber(command.Name)
            : IsListeningOnly && (command.Traits & CommandTraits.WhileListening) == 0
                ? $"ERR Can't execute '{command.Name}': "
                    + $"only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context"
            : Transaction is not null && (command.Traits & CommandTraits.NotInTransaction) != 0
                ? "ERR Command not allowed inside a transaction"
            : (command.Traits & CommandTraits.WithoutData) == 0 && !redisPort.IsReady
                ? "LOADING This member has just started and does not know yet what is published. "
                    + "Try again in a moment, or ask another member."
            : null;
        if (error is not null)
        {
            Transaction?.HasFailed = true;
            reply.Error(error);
            return default;
        }

        if (
            Transaction is { } transaction
            && command!.Name is not ("exec" or "discard" or "multi" or "watch" or "reset" or "quit")
        )
        {
            Queue(transaction, command, arguments, reply);
            return default;
        }

        _wasWelcome |= (command!.Traits & CommandTraits.BeforeSignIn) == 0;
        var answer = command.Run(this, arguments, reply);
        if (answer.IsCompleted && _needsPermit)
        {
            return RunAgainAsync(command, arguments);
        }

        if (command.Name is not ("client" or "exec" or "multi"))
        {
            Tracking.Caching = null;
        }

        return answer;
    }

    /// <summary>
    /// Call this before work that takes much memory. Without it, each thread could do such work at the same time.
    /// </summary>
    /// <returns>False if the command must end without an answer. It runs again as soon as it has a permit.</returns>
    public bool TryUsePermit()
    {
        _needsPermit = _permit is null;
        return !_needsPermit;
    }

    /// <summary>Runs the commands that were queued since MULTI.</summary>
    public async ValueTask ExecuteAsync(ReplyWriter reply)
    {
        if (Transaction is not { } transaction)
        {
            reply.Error("ERR EXEC without MULTI");
            return;
        }

        Transaction = null;
        var watched = Watched.Take();
        if (transaction.HasFailed)
        {
            reply.Error("EXECABORT Transaction discarded because of previous errors.");
            return;
        }

        _heldView = redisPort.View();
        var since = outbox.Time.GetTimestamp();
        try
        {
            var isUnchanged = IsUnchanged();
            if (_needsPermit)
            {
                try
                {
                    isUnchanged = await WithPermitAsync(IsUnchanged).ConfigureAwait(false);
                }
                catch (StoreException e)
                {
                    reply.Error($"ERR {e.Message}");
                    return;
                }
            }

            if (!isUnchanged)
            {
                reply.NullArray();
                return;
            }

            reply.Array(transaction.Commands.Count);
            foreach (var (command, arguments) in transaction.Commands)
            {
                if (outbox.IsOver)
                {
                    // The client is gone, or must not stay connected. Nobody reads the rest, and this answer is not
                    // complete.
                    IsOver = true;
                    return;
                }

                if (outbox.Time.GetElapsedTime(since) > Outbox.TakingMax)
                {
                    // The state that is read stays in memory until the client has read everything.
                    throw new TimeoutException();
                }

                var answer = command.Run(this, new(arguments), Reply);
                if (_needsPermit)
                {
                    answer = await WithPermitAsync(() => RunOrGiveWay(command, new(arguments))).ConfigureAwait(false);
                }

                await WaitHoldingViewAsync(answer).ConfigureAwait(false);
                await WaitHoldingViewAsync(outbox.MakeRoomAsync()).ConfigureAwait(false);
            }
        }
        finally
        {
            _heldView = null;
            Tracking.Caching = null;
        }

        bool IsUnchanged() =>
            watched.All(key => TryGet(View, key.Key, out var found) && VersionOf(found?.Hash) == key.Value);
    }

    /// <summary>Looks a key up if the client may read it.</summary>
    /// <param name="hash">Null if there is no such key.</param>
    /// <returns>False if the command must end. Then a refusal is written, or the command runs again.</returns>
    public bool TryFind(ReadOnlySpan<byte> key, ReplyWriter reply, out EncodedHash? hash)
    {
        bool isAllowed;
        try
        {
            isAllowed = TryLook(key, out hash) && (!Tracking.IsOn || TryTrack(key, out hash));
        }
        catch (InvalidDataException)
        {
            // Somebody has overwritten Concord's data for this key. Other keys and the connection still work.
            hash = null;
            reply.Error("ERR What is stored for this key cannot be read. Publish its settings again.");
            return false;
        }
        catch (Exception e) when (e is StoreException or Documents.Model.ConfigException)
        {
            hash = null;
            reply.Error($"ERR {e.Message}");
            return false;
        }

        if ((!isAllowed || hash is null) && !_needsPermit && redisPort.IsCutOff)
        {
            // Redis has this error for a replica without its master. Only the newest state can tell what is missing.
            reply.Error(
                "MASTERDOWN This member has no leader, and may lack this key or permission. Ask another member."
            );
            return false;
        }

        if (!isAllowed && !_needsPermit)
        {
            reply.Error(
                $"NOPERM The user '{caller.Current?.User}' may not read '{Encoding.UTF8.GetString(key)}'. "
                    + $"It needs a role with this permission ('concord role grant-config ROLE read APP/ENV'), "
                    + $"also for what the application imports, unless that is shared "
                    + $"('concord config share APP --with IMPORTER'). Secrets need 'read-secrets'."
            );
        }

        return isAllowed;
    }

    /// <summary>As <see cref="TryFind"/>, for an answer that may have to wait for the client.</summary>
    /// <param name="arguments">The command, whose first argument is the key.</param>
    /// <param name="hasFields">The answer has only the fields that the further arguments name.</param>
    public bool TryRead(Arguments arguments, ReplyWriter reply, out EncodedHash? hash, bool hasFields = false)
    {
        var key = arguments[1];
        EndAnswer();
        if (!TryFind(key, reply, out hash))
        {
            return false;
        }

        if (hash is { Bytes: > Outbox.UnflushedMax })
        {
            if (!redisPort.InUse.TryEnter(hash, caller.Address))
            {
                reply.Error(NoMemory);
                return false;
            }

            _inUse = hash;
        }

        if (hash?.Access.Shown is not null && SecretReads.IsPerson(Caller))
        {
            redisPort.NoteShown(this, key, hash, hasFields ? arguments.Texts(2) : null);
        }

        if (hash is not null && _listed.Add(hash.Number))
        {
            redisPort.NoteRead(this, key, hash);
            if (_listed.Count > ListedMax)
            {
                _listed.Clear();
            }
        }

        return true;
    }

    /// <summary>Counts the keys of an answer. If there is no room, it writes the refusal and returns false.</summary>
    public bool TryHold(List<byte[]> keys, ReplyWriter reply)
    {
        const int ArrayBytes = 40;
        EndAnswer();
        var bytes = keys.Sum(static key => (long)ArrayBytes + key.Length);
        if (bytes <= MemoryBudget.BytesPerCall)
        {
            return true;
        }

        if (!redisPort.Memory.TryTake(caller.Address, bytes))
        {
            reply.Error(NoMemory);
            return false;
        }

        _listBytes = bytes;
        return true;
    }

    /// <summary>The answer is written, or the connection has ended.</summary>
    public void EndAnswer()
    {
        if (_listBytes > 0)
        {
            redisPort.Memory.Give(caller.Address, _listBytes);
            _listBytes = 0;
        }

        if (_inUse is { } hash)
        {
            _inUse = null;
            redisPort.InUse.Leave(hash);
        }
    }

    /// <summary>
    /// Writes a part of a hash, and waits for the client whenever much is unread. One command may ask for a large value
    /// twenty thousand times, and thousands of connections may each ask for a large hash.
    /// </summary>
    public ValueTask WriteAsync(ReplyWriter reply, ReadOnlyMemory<byte> part)
    {
        if (closed.IsCancellationRequested && (_bytesAfterClose += part.Length) > BytesAfterCloseMax)
        {
            return ValueTask.FromCanceled(closed);
        }

        if (part.Length > Outbox.UnflushedMax)
        {
            return WritePiecesAsync(reply, part);
        }

        reply.Encoded(part.Span);
        return outbox.MakeRoomAsync();
    }

    /// <param name="parts">An empty part stands for null.</param>
    /// <inheritdoc cref="WriteAsync(ReplyWriter, ReadOnlyMemory{byte})"/>
    public async ValueTask WriteAsync(ReplyWriter reply, IEnumerable<ReadOnlyMemory<byte>> parts)
    {
        foreach (var part in parts)
        {
            if (part.IsEmpty)
            {
                reply.Null();
            }
            else
            {
                await WriteAsync(reply, part).ConfigureAwait(false);
            }
        }
    }

    /// <summary>All keys that the client may read.</summary>
    public IReadOnlyList<string> Keys() => redisPort.Keys(View, caller.Current, Deadline);

    public async ValueTask<AuthRefusal> SignInAsync(string user, string password)
    {
        // A wrong password waits. Behind a long pipeline, only a write shows that the client has gone meanwhile.
        await outbox.FlushAsync().ConfigureAwait(false);

        // While access is not checked, passwords are not checked either, as on the port for clients.
        var refusal = redisPort.View().Auth.IsEnabled
            ? await caller.SignInAsync(user, password, Gone).ConfigureAwait(false)
            : AuthRefusal.None;
        if (refusal == AuthRefusal.None)
        {
            WatchExpiry();
            ListenIfNeeded();
        }

        return refusal;
    }

    public void Speak(bool isVersion3)
    {
        IsVersion3 = isVersion3;
        if (!isVersion3 && Tracking.Redirection == 0)
        {
            Tracking.End();
        }
    }

    public void Reset()
    {
        IsVersion3 = false;
        Tracking.End();
        Transaction = null;
        Watched.Take();
        Name = "";
        Subscriptions.Clear();
        caller.SignOut();
        WatchExpiry();
        _wasWelcome = false;
        ListenIfNeeded();
    }

    public void End() => IsOver = true;

    /// <summary>The connection is closed, so its JWT or session need not be watched any more.</summary>
    public void Close()
    {
        _expiry?.Dispose();
        _revocation?.Dispose();
    }

    private void WatchExpiry()
    {
        Close();
        _expiry = JwtExpiry.Watch(Caller, redisPort.Time, outbox.End);
        _revocation = redisPort.Callers.WatchSession(Caller, outbox.End);
    }

    /// <summary>
    /// Adds the client to those that are notified of releases if it has subscribed or keeps copies. Otherwise removes
    /// it.
    /// </summary>
    public void ListenIfNeeded() => redisPort.Listeners.Set(this, Subscriptions.Count > 0 || Tracking.IsOn);

    /// <summary>Another connection of the same user, or this one. Null if there is none with this number.</summary>
    public RedisSession? Peer(long id) =>
        redisPort.Session(id) is { } peer && peer.Caller?.User == Caller?.User ? peer : null;

    /// <summary>
    /// Tells the client that its copies of these keys are outdated. Null means all copies. Any thread may call it.
    /// </summary>
    public void TellOld(IReadOnlyCollection<byte[]>? keys)
    {
        var id = Tracking.Redirection;
        if ((id == 0 ? this : Peer(id)) is { } listener)
        {
            listener.Outbox.Post([new Notice.Invalidation(keys)]);
        }
        else
        {
            Tracking.HasLostListener = true;
            outbox.Post([new Notice.ListenerLost(id)]);
        }
    }

    /// <summary>Tells the client that any of its copies may be outdated. May be called on any thread.</summary>
    public void ForgetCopies()
    {
        if (Tracking.IsOn)
        {
            Tracking.ForgetAll();
            TellOld(null);
        }
    }

    /// <summary>The version of a hash. Empty if the key does not exist.</summary>
    public static string VersionOf(EncodedHash? hash) => hash?.Version ?? "";

    private async ValueTask RunAgainAsync(RedisCommand command, Arguments arguments)
    {
        var answer = await WithPermitAsync(() => RunOrGiveWay(command, arguments)).ConfigureAwait(false);
        Tracking.Caching = null;
        await answer.ConfigureAwait(false);
    }

    /// <summary>A command that is ended for taking too long has not begun its answer yet.</summary>
    private ValueTask RunOrGiveWay(RedisCommand command, Arguments arguments)
    {
        try
        {
            return command.Run(this, arguments, Reply);
        }
        catch (StoreException e)
        {
            return ConnectionCommands.Refuse(Reply, $"ERR {e.Message}");
        }
    }

    /// <summary>The permit is released when the work returns, so none is held while a response waits.</summary>
    private async ValueTask<T> WithPermitAsync<T>(Func<T> work)
    {
        _needsPermit = false;

        // A client that has closed its side may still read, as netcat does. It is dropped only from a backlog.
        var cancellation = redisPort.Resolving.HasFreePermit ? CancellationToken.None : Gone;
        var acquiring = redisPort.Resolving.AcquireAsync(caller.Address, cancellation).AsTask();
        if (_heldView is not null)
        {
            await WaitHoldingViewAsync(new(acquiring)).ConfigureAwait(false);
        }

        using var permit = await acquiring.ConfigureAwait(false);
        _permit = permit;
        try
        {
            // A transaction may have lost its state meanwhile. It must not answer from another one.
            return outbox.IsOver ? throw new OperationCanceledException("The connection has ended.") : work();
        }
        finally
        {
            _permit = null;
        }
    }

    /// <summary>False if the command must run again with a permit.</summary>
    private bool TryGet(KeySpaceView view, ReadOnlySpan<byte> key, out HashEntry? found)
    {
        if (_permit is null)
        {
            return redisPort.Hashes.TryGet(view, key, out found) || TryUsePermit();
        }

        found = redisPort.Hashes.Get(view, key, _permit.Deadline);
        return true;
    }

    /// <summary>Waits for a write of a transaction. A command has read the state before its write waits.</summary>
    private async ValueTask WaitHoldingViewAsync(ValueTask write)
    {
        var task = write.AsTask();
        while (!task.IsCompleted)
        {
            await task.WaitAsync(CompactionCheck, outbox.Time, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            LeaveCompactedState();
        }

        await task.ConfigureAwait(false);
    }

    /// <summary>
    /// An earlier state keeps all values that a compaction drops, and the quota does not cover them. So the transaction
    /// goes on with the present state if that gives the same answers. Otherwise the connection ends.
    /// </summary>
    private void LeaveCompactedState()
    {
        var present = redisPort.View();
        if (_heldView is not { } held || held.CompactedRevision == present.CompactedRevision)
        {
            return;
        }

        var isSame =
            RightsVersion.Of(held) == RightsVersion.Of(present) && SourceVersion.OfAll(held).IsCurrent(present);
        _heldView = isSame ? present : null;
        if (!isSame)
        {
            outbox.End();
        }
    }

    private async ValueTask WritePiecesAsync(ReplyWriter reply, ReadOnlyMemory<byte> part)
    {
        for (var rest = part; !rest.IsEmpty; )
        {
            var piece = rest[..Math.Min(rest.Length, Outbox.UnflushedMax)];
            reply.Encoded(piece.Span);
            rest = rest[piece.Length..];
            await outbox.MakeRoomAsync().ConfigureAwait(false);
        }
    }

    /// <summary>False if the client may not read the key, or may not even know that the key does not exist.</summary>
    private bool TryLook(ReadOnlySpan<byte> key, out EncodedHash? hash)
    {
        var view = View;
        var isKnown = TryGet(view, key, out var found);
        hash = found?.Hash;
        return isKnown
            && (!view.Auth.IsEnabled || (found is not null ? caller.MayRead(view, found) : MayMiss(view, key)));
    }

    /// <summary>Looks a key up whose copy will be tracked.</summary>
    private bool TryTrack(ReadOnlySpan<byte> key, out EncodedHash? hash)
    {
        // The key is remembered only now: a client that may not read it must not be notified of its releases.
        Track(key);

        // It is looked up once more, because nobody would tell the client of a release in between.
        var isAllowed = TryLook(key, out hash);
        if (!isAllowed && !_needsPermit)
        {
            Tracking.Forget(key);
        }

        return isAllowed;
    }

    private void Track(ReadOnlySpan<byte> key)
    {
        if (!Tracking.Read(key))
        {
            TellOld(null);
        }

        if (_heldView is not null && !redisPort.Hashes.IsUnchanged(key, _heldView, redisPort.View()))
        {
            // The transaction reads a state that was old before the key was remembered, so no later release would
            // invalidate the copy.
            TellOld([key.ToArray()]);
        }
    }

    private bool MayMiss(KeySpaceView state, ReadOnlySpan<byte> key) =>
        redisPort.Names.Parse(key) is not { } name || caller.MayMiss(state, name.Application, name.Environment);

    private static void Queue(Transaction transaction, RedisCommand command, Arguments arguments, ReplyWriter reply)
    {
        if (transaction.TryAdd(command, arguments))
        {
            reply.Simple("QUEUED"u8);
        }
        else
        {
            transaction.HasFailed = true;
            reply.Error("ERR the transaction is too long; send it in parts");
        }
    }
}
