using System.Text;
using Concord.Cli.Output;

namespace Concord.Cli;

/// <summary>
/// The surroundings of a command, except files and servers: the terminal, the environment variables, the clock.
/// </summary>
internal sealed class CliHost : IDisposable
{
    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false);

    /// <summary>
    /// Standard output as bytes, for values that are not text; <see cref="Out"/> is flushed before it is used.
    /// </summary>
    public required Stream OutStream { get; init; }

    /// <summary>
    /// Standard output if it is a pipe, else null. Unlike <see cref="OutStream"/>, it fails when its reader has gone.
    /// </summary>
    public Func<Stream?> OpenOutPipe { get; init; } = static () => null;

    public required TextWriter Out { get; init; }

    public required TextWriter Error { get; init; }

    public required Stream In { get; init; }

    public bool OutIsTerminal { get; init; }

    public bool ErrorIsTerminal { get; init; }

    /// <summary>False if the terminal would print escape sequences as text.</summary>
    public bool SupportsAnsi { get; init; } = true;

    /// <summary>Finds out whether a person has typed the command at a terminal.</summary>
    public Func<bool> IsTyped { get; init; } = static () => false;

    /// <summary>Reads a line from the terminal without showing it. Null if the input is no terminal.</summary>
    public Func<string>? ReadSecret { get; init; }

    public Action<Uri> OpenBrowser { get; init; } = static _ => { };

    /// <summary>Columns of the terminal.</summary>
    public int Width { get; init; } = 80;

    /// <summary>Looks an environment variable up; null or empty when it is not set.</summary>
    public required Func<string, string?> Variable { get; init; }

    /// <summary>The author if neither --author nor CONCORD_AUTHOR is set.</summary>
    public required string DefaultAuthor { get; init; }

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <inheritdoc cref="ProcessSignals.RelayTo"/>
    public Action<Action<int>> RelaySignals { get; init; } = static _ => { };

    public static CliHost OfProcess(ProcessSignals signals)
    {
        var output = Console.OpenStandardOutput();
        return new()
        {
            OutStream = output,
            OpenOutPipe = UnixFile.OpenOutPipe,
            Out = new StreamWriter(output, Utf8, bufferSize: 16 * 1024),
            Error = new StreamWriter(Console.OpenStandardError(), Utf8) { AutoFlush = true },
            In = Console.OpenStandardInput(),
            OutIsTerminal = !Console.IsOutputRedirected,
            ErrorIsTerminal = !Console.IsErrorRedirected,
            // The classic Windows console has them switched off. The detection switches them on where it can.
            SupportsAnsi = !OperatingSystem.IsWindows() || Spectre.Console.AnsiConsole.Profile.Capabilities.Ansi,
            IsTyped = Question.IsProcessTyped,
            ReadSecret = Console.IsInputRedirected ? null : Question.ReadHiddenLine,
            OpenBrowser = Contexts.BrowserLogin.Open,
            RelaySignals = signals.RelayTo,
            Width = WidthOfTerminal(),
            Variable = Environment.GetEnvironmentVariable,
            DefaultAuthor = $"{Environment.UserName}@{Environment.MachineName}",
        };
    }

    public Screen Screen(bool noColor) =>
        new(Out, OutIsTerminal, OutIsTerminal && !noColor && ColorsWanted, Width, Time);

    public Screen ErrorScreen(bool noColor) =>
        new(Error, ErrorIsTerminal, ErrorIsTerminal && !noColor && ColorsWanted, Width, Time);

    public void Dispose()
    {
        Out.Dispose();
        Error.Dispose();
        OutStream.Dispose();
        In.Dispose();
    }

    /// <summary>By convention, NO_COLOR with any value and TERM=dumb switch colours off.</summary>
    private bool ColorsWanted =>
        SupportsAnsi && string.IsNullOrEmpty(Variable("NO_COLOR")) && Variable("TERM") != "dumb";

    private static int WidthOfTerminal()
    {
        try
        {
            return Console.IsOutputRedirected || Console.WindowWidth <= 0 ? 80 : Console.WindowWidth;
        }
        catch (IOException)
        {
            // The terminal does not report its size.
            return 80;
        }
    }
}
