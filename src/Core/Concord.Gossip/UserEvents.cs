namespace Concord.Gossip;

/// <summary>
/// Events are ordered by Lamport time (Lamport 1978) and delivered once. The latest times are remembered. An older
/// event is refused, because it could be a repetition.
/// </summary>
internal sealed class UserEvents(CoreState state)
{
    /// <summary>Lamport times that are remembered.</summary>
    public const int Window = 512;

    /// <summary>
    /// The most events with the same Lamport time. Each of them comes from a different member that sends at the same
    /// moment.
    /// </summary>
    private const int PerTimeMax = 64;

    /// <summary>How far one message may move the clock. A forged time must not move the clock to its limit.</summary>
    private const ulong StepMax = uint.MaxValue;

    private List<GossipMessage.UserEvent>?[] _seen = [];

    /// <summary>The Lamport time of the next event that this member sends.</summary>
    public ulong Clock { get; private set; }

    public void Send(string name, ReadOnlyMemory<byte> payload) => Take(new(Clock, state.Name, name, payload));

    public void Received(GossipMessage.UserEvent happened)
    {
        bool tooOld = happened.Time + Window < Clock;
        bool tooNew = happened.Time > Clock && happened.Time - Clock > StepMax;
        if (tooOld || tooNew)
        {
            state.Counters.UserEventsRefused++;
            return;
        }

        Take(happened);
    }

    public void Witness(ulong clock)
    {
        if (clock > Clock && clock - Clock <= StepMax && clock <= GossipMessage.UserEvent.TimeMax)
        {
            Clock = clock;
        }
    }

    private void Take(GossipMessage.UserEvent happened)
    {
        if (_seen.Length == 0)
        {
            _seen = new List<GossipMessage.UserEvent>?[Window];
        }

        int at = (int)(happened.Time % Window);
        var sameTime = _seen[at];
        if (sameTime is null || sameTime[0].Time != happened.Time)
        {
            _seen[at] = [happened];
        }
        else if (sameTime.Exists(happened.Repeats))
        {
            return;
        }
        else if (sameTime.Count == PerTimeMax)
        {
            state.Counters.UserEventsRefused++;
            return;
        }
        else
        {
            sameTime.Add(happened);
        }

        Witness(happened.Time + 1);
        state.UserRumours.Add(happened, null);
        state.Tell(new GossipEvent.UserEventReceived(happened));
    }
}
