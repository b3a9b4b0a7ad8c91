using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Threading.Channels;
using Concord.Gossip;
using Concord.Members.Keys;
using Concord.Members.Streams;
using Concord.Members.Wire;
using Microsoft.Extensions.Logging;

namespace Concord.Members;

/// <summary>The gossip member is overloaded at the moment, or it has left the group.</summary>
public sealed class GossipBusyException(string message) : Exception(message);

/// <summary>One member's answer to a change of keys.</summary>
/// <param name="Error">Null if the change succeeded.</param>
/// <param name="Fingerprints">The member's keys. The first one encrypts.</param>
public sealed record KeyringResult(string Member, string? Error, IReadOnlyList<string> Fingerprints);

/// <summary>
/// One member of a gossip group on real sockets: the list of members, events, and the keys. Thread-safe. Reading the
/// list never blocks.
/// </summary>
public sealed class GossipMember : IAsyncDisposable
{
    /// <summary>
    /// The limit for simultaneous streams to others: one join with all its seeds, an exchange, and many probes.
    /// </summary>
    private const int StreamsMax = 64;

    /// <summary>How many members are asked about keys at the same time.</summary>
    private const int KeyringAtOnce = 16;

    /// <summary>A real one is far shorter. The text is copied for each member, and errors and logs quote it.</summary>
    private const int FingerprintCharactersMax = 128;

    /// <summary>
    /// For this many milliseconds after its start, a server learns of earlier deaths. That is enough to find the other
    /// servers, which may be starting too.
    /// </summary>
    private const int LearnDeaths = 60_000;

    private readonly long _started = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
    private readonly GossipPort _port;
    private readonly GossipLoop _loop;
    private readonly StreamServer _server;
    private readonly StreamClient _client;
    private readonly KeyringEditor? _keyring;
    private readonly GossipLog _log;
    private readonly ConcurrentDictionary<string, MemberState> _members = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<object, ChannelWriter<GossipEvent>> _readers = [];

    /// <summary>Has an item while a call asks the members about keys. Each such call opens several sockets.</summary>
    private readonly Channel<bool> _keyringTurn = Channel.CreateBounded<bool>(1);
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource<bool> _left = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource<GossipEvent.JoinFinished>? _joining;
    private Task _released = Task.CompletedTask;
    private int _streams;
    private long _version;
    private int _isDisposed;

