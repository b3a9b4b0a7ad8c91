using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;

namespace Concord.Transport;

/// <summary>
/// Keeps repeated messages from filling the log. The first few messages of a kind are written, the others are counted,
/// and one line reports how many there were.
/// </summary>
/// <remarks>
/// Messages are of one kind if they have the same category and the same id. Debug messages and critical messages are
/// always written. So are audit entries, which are JSON in plain ASCII. <see cref="AbortedCalls"/> never are.
/// </remarks>
[ProviderAlias("Console")]
internal sealed class RateLimitedLoggerProvider : ILoggerProvider, ISupportExternalScope
{
    /// <summary>This is enough to see how the messages of a kind differ.</summary>
    public const int WrittenMax = 5;

    /// <summary>
    /// After this time, the number is written, and messages of a kind that was quiet are written again.
    /// </summary>
    public static readonly TimeSpan Window = TimeSpan.FromSeconds(10);

    private readonly ILoggerProvider _inner;
    private readonly ConcurrentDictionary<(string Category, int Id, LogLevel Level), Kind> _kinds = new();
    private readonly ITimer _timer;

    public RateLimitedLoggerProvider(ILoggerProvider inner, TimeProvider time)
    {
        _inner = inner;
        _timer = time.CreateTimer(
            static provider => ((RateLimitedLoggerProvider)provider!).EndWindow(),
            this,
            Window,
            Window
        );
    }

    public ILogger CreateLogger(string categoryName) =>
        categoryName == "Concord.Audit"
            ? _inner.CreateLogger(categoryName)
            : new Logger(this, categoryName, _inner.CreateLogger(categoryName));

    public void SetScopeProvider(IExternalScopeProvider scopeProvider) =>
        (_inner as ISupportExternalScope)?.SetScopeProvider(scopeProvider);

    public void Dispose()
    {
        _timer.Dispose();
        EndWindow();
        _inner.Dispose();
    }

    private void EndWindow()
    {
        foreach (var kind in _kinds.Values)
        {
            kind.EndWindow();
        }
    }

    private sealed class Logger(RateLimitedLoggerProvider provider, string category, ILogger inner) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (AbortedCalls.IsReport(category, exception))
            {
                return;
            }

            if (
                logLevel is LogLevel.Trace or LogLevel.Debug or LogLevel.Critical
                || provider
                    ._kinds.GetOrAdd(
                        (category, eventId.Id, logLevel),
                        static (key, logger) => new(logger, key.Level, key.Id),
                        inner
                    )
                    .Take()
            )
            {
                inner.Log(
                    logLevel,
                    eventId,
                    state,
                    exception is null ? null : new PlainException(exception),
                    (what, _) => PlainText.Of(formatter(what, exception))
                );
            }
        }
    }

    /// <summary>The console writes the text of an exception itself, and that text may quote a user too.</summary>
    private sealed class PlainException(Exception error) : Exception
    {
        public override string ToString() =>
            string.Join(Environment.NewLine, error.ToString().Split(Environment.NewLine).Select(PlainText.Of));
    }

    /// <summary>There is one entry for each type of message in the program.</summary>
    private sealed class Kind(ILogger logger, LogLevel level, int id)
    {
        private readonly Lock _lock = new();
        private int _written;
        private long _counted;

        /// <summary>True if the message must be written, false if it was only counted.</summary>
        public bool Take()
        {
            lock (_lock)
            {
                if (_written < WrittenMax)
                {
                    _written++;
                    return true;
                }

                _counted++;
                return false;
            }
        }

        public void EndWindow()
        {
            long counted;
            lock (_lock)
            {
                // While the messages continue, only their number is written.
                (counted, _counted) = (_counted, 0);
                _written = counted > 0 ? WrittenMax : 0;
            }

            if (counted > 0)
            {
                logger.Log(
                    level,
                    id,
                    $"{counted} more similar messages occurred within {(int)Window.TotalSeconds} seconds",
                    null,
                    static (text, _) => text
                );
            }
        }
    }
}

/// <summary>Puts <see cref="RateLimitedLoggerProvider"/> before the console.</summary>
public static class LogFloods
{
    public static void GuardConsoleFromFloods(this IServiceCollection services)
    {
        var console = services.Single(service =>
            service.ServiceType == typeof(ILoggerProvider)
            && service.ImplementationType == typeof(ConsoleLoggerProvider)
        );
        services.Remove(console);
        services.AddSingleton<ConsoleLoggerProvider>();
        services.AddSingleton<ILoggerProvider>(static all => new RateLimitedLoggerProvider(
            all.GetRequiredService<ConsoleLoggerProvider>(),
            TimeProvider.System
        ));
    }
}
