using System.Collections.Concurrent;
using Concord.Client;
using Microsoft.Extensions.Logging;

namespace Concord.Extensions.Following;

/// <summary>
/// Keeps log messages until there is a logger, because configuration is loaded before that. The host then gets them, so
/// the reason of a slow or failed start is not lost.
/// </summary>
internal sealed class StartupLog : ILoggerFactory
{
    /// <summary>A start writes a few lines. A process without a host must not collect more and more.</summary>
    private const int WaitingMax = 256;

    private readonly ConcurrentQueue<Action<ILoggerFactory>> _waiting = new();
    private volatile ILoggerFactory? _target;

    public void AttachTo(ILoggerFactory target)
    {
        _target = target;
        while (_waiting.TryDequeue(out var write))
        {
            write(target);
        }
    }

    /// <summary>The host of this factory ends, so its loggers must not be used any more.</summary>
    public void DetachFrom(ILoggerFactory target) => Interlocked.CompareExchange(ref _target, null, target);

    public ILogger CreateLogger(string categoryName) => new GuardedLogger(new Logger(this, categoryName));

    public void AddProvider(ILoggerProvider provider) =>
        throw new NotSupportedException("Add providers to the host's own logging.");

    public void Dispose()
    {
        // It is used as long as the process runs.
    }

    private sealed class Logger(StartupLog owner, string category) : ILogger
    {
        private (ILoggerFactory? Factory, ILogger? Logger) _cached;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) =>
            Target() is { } target ? target.IsEnabled(logLevel) : logLevel >= LogLevel.Information;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (!IsEnabled(logLevel))
            {
                return;
            }

            if (Target() is { } target)
            {
                target.Log(logLevel, eventId, state, exception, formatter);
            }
            else if (owner._waiting.Count < WaitingMax)
            {
                owner._waiting.Enqueue(factory =>
                    GuardedLogger.Create(factory, category).Log(logLevel, eventId, state, exception, formatter)
                );
            }
        }

        private ILogger? Target()
        {
            if (owner._target is not { } factory)
            {
                return null;
            }

            var cached = _cached;
            if (cached.Factory != factory)
            {
                _cached = cached = (factory, factory.CreateLogger(category));
            }

            return cached.Logger;
        }
    }
}
