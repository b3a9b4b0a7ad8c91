namespace Concord.Api.Redis;

/// <summary>The log messages about Redis clients, with ids from 1320 to 1329.</summary>
internal sealed partial class RedisLog(ILogger logger)
{
    [LoggerMessage(1320, LogLevel.Error, "Following the releases for Redis clients failed; trying again")]
    public partial void FollowFailed(Exception error);

    [LoggerMessage(
        1321,
        LogLevel.Information,
        "Closed the connection of the Redis client {Address}: it did not read its answers within a minute"
    )]
    public partial void TookNothing(string address);

    [LoggerMessage(1322, LogLevel.Error, "Serving the Redis client {Address} failed; its connection was closed")]
    public partial void ServingFailed(Exception error, string address);

    [LoggerMessage(
        1323,
        LogLevel.Warning,
        "Closed the connection of the Redis client {Address}: open calls and connections use {Taken} of {Most} bytes. "
            + "Check which client opens so many"
    )]
    public partial void NoMemory(string address, long taken, long most);

    [LoggerMessage(
        1324,
        LogLevel.Warning,
        "Closed a connection that sent HTTP to the port for Redis clients. "
            + "A web page may have tried to read settings, or a client has the wrong port"
    )]
    public partial void SpokeHttp();
}
