namespace Concord.ZooKeeper;

/// <summary>The server has answered, and refuses.</summary>
public sealed class ZooKeeperException(ZooKeeperError error, string path)
    : Exception($"{error} ({(int)error}) at {path}")
{
    public ZooKeeperError Error { get; } = error;

    public string Path { get; } = path;
}

/// <summary>The received data is not a valid ZooKeeper answer.</summary>
public sealed class ZooKeeperProtocolException(string message) : Exception(message);

/// <summary>The answers are beyond <see cref="ZooKeeperClient.LimitAnswers"/>.</summary>
public sealed class ZooKeeperLimitException() : Exception("The answers are too large.");

/// <summary>The server has closed the connection after a request that exceeds its usual size limit.</summary>
public sealed class ZooKeeperSizeException(int size, Exception inner)
    : Exception($"A request of {size} bytes was not accepted.", inner)
{
    /// <summary>The size limit for requests and nodes, unless <c>jute.maxbuffer</c> of the server is higher.</summary>
    public const int BytesUsual = 0xfffff;

    public int Size { get; } = size;
}
