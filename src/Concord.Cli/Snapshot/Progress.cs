using Concord.Cli.Output;

namespace Concord.Cli.Snapshot;

/// <summary>Shows the progress in one line of a terminal. Without a terminal, it prints nothing.</summary>
internal sealed class Progress(CliHost host, string what) : IDisposable
{
    /// <summary>Often enough to show that the command is working, and rarely enough to cost nothing.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    private long _shownAt;
    private int _shownLength;

    /// <param name="about">The approximate number of bytes in total; 0 if it is not known.</param>
    public void Show(long bytes, long about) =>
        Show(ByteSize.Of(bytes) + (about > 0 ? $" of about {ByteSize.Of(Math.Max(bytes, about))}" : ""));

    public void Show(string state)
    {
        var now = host.Time.GetTimestamp();
        if (!host.ErrorIsTerminal || (_shownLength > 0 && host.Time.GetElapsedTime(_shownAt, now) < Interval))
        {
            return;
        }

        Write($"{what}: {state}");
        _shownAt = now;
    }

    public void Dispose()
    {
        if (_shownLength > 0)
        {
            Write("");
        }
    }

    /// <summary>Overwrites the previous text and returns to the start of the line.</summary>
    private void Write(string text)
    {
        host.Error.Write('\r' + text.PadRight(_shownLength) + '\r');
        _shownLength = text.Length;
    }
}
