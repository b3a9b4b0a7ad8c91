namespace Concord.Gateway.Admission;

/// <summary>
/// What the gateway takes on at once. The numbers assume usual traffic, because the worst case would refuse many quiet
/// WebSockets that fit. The heap guard handles the worst case.
/// </summary>
internal sealed record Capacity(int Connections, int Requests, int Handshakes, int WindowBytes, long StreamBytes)
{
    /// <summary>Enough for several scrapers and probes of every kind.</summary>
    public const int AdminConnections = 64;

    /// <summary>What is read ahead from a socket. The longest headers fit, and the system buffers the rest.</summary>
    public const int UnreadBytes = 64 << 10;

    /// <summary>For the files of the program (about 270), the servers, the cache, and health and metrics.</summary>
    private const int OwnDescriptors = 320 + AdminConnections;

    /// <summary>A connection with TLS. Most of that memory lies outside of the heap.</summary>
    public const int ConnectionBytes = 64 << 10;

    /// <summary>A request with both of its connections and a part of its body.</summary>
    public const int RequestBytes = 128 << 10;

    /// <summary>What the TLS library takes if a client announces the longest message.</summary>
    private const int HandshakeBytes = 256 << 10;

    /// <summary>The most memory for building a router. The finished one takes less.</summary>
    public long RouterBytes { get; init; } = long.MaxValue;

    /// <summary>The longest message of the servers. A service with a longer list keeps its last one.</summary>
    public int MessageBytes { get; init; } = int.MaxValue;

    /// <summary>Each request may need one. The others wait for later requests.</summary>
    public int InstanceConnections => Requests + (Requests / 4);

    /// <summary>Users and instances each get half of the free descriptors.</summary>
    public static Capacity Of(long memoryBytes, long? descriptors)
    {
        var half = ((descriptors ?? long.MaxValue) - OwnDescriptors) / 2;
        return new(
            Count(Math.Min(memoryBytes / ConnectionBytes, half)),
            Count(Math.Min(memoryBytes / RequestBytes, half / 5 * 4)),
            Count(memoryBytes / 4 / HandshakeBytes),
            // A small HTTP/2 window slows a distant user. So from 2 GiB on, it is the default of the web server.
            (int)Math.Clamp(memoryBytes / 2048, 128 << 10, 1 << 20),
            // All requests fit with 10 KB of cookies each.
            memoryBytes / 4
        )
        {
            RouterBytes = memoryBytes / 2,
            MessageBytes = (int)Math.Clamp(memoryBytes / 16, 16 << 20, int.MaxValue),
        };
    }

    /// <summary>With fewer than 64, it is better to risk a shortage than to refuse a handful of users.</summary>
    private static int Count(long fitting) => (int)Math.Clamp(fitting, 64, 10_000_000);
}
