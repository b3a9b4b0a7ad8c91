using System.CommandLine;
using System.Runtime.InteropServices;
using System.Text;

namespace Concord.Cli;

/// <summary>Asks a person before a step that is allowed but often a mistake. Scripts are not asked.</summary>
internal static partial class Question
{
    private const string Yes = "--yes";

    public static Option<bool> YesOption(string description) => new(Yes, "-y") { Description = description };

    /// <summary>Whether a person is there to answer. The command must have the <see cref="YesOption"/>.</summary>
    public static bool CanAsk(Invocation call) =>
        call.Host is { OutIsTerminal: true, ErrorIsTerminal: true }
        && !call.WantsJson
        && !call.Parsed.GetValue<bool>(Yes)
        && string.IsNullOrEmpty(call.Host.Variable("CI"))
        && call.Host.IsTyped();

    /// <summary>
    /// The commands of a script share its terminal. Only a command that was typed is the leader of the foreground
    /// process group.
    /// </summary>
    public static bool IsProcessTyped() =>
        !Console.IsInputRedirected && (OperatingSystem.IsWindows() || ForegroundGroup(0) == Environment.ProcessId);

    /// <summary>True if the answer is yes. The end of the input means no.</summary>
    public static async Task<bool> AskAsync(Invocation call, string question, CancellationToken stop)
    {
        await call.Host.Out.FlushAsync(stop);
        await call.Host.Error.WriteAsync($"{question} [y/N] ".AsMemory(), stop);
        // A read from a terminal cannot be cancelled.
        var answer = await Task.Run(() => ReadLine(call.Host.In), stop).WaitAsync(stop);
        return answer.Trim().ToUpperInvariant() is "Y" or "YES";
    }

    /// <summary>Null if there is no terminal to ask at.</summary>
    public static async Task<string?> AskSecretAsync(Invocation call, string question, CancellationToken stop)
    {
        if (call.Host.ReadSecret is not { } read)
        {
            return null;
        }

        await call.Host.Error.WriteAsync($"{question} ".AsMemory(), stop);
        var secret = await Task.Run(read, stop).WaitAsync(stop);
        await call.Host.Error.WriteLineAsync();
        return secret;
    }

    public static string ReadHiddenLine()
    {
        var line = new StringBuilder();
        while (Console.ReadKey(intercept: true) is { Key: not ConsoleKey.Enter } key)
        {
            if (key.Key == ConsoleKey.Backspace)
            {
                line.Length = Math.Max(0, line.Length - 1);
            }
            else if (!char.IsControl(key.KeyChar))
            {
                line.Append(key.KeyChar);
            }
        }

        return line.ToString();
    }

    /// <summary>Reads no further than the line, because the next one answers the next question.</summary>
    private static string ReadLine(Stream input)
    {
        var line = new StringBuilder();
        for (var next = input.ReadByte(); next is not (-1 or '\n'); next = input.ReadByte())
        {
            line.Append((char)next);
        }

        return line.ToString();
    }

    [LibraryImport("libc", EntryPoint = "tcgetpgrp")]
    private static partial int ForegroundGroup(int descriptor);
}
