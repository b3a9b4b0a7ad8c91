using Concord.Transport;

namespace Concord.Agent;

/// <summary>The log messages of the agent, with ids from 2100 to 2199.</summary>
internal sealed partial class AgentLog(ILogger logger) : IConnectionLimitLog
{
    [LoggerMessage(
        2100,
        LogLevel.Information,
        "Serving processes of this host on {Address}: set CONCORD_ENDPOINTS=http://{Address}"
    )]
    public partial void Serving(System.Net.IPEndPoint address);

    [LoggerMessage(2101, LogLevel.Warning, "The servers did not send their gossip addresses ({Problem}); trying again")]
    public partial void NoGroup(string problem);

    [LoggerMessage(
        2102,
        LogLevel.Warning,
        "The servers cannot be reached ({Problem}); serving saved answers meanwhile"
    )]
    public partial void ServersAway(string problem);

    [LoggerMessage(2103, LogLevel.Information, "The servers can be reached again")]
    public partial void ServersBack();

    [LoggerMessage(2104, LogLevel.Warning, "Could not save answers to {File}: {Problem}")]
    public partial void NotRemembered(string file, string problem);

    [LoggerMessage(2105, LogLevel.Information, "Stopping")]
    public partial void Stopping();

    [LoggerMessage(2106, LogLevel.Information, "Checking {Count} instances on this host")]
    public partial void Checking(int count);

    [LoggerMessage(2107, LogLevel.Information, "{Service}/{Id} is {State}: {Reason}")]
    public partial void Checked(string service, string id, string state, string reason);

    [LoggerMessage(2108, LogLevel.Warning, "The servers refused the check result of {Service}/{Id}: {Problem}")]
    public partial void ReportRefused(string service, string id, string problem);

    [LoggerMessage(
        2109,
        LogLevel.Warning,
        "The servers did not send the instances to check, so the servers run the checks: {Problem}"
    )]
    public partial void ChecksRefused(string problem);

    [LoggerMessage(
        2110,
        LogLevel.Warning,
        "{Count} instances on this host are not checked, because the agent's user may not register them"
    )]
    public partial void ChecksHidden(int count);

    [LoggerMessage(
        2111,
        LogLevel.Warning,
        "This host has {Count} instances to check; the agent has room for only {Max}"
    )]
    public partial void TooManyChecks(int count, int max);

    [LoggerMessage(2112, LogLevel.Error, "A health check failed because of a bug in the agent; trying again")]
    public partial void CheckFault(Exception error);

    [LoggerMessage(
        2113,
        LogLevel.Warning,
        "{File} cannot be read ({Problem}); instances that were registered earlier "
            + "are not checked at this host's own addresses until they register again"
    )]
    public partial void NotRecalled(string file, string problem);

    [LoggerMessage(
        2115,
        LogLevel.Information,
        "The servers belong to another cluster now; the agent gossips with {Cluster:x}"
    )]
    public partial void OtherGroup(ulong cluster);

    [LoggerMessage(
        2114,
        LogLevel.Error,
        "{File} may contain answers that the agent's user may no longer read, and could not be emptied: {Problem}"
    )]
    public partial void NotForgotten(string file, string problem);

    [LoggerMessage(
        2116,
        LogLevel.Warning,
        "Closed the connection from {Address}, because its streams took too much memory"
    )]
    public partial void TooManyStreams(System.Net.EndPoint? address);

    [LoggerMessage(2117, LogLevel.Warning, "The agent had no memory for a write to its disk; trying again")]
    public partial void RepeatingWrite();

    [LoggerMessage(
        2118,
        LogLevel.Warning,
        "Ended {Count} calls, because the agent uses {Alive} of its {Most} bytes. Give it more memory"
    )]
    public partial void HeapNearlyFull(int count, long alive, long most);

    [LoggerMessage(
        2119,
        LogLevel.Warning,
        "Closed the connection from {Address}, because {Most} are open. Give the agent more memory and open files"
    )]
    private partial void TooManyConnections(string address, int most);

    [LoggerMessage(
        2120,
        LogLevel.Warning,
        "Ended calls of {Count} processes that do not read their answers, because other calls need the memory"
    )]
    public partial void EndedStalled(int count);

    [LoggerMessage(2121, LogLevel.Information, "Returned unused memory: the process went from {Before} to {After} MiB")]
    public partial void MemoryReturned(long before, long after);

    void IConnectionLimitLog.Refused(string address, int most) => TooManyConnections(address, most);

    void IConnectionLimitLog.Displaced(string address, int most) => TooManyConnections(address, most);

    void IConnectionLimitLog.Crowded(string address, int own, int most) => TooManyConnections(address, most);
}
