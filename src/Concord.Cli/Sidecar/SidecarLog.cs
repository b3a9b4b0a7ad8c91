using Concord.Cli.Output;
using Microsoft.Extensions.Logging;

namespace Concord.Cli.Sidecar;

/// <summary>Messages on standard error, with a prefix that tells them from those of the program. Thread-safe.</summary>
internal sealed class SidecarLog(Screen screen) : ILogger
{
    private readonly Lock _lock = new();

    public void Note(string text) => Write("", text);

    public void Warn(string text) => Write("warning: ", text);

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    ) => Warn(formatter(state, exception));

    private void Write(string level, string text)
    {
        lock (_lock)
        {
            screen.Line(Ink.Dim("concord: "), new Ink(level, Palette.Warning), Visible.Of(text));
        }
    }
}
