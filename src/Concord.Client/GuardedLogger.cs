using System.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Concord.Client;

/// <summary>
/// Keeps the errors of an application's logger away from the client. Background loops log while they handle a failure.
/// An exception there, for example from a full disk, would end a lease or a watch without a sign.
/// </summary>
internal sealed class GuardedLogger(ILogger inner) : ILogger
{
    public static ILogger Create(ILoggerFactory factory, string category) =>
        new GuardedLogger(factory.CreateLogger(category));

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => inner.BeginScope(state);

    public bool IsEnabled(LogLevel logLevel)
    {
        try
        {
            return inner.IsEnabled(logLevel);
        }
        catch (Exception error)
        {
            Report(error);
            return false;
        }
    }

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        try
        {
            inner.Log(logLevel, eventId, state, exception, formatter);
        }
        catch (Exception error)
        {
            Report(error);
        }
    }

    private static void Report(Exception error)
    {
        try
        {
            Trace.TraceError("The logger of the Concord client has failed: {0}", error);
        }
        catch (IOException)
        {
            // A trace listener writes to the same disk. No place is left for a report.
        }
    }
}
