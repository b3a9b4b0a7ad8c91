using Concord.Client.Balancing;
using Concord.Client.Configs;
using Microsoft.Extensions.Logging;

namespace Concord.Client;

/// <summary>The log messages of the client. Event ids 7000 to 7089.</summary>
/// <remarks>
/// They are in one class, because .NET's generator writes several classes in a random order. Two builds of the package
/// would then differ.
/// </remarks>
internal static partial class ClientLog
{
    [LoggerMessage(7000, LogLevel.Debug, "{Endpoint} failed, trying the next endpoint: {Reason}")]
    public static partial void EndpointFailed(ILogger log, string endpoint, string reason);

    [LoggerMessage(
        EventId = 7010,
        Message = "The configuration stream to {Endpoint} is lost ({Reason}); next attempt in {Wait}"
    )]
    public static partial void StreamLost(ILogger log, LogLevel level, string endpoint, string reason, TimeSpan wait);

    [LoggerMessage(
        7019,
        LogLevel.Information,
        "The configuration stream is open at {Endpoint} after {Failures} failures"
    )]
    public static partial void StreamBack(ILogger log, string endpoint, int failures);

    [LoggerMessage(
        7011,
        LogLevel.Error,
        "The configuration stream ended because of a bug in the client; opening it again"
    )]
    public static partial void StreamFault(ILogger log, Exception error);

    [LoggerMessage(
        7012,
        LogLevel.Information,
        "{View} follows release {Release} (revision {Revision}, {Count} settings)"
    )]
    public static partial void SnapshotApplied(
        ILogger log,
        ConfigurationView view,
        long release,
        long revision,
        int count
    );

    [LoggerMessage(7013, LogLevel.Warning, "{View} in release {Release}: {Problem}")]
    public static partial void SnapshotProblem(ILogger log, ConfigurationView view, long release, string problem);

    [LoggerMessage(7014, LogLevel.Error, "{View} rejects release {Release} and keeps the previous values: {Reason}")]
    public static partial void SnapshotRejected(ILogger log, ConfigurationView view, long release, string reason);

    [LoggerMessage(7015, LogLevel.Error, "Validating release {Release} of {View} failed, which counts as a rejection")]
    public static partial void JudgeFailed(ILogger log, Exception error, ConfigurationView view, long release);

    [LoggerMessage(EventId = 7016, Message = "The server refuses to serve {View}; trying again later: {Reason}")]
    public static partial void SubscriptionRefused(ILogger log, LogLevel level, ConfigurationView view, string reason);

    [LoggerMessage(
        7017,
        LogLevel.Warning,
        "A change of {View} starts from version {From} but this client holds {Held}; asking for the whole view"
    )]
    public static partial void DeltaDoesNotFit(ILogger log, ConfigurationView view, string from, string held);

    [LoggerMessage(7018, LogLevel.Error, "A handler of changes of {View} failed; the others were called")]
    public static partial void HandlerFailed(ILogger log, Exception error, ConfigurationView view);

    [LoggerMessage(7020, LogLevel.Warning, "The last known good file {Path} is ignored: {Reason}")]
    public static partial void CacheIgnored(ILogger log, string path, string reason);

    [LoggerMessage(7021, LogLevel.Warning, "The last known good file {Path} could not be written: {Reason}")]
    public static partial void CacheNotWritten(ILogger log, string path, string reason);

    [LoggerMessage(7022, LogLevel.Error, "A last known good file could not be saved")]
    public static partial void CacheSaveFailed(ILogger log, Exception error);

    [LoggerMessage(
        EventId = 7030,
        Message = "The {Stream} stream to {Endpoint} is lost ({Reason}); next attempt in {Wait}"
    )]
    public static partial void KeptStreamLost(
        ILogger log,
        LogLevel level,
        string stream,
        string endpoint,
        string reason,
        TimeSpan wait
    );

    [LoggerMessage(7031, LogLevel.Error, "The {Stream} stream ended because of a bug in the client; opening it again")]
    public static partial void KeptStreamFault(ILogger log, Exception error, string stream);

    [LoggerMessage(7032, LogLevel.Warning, "The lease {Lease:x} counts as lost: {Reason}")]
    public static partial void LeaseLost(ILogger log, long lease, string reason);

    [LoggerMessage(
        7033,
        LogLevel.Warning,
        "The lease {Lease:x} could not be revoked and ends by itself within {Ttl}: {Reason}"
    )]
    public static partial void LeaseNotRevoked(ILogger log, long lease, TimeSpan ttl, string reason);

