namespace Concord.Gossip;

/// <summary>A rumour that is being spread.</summary>
/// <param name="subject">The member that the rumour is about. A newer rumour about the same member replaces this one.
/// Null: nothing replaces it.</param>
internal sealed class Broadcast(GossipMessage message, string? subject, int bytes, long number)
{
    public GossipMessage Message => message;

    public string? Subject => subject;

    public int Bytes => bytes;

    public long Number => number;

    public int Transmits { get; set; }

    /// <summary>
    /// Sorts by three rules: rumours that were sent least often, then the largest, which are the hardest to fit into a
    /// packet, then the newest.
    /// </summary>
    public int CompareTo(int otherTransmits, int otherBytes, long otherNumber)
    {
        int order = Transmits.CompareTo(otherTransmits);
        order = order != 0 ? order : otherBytes.CompareTo(bytes);
        return order != 0 ? order : otherNumber.CompareTo(number);
    }
}