    private GossipMember(GossipMemberOptions options, GossipPort port, ILogger logger)
    {
        _port = port;
        _log = new(logger);
        Name = options.Name;
        Address = options.Address;
        _keyring = options.Keys is null ? null : new(options.KeyFile, options.Keys);
        var self = new MemberInfo(
            options.Name,
            options.Address,
            (options.Metadata with { Started = _started }).Encode()
        );
        var gossip = new GossipOptions
        {
            Self = self,
            Seed = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))),
            IsLaterRun = MemberMetadata.IsLaterRun,
            MembersMax = MembersFor(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes),
            LearnDeaths = options.Metadata.Role == MemberMetadata.Server ? LearnDeaths : 0,
            PacketBytes =
                new GossipOptions { Self = self, Seed = 0 }.PacketBytes
                - (options.Keys is null ? 0 : PacketKeyring.Overhead),
        };
        gossip = gossip.In(options.Profile);
        gossip = options.Tune?.Invoke(gossip) ?? gossip;
        var core = new GossipCore(gossip, GossipLoop.Now);
        Counters = core.Counters;
        _members[Name] = new(self, 0, MemberStatus.Alive);
        var context = new StreamContext(
            options.ClusterId,
            TimeSpan.FromMilliseconds(gossip.StreamTimeout),
            () => _keyring?.Keys,
            Traffic,
            _log
        );
        _client = new(context);
        _loop = new(port, core, context, Happened, Ask);
        _server = new(port.Streams, _loop, context, _keyring);
    }

    public string Name { get; }

    public GossipAddress Address { get; }

    public GossipTraffic Traffic { get; } = new();

    /// <summary>The counters of the protocol. One thread writes them, and any thread may read them.</summary>
    public GossipCounters Counters { get; }

    /// <summary>The health score of Lifeguard at the last event. 0 means healthy.</summary>
    public int HealthScore { get; private set; }

    public bool IsEncrypted => _keyring is not null;

    /// <summary>Increases with every change of <see cref="Members"/>.</summary>
    public long Version => Volatile.Read(ref _version);

    /// <summary>The number of open connections from other members.</summary>
    public int OpenStreams => _server.Open;

    /// <summary>The memory that streams from other members use now.</summary>
    internal long HeldBytes => _server.HeldBytes;

    /// <summary>All known members, including this one. Dead members stay for a day.</summary>
    public ICollection<MemberState> Members => _members.Values;

    /// <summary>Completes when the member has ended. If an error was the reason, the task has it.</summary>
    public Task Ended => _loop.Ended;

    /// <summary>Starts a member. It owns the port from now on and disposes it at its end.</summary>
    public static GossipMember Start(GossipMemberOptions options, GossipPort port, ILogger logger)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(port);
        var member = new GossipMember(options, port, logger);
        member._log.Started(member.Name, member.Address);
        if (!member.IsEncrypted && !IPAddress.IsLoopback(port.Bound.Address))
        {
            member._log.NoKey(member.Address);
        }

        member._released = member.ReleaseWaitersAsync();
        member._loop.Start();
        member._server.Start();
        return member;
    }

    /// <summary>The member with this name, or null.</summary>
    public MemberState? Find(string name) => _members.TryGetValue(name, out var state) ? state : null;

    /// <summary>Exchanges the state with other members. Returns how many answered; one is enough.</summary>
    /// <exception cref="GossipBusyException">A join is in progress, or the member has left.</exception>
    public async Task<int> JoinAsync(IReadOnlyCollection<GossipAddress> seeds, CancellationToken cancellation = default)
    {
        var finished = new TaskCompletionSource<GossipEvent.JoinFinished>(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        if (Interlocked.CompareExchange(ref _joining, finished, null) is not null)
        {
            throw new GossipBusyException("another join is in progress; try again when it has ended");
        }

        try
        {
            // A few seeds are enough, because each knows all members. They are chosen at random, so that not everybody
            // asks the first ones.
            GossipAddress[] some = [.. seeds.Distinct().Where(seed => seed != Address)];
            Random.Shared.Shuffle(some);
            some = some[..Math.Min(some.Length, GossipCore.SeedsMax)];
            if (some.Length == 0)
            {
                return 0;
            }

            await OnLoopAsync((core, now) => core.Join(now, some)).ConfigureAwait(false);
            return (await finished.Task.WaitAsync(cancellation).ConfigureAwait(false)).Contacted;
        }
        finally
        {
            Interlocked.Exchange(ref _joining, null);
        }
    }

    /// <summary>
    /// Leaves the group. False if too few members could be notified in time, so that some may see a dead member.
    /// </summary>
    public async Task<bool> LeaveAsync(CancellationToken cancellation = default)
    {
        await OnLoopAsync(static (core, now) => core.Leave(now)).ConfigureAwait(false);
        return await _left.Task.WaitAsync(cancellation).ConfigureAwait(false);
    }

    /// <exception cref="GossipBusyException">The member has left or is overloaded.</exception>
    public Task UpdateAsync(MemberMetadata metadata)
    {
        ArgumentNullException.ThrowIfNull(metadata);
        var bytes = (metadata with { Started = _started }).Encode();
        return OnLoopAsync(
            (core, now) =>
            {
                core.Update(now, bytes);
                Publish(core.Self, core);
            }
        );
    }

    /// <summary>Sends an event once to every member, including this one.</summary>
    /// <exception cref="ArgumentException">The name or the payload is too large.</exception>
    /// <exception cref="GossipBusyException">The member has left or is overloaded.</exception>
    public Task SendEventAsync(string name, ReadOnlyMemory<byte> payload) =>
        OnLoopAsync((core, now) => core.SendUserEvent(now, name, payload));

    /// <summary>
    /// Subscribes to all events from now on. If a reader is more than <paramref name="capacity"/> events behind, it
    /// loses the oldest ones. So all slow readers keep the same events in memory. The events end with the member.
    /// </summary>
    public GossipEvents Listen(int capacity)
    {
        var channel = Channel.CreateBounded<GossipEvent>(
            new BoundedChannelOptions(capacity) { SingleReader = true, FullMode = BoundedChannelFullMode.DropOldest },
            _ => Traffic.Drop(GossipDrop.Event)
        );
        var key = new object();
        _readers[key] = channel.Writer;
        if (Ended.IsCompleted)
        {
            channel.Writer.TryComplete();
        }

        return new(channel.Reader, () =>
        {
            if (_readers.TryRemove(key, out var writer))
            {
                writer.TryComplete();
            }
        });
    }

    /// <summary>
    /// Reads or changes the keys of all reachable members, including this one, and returns their answers. A change that
    /// could cut members off is refused: no member may use a key that another one lacks, or lose a key that another one
    /// uses.
    /// </summary>
    /// <param name="key">The new key, for <see cref="KeyringOperation.Add"/> only.</param>
    /// <param name="fingerprint">The fingerprint of a known key, for the other operations.</param>
    /// <exception cref="KeyringException">The change is refused. The message gives the reason and the
    /// remedy.</exception>
    public async Task<IReadOnlyList<KeyringResult>> KeyringAsync(
        KeyringOperation operation,
        GossipKey? key,
        string fingerprint,
        CancellationToken cancellation = default
    )
    {
        if (_keyring is null)
        {
            throw new KeyringException("gossip is not encrypted; start all members with --gossip-key-file");
        }

        if (fingerprint is { Length: > FingerprintCharactersMax })
        {
            throw new KeyringException("the fingerprint is too long; 'concord keyring list' shows those of the keys");
        }

        if (operation is KeyringOperation.Use or KeyringOperation.Remove)
        {
            // Checked here first, so that a wrong fingerprint is reported before other members are asked.
            _ = operation == KeyringOperation.Use ? _keyring.Keys.Use(fingerprint) : _keyring.Keys.Remove(fingerprint);
            var present = await EverywhereAsync(KeyringOperation.List, null, "", cancellation).ConfigureAwait(false);
            var wrong = present
                .Where(one =>
                    one.Error is not null
                    || (
                        operation == KeyringOperation.Use
                            ? !one.Fingerprints.Contains(fingerprint)
                            : one.Fingerprints.Count == 0 || one.Fingerprints[0] == fingerprint
                    )
                )
                .ToList();
            if (wrong.Count > 0)
            {
                var who = string.Join(
                    ", ",
                    wrong.Select(static one => one.Error is null ? one.Member : $"{one.Member} ({one.Error})")
                );
                throw new KeyringException(
                    operation == KeyringOperation.Use
                        ? $"{who} may not have the key {fingerprint}; add it again when all members answer"
                        : $"{who} may still encrypt with the key {fingerprint}; use another key on all members first"
                );
            }
        }

        var results = await EverywhereAsync(operation, key, fingerprint, cancellation).ConfigureAwait(false);
        if (operation != KeyringOperation.List)
        {
            _log.KeyringChanged(
                operation,
                key?.Fingerprint ?? fingerprint,
                results.Count(static one => one.Error is null),
                results.Count
            );
        }

        return results;
    }

    /// <summary>Stops at once, without leaving the group. To leave it, call <see cref="LeaveAsync"/> first.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 1)
        {
            return;
        }

        await _stopping.CancelAsync().ConfigureAwait(false);
        await _server.DisposeAsync().ConfigureAwait(false);
        await _loop.DisposeAsync().ConfigureAwait(false);
        _port.Dispose();
        await _released.ConfigureAwait(false);
        _stopping.Dispose();
    }

    /// <summary>The members may take an eighth of the memory. The largest ones take about 1 KiB each.</summary>
    internal static int MembersFor(long memoryBytes) => (int)Math.Clamp(memoryBytes / 8 / 1024, 4096, 65_536);

    internal void NobodyAnswered(IEnumerable<GossipAddress> seeds) => _log.JoinFailed(string.Join(' ', seeds));

    internal async Task OnLoopAsync(Action<GossipCore, long> work)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        bool isTaken = _loop.Post(
            (core, now) =>
            {
                try
                {
                    work(core, now);
                    done.SetResult();
                }
                catch (InvalidOperationException e)
                {
                    done.SetException(new GossipBusyException(e.Message));
                }
                catch (ArgumentException e)
                {
                    done.SetException(e);
                }
            }
        );
        if (!isTaken)
        {
            throw new GossipBusyException("the gossip of this member is overloaded or has ended; try again");
        }

        await Task.WhenAny(done.Task, _loop.Ended).ConfigureAwait(false);
        if (!done.Task.IsCompleted)
        {
            throw new GossipBusyException("the gossip of this member has ended");
        }

        await done.Task.ConfigureAwait(false);
    }

    /// <summary>
    /// Ends all waits when the loop ends. An owner that waits for a join would otherwise never dispose the member.
    /// </summary>
    private async Task ReleaseWaitersAsync()
    {
        await Ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var reader in _readers.Values)
        {
            reader.TryComplete();
        }

        _joining?.TrySetResult(new(0, 0));
        _left.TrySetResult(false);
    }

    private async Task<IReadOnlyList<KeyringResult>> EverywhereAsync(
        KeyringOperation operation,
        GossipKey? key,
        string fingerprint,
        CancellationToken cancellation
    )
    {
        await _keyringTurn.Writer.WriteAsync(true, cancellation).ConfigureAwait(false);
        try
        {
            return await AskAllAsync(operation, key, fingerprint, cancellation).ConfigureAwait(false);
        }
        finally
        {
            _keyringTurn.Reader.TryRead(out _);
        }
    }

    private async Task<IReadOnlyList<KeyringResult>> AskAllAsync(
        KeyringOperation operation,
        GossipKey? key,
        string fingerprint,
        CancellationToken cancellation
    )
    {
        var results = new ConcurrentBag<KeyringResult>();

        // Suspected members may still be alive. For dead members, the operator has to make the change in their key
        // file.
        var others = _members
            .Values.Where(member =>
                member.Info.Name != Name && member.Status is MemberStatus.Alive or MemberStatus.Suspect
            )
            .ToList();

        // This member comes last. Until its own change, the others understand its messages.
        await Parallel
            .ForEachAsync(
                others,
                new ParallelOptions { MaxDegreeOfParallelism = KeyringAtOnce, CancellationToken = cancellation },
                async (member, stop) =>
                {
                    try
                    {
                        var answer = KeyringWire.DecodeAnswer(
                            (
                                await _client
                                    .KeyringAsync(
                                        member.Info.Address,
                                        challenge =>
                                            KeyringWire.Encode(
                                                new KeyringRequest(
                                                    operation,
                                                    key?.Text ?? "",
                                                    fingerprint,
                                                    Convert.ToHexStringLower(challenge.Span)
                                                )
                                            ),
                                        stop
                                    )
                                    .ConfigureAwait(false)
                            ).Span
                        );
                        results.Add(new(member.Info.Name, answer.Error, answer.Fingerprints));
                    }
                    catch (Exception e) when (e is IOException or KeyringException)
                    {
                        results.Add(new(member.Info.Name, e.Message, []));
                    }
                }
            )
            .ConfigureAwait(false);
        string? error = null;
        try
        {
            _keyring!.Apply(operation, key, fingerprint);
        }
        catch (KeyringException e)
        {
            error = e.Message;
        }

        return
        [
            .. results
                .Append(new(Name, error, [.. _keyring!.Keys.All.Select(static one => one.Fingerprint)]))
                .OrderBy(static one => one.Member, StringComparer.Ordinal),
        ];
    }

    /// <summary>Called on the loop's thread.</summary>
    private void Ask(StreamRequest request)
    {
        if (Interlocked.Increment(ref _streams) > StreamsMax)
        {
            Interlocked.Decrement(ref _streams);
            Traffic.Drop(GossipDrop.StreamsBusy);
            _loop.Post((core, now) => core.StreamFailed(now, request.Id));
            return;
        }

        _ = Task.Run(() => AskAsync(request));
    }

    private async Task AskAsync(StreamRequest request)
    {
        try
        {
            var answer = await _client.AskAsync(request.To, request.Message, _stopping.Token).ConfigureAwait(false);
            _loop.Post((core, now) => core.StreamAnswered(now, request.Id, answer));
        }
        catch (Exception e)
            when (e is IOException or SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // Creating the socket can also fail because there is no descriptor left.
            Traffic.Drop(GossipDrop.StreamFailed);
            _loop.Post((core, now) => core.StreamFailed(now, request.Id));
        }
        finally
        {
            Interlocked.Decrement(ref _streams);
        }
    }

    /// <summary>Called on the loop's thread.</summary>
    private void Happened(GossipEvent happened, GossipCore core)
    {
        HealthScore = core.HealthScore;
        switch (happened)
        {
            case GossipEvent.MemberJoined e:
                Publish(e.Member, core);
                _log.Joined(e.Member.Name, e.Member.Address);
                break;
            case GossipEvent.MemberUpdated e:
                Publish(e.Member, core);
                break;
            case GossipEvent.MemberSuspected e:
                Publish(e.Member, core);
                _log.Suspected(e.Member.Name, e.From);
                break;
            case GossipEvent.MemberRefuted e:
                Publish(e.Member, core);
                break;
            case GossipEvent.MemberDied e:
                Publish(e.Member, core);
                _log.Died(e.Member.Name, e.From);
                break;
            case GossipEvent.MemberLeft e:
                Publish(e.Member, core);
                _log.Left(e.Member.Name);
                break;
            case GossipEvent.MemberForgotten e:
                _members.TryRemove(e.Member.Name, out _);
                Interlocked.Increment(ref _version);
                break;
            case GossipEvent.NameConflict e:
                _log.Conflict(e.Member.Name, e.Other);
                break;
            case GossipEvent.SelfRefuted:
                Publish(core.Self, core);
                _log.Refuted();
                break;
            case GossipEvent.PacketsBlocked e:
                _log.PacketsBlocked(e.Member.Name);
                break;
            case GossipEvent.JoinFinished e:
                _joining?.TrySetResult(e);
                break;
            case GossipEvent.LeaveFinished e:
                _left.TrySetResult(e.Told);
                break;
            default:
                break;
        }

        foreach (var (_, reader) in _readers)
        {
            reader.TryWrite(happened);
        }
    }

    private void Publish(MemberInfo member, GossipCore core)
    {
        if (core.Find(member.Name) is { } state)
        {
            _members[member.Name] = state;
        }

        Interlocked.Increment(ref _version);
    }
}

/// <summary>A subscription to events. Dispose it to end it.</summary>
public sealed class GossipEvents(ChannelReader<GossipEvent> reader, Action stop) : IDisposable
{
    public ChannelReader<GossipEvent> Reader => reader;

    public void Dispose() => stop();
}
