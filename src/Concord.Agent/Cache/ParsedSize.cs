using Google.Protobuf;

namespace Concord.Agent.Cache;

/// <summary>Estimates the memory of a parsed message.</summary>
internal static class ParsedSize
{
    private const int PartBytes = 100;

    /// <param name="parts">The entries of its lists and maps, which are objects of their own.</param>
    public static long Of(IMessage message, long parts) =>
        ((long)sizeof(char) * message.CalculateSize()) + (PartBytes * parts);
}
