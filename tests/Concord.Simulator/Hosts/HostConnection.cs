using Concord.Replica.Peers;
using Concord.Simulator.Network;
using Concord.Simulator.Runs;

namespace Concord.Simulator.Hosts;

/// <summary>
/// One end of a simulated connection between two processes. It takes the place of a socket. Frames arrive at most once
/// and in order. If one is lost, the connection breaks, and each end notices that later.
/// </summary>
/// <param name="there">The number of the host at the other end.</param>
internal sealed class HostConnection(HostProcess process, Dice dice, int there, PeerConnectionKind lane) : IDisposable
{
    /// <summary>The frames that the process has not read yet, for example because it is paused.</summary>
    private readonly Queue<Arrival> _arrived = new();
    private HostConnection? _other;
    private bool _isBroken;

    public int There => there;

    /// <summary>Reads one frame.</summary>
    public Action<FrameReader> Received { get; set; } = static _ => { };

    /// <summary>Called once with the reason, soon after this end was closed.</summary>
    public Action<Exception> Ended { get; set; } = static _ => { };

    public bool IsClosed { get; private set; }

    private Simulation World => process.World;

    private MessageKinds Kind => lane == PeerConnectionKind.Snapshot ? MessageKinds.Snapshots : MessageKinds.None;

    /// <summary>Creates the other end, in the process that accepts the connection.</summary>
    public HostConnection AcceptedBy(HostProcess other, Dice otherDice) =>
        _other = new(other, otherDice, process.Host.Number, lane) { _other = this };

    public void Send(FrameBuffer frame)
    {
        if (frame.Length > 0 && !IsClosed)
        {
            SendInOrder(Pack(frame));
        }
    }

    /// <summary>
    /// Sends a frame that may be lost, repeated or overtaken. That is more than a real connection does, and Raft must
    /// tolerate it.
    /// </summary>
    public void SendLoosely(FrameBuffer frame, MessageKinds kind)
    {
        var arrival = Pack(frame);
        var result = World.Network.Send(process.Host.Number, there, () => _other!.Arrive(arrival), kind);
        if (result == SendResult.Lost && dice.Chance(20))
        {
            Break();
        }
    }

    /// <summary>Closes this end. The other one notices it after the frames that are in flight.</summary>
    public void Close(Exception reason)
    {
        if (IsClosed)
        {
            return;
        }

        IsClosed = true;
        process.After(0, () => Ended(reason));
        if (_other is { IsClosed: false })
        {
            SendInOrder(default);
        }
    }

    /// <summary>Loses all frames that are in flight.</summary>
    public void Break()
    {
        if (_isBroken)
        {
            return;
        }

        foreach (var end in (HostConnection[])[this, _other!])
        {
            end._isBroken = true;
            World.Events.After(dice.Around(dice.Pick<long>([500, 5_000, 5_000, 500_000])), () => end.Arrive(default));
        }
    }

    public void Dispose() => Close(new IOException("it was closed on this side"));

    private Arrival Pack(FrameBuffer frame)
    {
        byte[] bytes = frame.Written.ToArray();
        World.Trace.Mix(bytes.AsSpan(0, FrameBuffer.HeaderBytes));
        bool isDamaged = World.Network.Damages();
        if (isDamaged)
        {
            bytes[dice.Below(bytes.Length)] ^= (byte)(1 << dice.Below(8));
            World.Figures.FramesDamaged++;
        }

        return new(bytes, isDamaged);
    }

    private void SendInOrder(Arrival arrival)
    {
        if (
            !_isBroken
            && World.Network.SendInOrder(process.Host.Number, there, Deliver, Break, Kind) == SendResult.Lost
        )
        {
            Break();
        }

        void Deliver()
        {
            if (!_isBroken)
            {
                _other!.Arrive(arrival);
            }
        }
    }

    private void Arrive(Arrival arrival)
    {
        _arrived.Enqueue(arrival);
        process.Run(Read);
    }

    private void Read()
    {
        while (!IsClosed && _arrived.TryDequeue(out var arrival))
        {
            if (arrival.Frame is null)
            {
                Close(new IOException("the connection has ended"));
                return;
            }

            try
            {
                Received(World.Wire.Reading(arrival.Frame));
            }
            // Any other error on a connection for messages is a bug: a member has not understood an intact frame.
            catch (IOException error)
                when (arrival.IsDamaged || error is PeerRefusedException || lane == PeerConnectionKind.Snapshot)
            {
                World.Wire.Reset();
                Close(error);
            }

            if (arrival.IsDamaged && !IsClosed)
            {
                throw new SimulationFailedException($"{process.Host.Identity.Name} accepts a damaged frame");
            }
        }
    }

    /// <param name="Frame">Null for the end of the connection.</param>
    private readonly record struct Arrival(byte[]? Frame, bool IsDamaged);
}
