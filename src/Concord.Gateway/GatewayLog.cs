namespace Concord.Gateway;

/// <summary>Everything the gateway logs itself. Event ids 7300 to 7399.</summary>
internal static partial class GatewayLog
{
    [LoggerMessage(7300, LogLevel.Information, "{Count} routes are in use")]
    public static partial void RoutesApplied(ILogger log, int count);

    [LoggerMessage(7301, LogLevel.Error, "The new routes cannot be used; the previous ones stay in use")]
    public static partial void RoutesNotApplied(ILogger log, Exception error);

    [LoggerMessage(
        7302,
        LogLevel.Error,
        "The published routes cannot be used, and no earlier ones are known. "
            + "Correct them and publish again; no restart is needed. {Reason}"
    )]
    public static partial void RoutesRefused(ILogger log, string reason);

    [LoggerMessage(
        7305,
        LogLevel.Debug,
        "{Route}: attempt {Attempt} at {Instance} failed ({Reason}); trying another instance"
    )]
    public static partial void Retried(ILogger log, string route, int attempt, string instance, string reason);

    [LoggerMessage(
        7306,
        LogLevel.Warning,
        "{Route}: no instance of {Service} can be called ({Before} more failures since the last warning)"
    )]
    public static partial void NoInstance(ILogger log, string route, string service, int before);

    [LoggerMessage(7307, LogLevel.Information, "Traffic at {Traffic}, health and metrics at {Admin}")]
    public static partial void Serving(ILogger log, string traffic, string admin);

    [LoggerMessage(
        7308,
        LogLevel.Warning,
        "{Route}: a request failed at {Instance} after {Attempts} attempts: "
            + "{Reason} ({Before} more failures since the last warning)"
    )]
    public static partial void Failed(
        ILogger log,
        string route,
        string instance,
        int attempts,
        string reason,
        int before
    );

    [LoggerMessage(
        7309,
        LogLevel.Information,
        "{File} was renewed: the new certificate is valid until {End:yyyy-MM-dd}"
    )]
    public static partial void CertificateRenewed(ILogger log, string file, DateTime end);

    [LoggerMessage(
        7310,
        LogLevel.Warning,
        "{File} has changed and cannot be used, so the previous certificate stays: {Reason}"
    )]
    public static partial void CertificateNotRenewed(ILogger log, string file, string reason);

    [LoggerMessage(7311, LogLevel.Information, "The limits are {Connections} connections and {Requests} open requests")]
    public static partial void Capacity(ILogger log, int connections, int requests);

    [LoggerMessage(
        7312,
        LogLevel.Warning,
        "The limit of {Most} {What} is reached, so {Address} lost one or had to wait. Check what this client does, "
            + "or give the gateway more memory and open files ({Before} more since the last warning)"
    )]
    public static partial void LimitReached(ILogger log, int most, string what, string address, int before);

    [LoggerMessage(
        7313,
        LogLevel.Warning,
        "Closed {Connections} connections from {Address}, which is among the busiest clients: {Used} of {Most} bytes "
            + "of memory are in use. Give the gateway more memory ({Before} more clients since the last warning)"
    )]
    public static partial void HeapNearlyFull(
        ILogger log,
        int connections,
        string address,
        long used,
        long most,
        int before
    );

    [LoggerMessage(
        7314,
        LogLevel.Warning,
        "Closed the connection from {Address}, because HTTP/2 streams take too much memory. Check what this client "
            + "does, or give the gateway more memory ({Before} more since the last warning)"
    )]
    public static partial void TooManyStreams(ILogger log, System.Net.EndPoint? address, int before);

    [LoggerMessage(7315, LogLevel.Information, "Returned unused memory: the process went from {Before} to {After} MiB")]
    public static partial void MemoryReturned(ILogger log, long before, long after);
}
