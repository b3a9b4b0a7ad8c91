using Concord.Replica.Peers;
using Concord.Simulator.Network;
using Concord.Simulator.Runs;

namespace Concord.Simulator.Hosts;

/// <summary>The real sender, with events in place of its thread (see <see cref="SocketSender"/>).</summary>
internal sealed class HostSender : PeerSender
{
    private readonly HostProcess _process;
    private readonly HostTransport _transport;
    private readonly Dice _dice;
    private HostConnection? _connection;

    /// <summary>
    /// Why the connection has ended. A sender notices that only when it writes or suspects a failure.
    /// </summary>
    private Exception? _unnoticed;
    private long _suspectUntil;

    /// <summary>The last write has not returned yet, so the queue grows.</summary>
    private bool _isBlocked;

    public HostSender(HostProcess process, HostTransport transport, Dice dice, PeerRoute route)
        : base(route)
    {
        _process = process;
        _transport = transport;
        _dice = dice;
        process.After(0, Connect);
    }

    private Simulation World => _process.World;

    public override void Flush()
    {
        lock (Gate)
        {
            if (_isBlocked || !TryTake())
            {
                return;
            }
        }

        if (_unnoticed is not null)
        {
            Notice();
            return;
        }

        Taken.ForEach(Write);
        Taken.Clear();
        if (!World.Network.IsHealed && _dice.Chance(World.RunSettings.BlockedWritesPerMille))
        {
            _isBlocked = true;
            _process.After(_dice.Around(30_000), () =>
            {
                _isBlocked = false;
                Flush();
            });
        }
    }

    public override void Suspect()
    {
        _suspectUntil = World.Events.Now + (long)SuspicionTime.TotalMicroseconds;
        Notice();
    }

    public override void Dispose()
    {
        IsEnding = true;
        Flush();
        _connection?.Dispose();
    }

    public override void DisposeSoon() => _process.After(_process.Host.TurnDelay(), Dispose);

    /// <summary>
    /// Messages of a lost kind are refused as if the queue were full, because a call must not vanish from a connection
    /// that stays open. The limit of the queue is far too small, so it applies only until the faults end.
    /// </summary>
    protected override bool HasRoom(PeerMessage message, int bytes)
    {
        if (!World.Network.IsHealed && !base.HasRoom(message, bytes))
        {
            World.Figures.QueuesFull++;
            return false;
        }

        return !World.Network.Loses(_process.Host.Number, (int)Route.Member.Value, MessageKind.Of(message));
    }

    private void Connect() => Try(BeginRound(), 0);

    private void Try(IReadOnlyList<string> urls, int next)
    {
        if (IsEnding)
        {
            return;
        }

        if (next == urls.Count)
        {
            _process.After(NextPause(_dice.Below(1000) / 1000.0), Connect);
            return;
        }

        _connection = _transport.Open(urls[next], Hello, version =>
        {
            _suspectUntil = 0;
            _connection!.Ended = Ended;
            Connected(urls[next], version);
        });
        _connection.Ended = error =>
        {
            Failed(urls[next], error);
            Try(urls, next + 1);
        };
    }

    private void Ended(Exception reason)
    {
        _unnoticed = reason;
        if (World.Events.Now < _suspectUntil)
        {
            Notice();
        }
    }

    private void Notice()
    {
        if (_unnoticed is { } reason)
        {
            _unnoticed = null;
            Lost(reason);
            Connect();
        }
    }

    private void Write(PeerMessage message)
    {
        var frame = World.Wire.Empty();
        PeerCodec.Encode(message, frame);
        if (frame.Length == 0)
        {
            return;
        }

        World.Trace.Line($"{_process.Host.Id} → {Route.Member}: {message}");
        World.Figures.Messages++;
        if (message is PeerMessage.Raft)
        {
            _connection!.SendLoosely(frame, MessageKind.Of(message));
            return;
        }

        _connection!.Send(frame);
        if (message is PeerMessage.Propose { Numbers.Count: var commands })
        {
            World.Figures.Forwarded += commands;
            World.Figures.ForwardedTogether += commands > 1 ? 1 : 0;
            if (!World.Rules.ForwardsOnce)
            {
                _connection.Send(frame);
            }
        }
    }
}
