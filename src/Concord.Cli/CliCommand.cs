using System.CommandLine;
using Concord.Cli.Errors;

namespace Concord.Cli;

/// <summary>A command with its arguments, its work, and the examples in its help.</summary>
internal abstract class CliCommand : Command
{
    protected CliCommand(string name, string description)
        : base(name, description) => SetAction(InvokeAsync);

    /// <summary>
    /// Complete command lines. They work when pasted, against the server from the section "Five minutes" of the README.
    /// </summary>
    public abstract IReadOnlyList<string> Examples { get; }

    /// <summary>How long the command may keep running after Ctrl-C or SIGTERM before the process is ended.</summary>
    public virtual TimeSpan StopTimeOf(ParseResult parsed) => TimeSpan.FromSeconds(2);

    /// <summary>The command passes signals on to a program, which decides whether they end it.</summary>
    public virtual bool RelaysSignals => false;

    /// <summary>The exit code after Ctrl-C. It is success for a command that runs until it is stopped.</summary>
    protected virtual ExitCode WhenInterrupted => ExitCode.Interrupted;

    protected abstract Task<ExitCode> RunAsync(Invocation call, CancellationToken stop);

    private async Task<int> InvokeAsync(ParseResult parsed, CancellationToken stop)
    {
        await using var call = new Invocation(parsed);
        try
        {
            var exitCode = await RunAsync(call, stop);
            await call.Host.Out.FlushAsync(CancellationToken.None);
            return (int)exitCode;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            await call.Host.Out.FlushAsync(CancellationToken.None);
            return (int)WhenInterrupted;
        }
        catch (Exception exception) when (ErrorReport.Of(exception, call) is { } report)
        {
            await call.Host.Out.FlushAsync(CancellationToken.None);
            report.Write(call);
            return (int)report.ExitCode;
        }
    }
}
