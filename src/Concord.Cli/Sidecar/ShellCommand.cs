using System.ComponentModel;
using System.Diagnostics;
using System.Text;

namespace Concord.Cli.Sidecar;

/// <summary>Runs a check or a reload. The name of the file is passed in a variable, never in the command.</summary>
internal static class ShellCommand
{
    public const string FileVariable = "CONCORD_FILE";

    /// <summary>The output is kept in whole lines, because a part of a secret would escape its redaction.</summary>
    private const int OutputCharactersMax = 64 << 10;

    /// <summary>Half the time that a rollout waits for an answer by default.</summary>
    private static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(1);

    /// <summary>A daemon that the command has started may keep the output open for ever.</summary>
    private static readonly TimeSpan OutputWaitMax = TimeSpan.FromSeconds(2);

    /// <param name="command">Null does nothing.</param>
    /// <exception cref="CommandException">It has failed. The message has its output.</exception>
    public static async Task RunAsync(string? command, string file, TimeProvider time, CancellationToken stop)
    {
        if (command is null)
        {
            return;
        }

        using var process = Start(command, file);
        var reading = ReadAsync(process.StandardOutput);
        try
        {
            await process.WaitForExitAsync(stop).WaitAsync(TimeLimit, time, stop);
        }
        catch (Exception error) when (error is TimeoutException or OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            stop.ThrowIfCancellationRequested();
            throw new CommandException(ExitCode.Failure, $"{NameOf(command)} did not end within a minute.");
        }

        if (process.ExitCode != 0)
        {
            await Task.WhenAny(reading, Task.Delay(OutputWaitMax, time, stop));
            throw new CommandException(
                ExitCode.Failure,
                $"{NameOf(command)} exited with code {process.ExitCode}. {(reading.IsCompleted ? await reading : "")}"
            );
        }
    }

    /// <summary>A rejection goes to the servers, and the rest of a command may hold a password.</summary>
    private static string NameOf(string command) => command.TrimStart().Split(' ', '=')[0];

    private static Process Start(string command, string file)
    {
        var start = OperatingSystem.IsWindows()
            ? new ProcessStartInfo("cmd.exe", $"/s /c \"({command}) 2>&1\"")
            : new ProcessStartInfo("/bin/sh", ["-c", $"exec 2>&1\n{command}"]);
        start.RedirectStandardOutput = true;
        start.Environment[FileVariable] = file;
        try
        {
            return Launcher.Start(start);
        }
        catch (Win32Exception error)
        {
            throw new CommandException(ExitCode.Failure, error.Message, "--check and --reload need a shell.");
        }
    }

    private static async Task<string> ReadAsync(StreamReader output)
    {
        using (output)
        {
            var text = new StringBuilder();
            while (await output.ReadLineAsync() is { } line)
            {
                text.Append(text.Length < OutputCharactersMax ? $"{line}\n" : "");
            }

            return text.ToString().TrimEnd();
        }
    }
}
