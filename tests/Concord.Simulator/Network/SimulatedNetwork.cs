using Concord.Simulator.Runs;

namespace Concord.Simulator.Network;

/// <summary>The result of a send, as far as the sender can know it.</summary>
internal enum SendResult
{
    Sent,

    /// <summary>The message is lost. The real sender would not know it.</summary>
    Lost,
}

/// <summary>
/// The network between members and clients. Each direction between two endpoints is a link. A message is an action that
/// runs at the receiver, and the sender has already encoded its content. A link keeps the order of its messages, like a
/// connection, except for those that may overtake others.
/// </summary>
internal sealed class SimulatedNetwork(EventQueue events, Dice dice, NetworkSettings settings)
{
    /// <summary>
    /// The mean delay of delayed kinds, in microseconds. It is longer than the time between two heartbeats.
    /// </summary>
    private const long LateMean = 150_000;

    private readonly Dictionary<(int From, int To), Link> _links = [];

    /// <summary>True after the faults: messages are not lost, repeated or reordered, and delays are short.</summary>
    public bool IsHealed { get; private set; }

    public long Delivered { get; private set; }

    /// <summary>Messages of these kinds are lost on all links until <see cref="Heal"/>.</summary>
    public MessageKinds Lost { get; set; }

    public bool Loses(int from, int to, MessageKinds kind) => ((Lost | Link(from, to).Lost) & kind) != 0;

    /// <summary>Decides whether a bit of the next frame flips.</summary>
    public bool Damages() => !IsHealed && settings.DamagesOneIn > 0 && dice.Below(settings.DamagesOneIn) == 0;

    public Link Link(int from, int to)
    {
        if (!_links.TryGetValue((from, to), out var link))
        {
            _links.Add((from, to), link = new Link());
        }

        return link;
    }

    public void Heal()
    {
        IsHealed = true;
        Lost = MessageKinds.None;
        RepairLinks();
    }

    /// <summary>Ends partitions and slow links. The general quality of the network stays the same.</summary>
    public void RepairLinks()
    {
        foreach (var link in _links.Values)
        {
            link.IsCut = false;
            link.Lost = link.Late = MessageKinds.None;
            link.ExtraDelay = 0;
            link.ExtraLossPerMille = 0;
        }
    }

    /// <summary>Sends a message that may be lost, repeated or overtaken. Raft must tolerate this.</summary>
    public SendResult Send(int from, int to, Action deliver, MessageKinds kind = MessageKinds.None)
    {
        var link = Link(from, to);
        bool lost = link.IsCut || (!IsHealed && dice.Chance(settings.LossPerMille + link.ExtraLossPerMille));
        if (lost)
        {
            return SendResult.Lost;
        }

        long late = (link.Late & kind) != 0 ? dice.Around(LateMean) : 0;
        Plan(link, deliver, late);
        if (!IsHealed && dice.Chance(settings.DuplicatePerMille))
        {
            Plan(link, deliver, late);
        }

        return SendResult.Sent;
    }

    /// <summary>
    /// Sends a message on a connection. It arrives in order, or the connection breaks and the result is
    /// <see cref="SendResult.Lost"/>.
    /// </summary>
    public SendResult SendInOrder(
        int from,
        int to,
        Action deliver,
        Action broken,
        MessageKinds kind = MessageKinds.None
    )
    {
        var link = Link(from, to);
        if (link.IsCut || (!IsHealed && dice.Chance((settings.LossPerMille + link.ExtraLossPerMille) / 4)))
        {
            return SendResult.Lost;
        }

        long arrival =
            kind == MessageKinds.Snapshots
                ? link.LastPieceArrival = Arrival(link, link.LastPieceArrival)
                : link.LastArrival = Arrival(link, link.LastArrival);
        events.At(arrival, () =>
        {
            if (link.IsCut)
            {
                broken();
                return;
            }

            Delivered++;
            deliver();
        });
        return SendResult.Sent;
    }

    private void Plan(Link link, Action deliver, long late)
    {
        long arrival;
        if (!IsHealed && dice.Chance(settings.ReorderPerMille))
        {
            arrival = events.Now + dice.Around(10 * Mean(link));
        }
        else
        {
            arrival = link.LastArrival = Arrival(link, link.LastArrival);
        }

        events.At(arrival + late, () =>
        {
            if (!link.IsCut)
            {
                Delivered++;
                deliver();
            }
        });
    }

    /// <param name="last">The arrival time of the previous message, which this one must not overtake.</param>
    private long Arrival(Link link, long last) => Math.Max(events.Now + dice.Around(Mean(link)), last);

    private long Mean(Link link) =>
        IsHealed ? Math.Min(settings.DelayMean, 1000) : settings.DelayMean + link.ExtraDelay;
}