    [LoggerMessage(7034, LogLevel.Error, "A handler for the loss of the lease {Lease:x} failed")]
    public static partial void LeaseHandlerFailed(ILogger log, Exception error, long lease);

    [LoggerMessage(
        7040,
        LogLevel.Information,
        "No server can be reached; still waiting for the lock or election: {Reason}"
    )]
    public static partial void CoordinationWaits(ILogger log, string reason);

    [LoggerMessage(7041, LogLevel.Error, "A handler for the loss of {Name} failed")]
    public static partial void GrantHandlerFailed(ILogger log, Exception error, string name);

    [LoggerMessage(
        7042,
        LogLevel.Warning,
        "The key of {Name} cannot be watched, so nobody would notice if it were deleted; "
            + "its lease is still watched: {Reason}"
    )]
    public static partial void GrantNotWatched(ILogger log, string name, string reason);

    // Registrations: event ids 7050 to 7059.

    [LoggerMessage(
        EventId = 7050,
        Message = "{Service}/{Id} lost its connection to {Endpoint} ({Reason}); trying again in {Wait}"
    )]
    public static partial void RegistrationLost(
        ILogger log,
        LogLevel level,
        string service,
        string id,
        string endpoint,
        string reason,
        TimeSpan wait
    );

    [LoggerMessage(
        7051,
        LogLevel.Warning,
        "{Service}/{Id} could not be deregistered ({Reason}); it ends with its time to live"
    )]
    public static partial void NotDeregistered(ILogger log, string service, string id, string reason);

    // Load balancing: event ids 7060 to 7079.

    [LoggerMessage(7060, LogLevel.Warning, "{Endpoint} gets no calls for {Time}: {Reason}")]
    public static partial void Ejected(ILogger log, PoolEndpoint endpoint, TimeSpan time, string reason);

    [LoggerMessage(7061, LogLevel.Information, "{Endpoint} gets calls again")]
    public static partial void Returned(ILogger log, PoolEndpoint endpoint);

    [LoggerMessage(
        7062,
        LogLevel.Warning,
        "Only {Healthy} of {All} instances of {Service} are healthy: calls go to all of them"
    )]
    public static partial void PanicBegins(ILogger log, string service, int healthy, int all);

    [LoggerMessage(
        7063,
        LogLevel.Information,
        "{Healthy} of {All} instances of {Service} are healthy again: calls go to these only"
    )]
    public static partial void PanicEnds(ILogger log, string service, int healthy, int all);

    [LoggerMessage(
        7064,
        LogLevel.Warning,
        "The registry no longer lists any instance of {Service}; the last ones are kept for {Time}"
    )]
    public static partial void EmptyHeld(ILogger log, string service, TimeSpan time);

    [LoggerMessage(7065, LogLevel.Error, "The routing policy of {Service} failed; calls go to all instances")]
    public static partial void RoutingFailed(ILogger log, Exception error, string service);

    [LoggerMessage(
        7066,
        LogLevel.Error,
        "A handler for changes of the endpoints of {Service} failed; the others were called"
    )]
    public static partial void ListenerFailed(ILogger log, Exception error, string service);

    [LoggerMessage(
        7067,
        LogLevel.Warning,
        "{Endpoint} fails ({Reason}) but still gets calls: {Ejected} of {All} instances are ejected already"
    )]
    public static partial void NotEjected(ILogger log, PoolEndpoint endpoint, string reason, int ejected, int all);

    // Following services: event ids 7080 to 7089.

    [LoggerMessage(
        7080,
        LogLevel.Information,
        "{Service}: {Count} instances read from the last known good file {Path}"
    )]
    public static partial void Loaded(ILogger log, string service, int count, string path);

    [LoggerMessage(
        EventId = 7081,
        Message = "Following {Service} is interrupted ({Reason}); its last known instances are used"
    )]
    public static partial void Interrupted(ILogger log, LogLevel level, string service, string reason);

    [LoggerMessage(EventId = 7082, Message = "The servers refuse to show {Service} ({Reason}); they are asked again")]
    public static partial void Refused(ILogger log, LogLevel level, string service, string reason);

    [LoggerMessage(7083, LogLevel.Error, "Following {Service} stopped because of a bug in the client; starting again")]
    public static partial void Fault(ILogger log, Exception error, string service);

    [LoggerMessage(
        EventId = 7084,
        Message = "The instances of {Service} are too large for this process, so its last known instances are used. "
            + "Remove instances or metadata, or give the process more memory"
    )]
    public static partial void TooLarge(ILogger log, LogLevel level, string service);
}
