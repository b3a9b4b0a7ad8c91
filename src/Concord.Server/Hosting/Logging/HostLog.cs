namespace Concord.Server.Hosting.Logging;

/// <summary>The log messages of the program itself, with ids from 1100 to 1109.</summary>
internal sealed partial class HostLog(ILogger logger)
{
    [LoggerMessage(1100, LogLevel.Information, "Serving clients on {Urls}")]
    public partial void Serving(string urls);

    [LoggerMessage(1101, LogLevel.Information, "Stopping")]
    public partial void Stopping();

    [LoggerMessage(1102, LogLevel.Warning, "{Setting}")]
    public partial void WithoutEffect(string setting);

    [LoggerMessage(1103, LogLevel.Warning, "Not protected: {Problem}")]
    public partial void Exposed(string problem);

    [LoggerMessage(
        1109,
        LogLevel.Error,
        "Access control was switched off through another member, so {Urls} accepts no connections. "
            + "Run 'concord auth enable' there, or start this member with --allow-anonymous"
    )]
    public partial void ClosedToOthers(string urls);

    [LoggerMessage(1105, LogLevel.Error, "A background task failed")]
    public partial void Unobserved(Exception error);

    [LoggerMessage(
        1106,
        LogLevel.Information,
        "Concord {Version} (API of etcd {EtcdApi}) on {Runtime}, {System}, with {Processors} processors, "
            + "{MemoryBytes} bytes of memory and {Descriptors} file descriptors"
    )]
    public partial void Starting(
        string version,
        string etcdApi,
        string runtime,
        string system,
        int processors,
        long memoryBytes,
        string descriptors
    );

    [LoggerMessage(1104, LogLevel.Information, "Settings: {Settings}")]
    public partial void Settings(string settings);

    [LoggerMessage(1107, LogLevel.Information, "Returned unused memory: the process went from {Before} to {After} MiB")]
    public partial void MemoryReturned(long before, long after);

    [LoggerMessage(1108, LogLevel.Information, "Leaving {Connections} connections open until the process ends")]
    public partial void LeavingConnections(int connections);
}
