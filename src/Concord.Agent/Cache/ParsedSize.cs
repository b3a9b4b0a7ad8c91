using Concord.Protocol;
using Google.Protobuf;

namespace Concord.Agent.Cache;

/// <summary>Estimates the memory of a parsed message.</summary>
internal static class ParsedSize
{
    private const int PartBytes = 100;

    /// <summary>
    /// An empty message with a map takes this much, and so does an unknown field. The agent keeps unknown fields,
    /// because the servers may be newer.
    /// </summary>
    private const int FieldBytes = 256;

    /// <summary>A part of a request. A process may have put any fields into it.</summary>
    public static long OfRequest(IMessage part) =>
        Of(part, 0) + (FieldBytes * FieldCount.Of(new(part.ToByteArray()), part.Descriptor));

    /// <param name="parts">The entries of its lists and maps, which are objects of their own.</param>
    public static long Of(IMessage message, long parts) =>
        ((long)sizeof(char) * message.CalculateSize()) + (PartBytes * parts);
}
