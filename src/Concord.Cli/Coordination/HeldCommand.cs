using System.CommandLine;
using System.Globalization;
using Concord.Client;
using Concord.Client.Coordination;

namespace Concord.Cli.Coordination;

/// <summary>
/// Runs a command while this process holds a lock or a leadership, and returns the command's exit code. Ends the
/// command when the lock is about to be lost.
/// </summary>
internal abstract class HeldCommand : CliCommand
{
    private const string FencingTokenVariable = "CONCORD_FENCING_TOKEN";
    private const string KeyVariable = "CONCORD_LOCK_KEY";

    /// <summary>How long the command may take to end after the user has stopped this process.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    /// <summary>
    /// A terminal sends its signals to the command too, so the command may end before this process has handled the same
    /// signal. If no signal arrives within this time, the command has ended by itself.
    /// </summary>
    private static readonly TimeSpan SignalDelay = TimeSpan.FromSeconds(1);

    private readonly Argument<string> _name = new("NAME")
    {
        Description = "The name of the lock or election; its keys are below NAME/",
    };
    private readonly Argument<string[]> _command = new("COMMAND")
    {
        Description = "The command to run, after --",
        Arity = ArgumentArity.OneOrMore,
    };
    private readonly Option<TimeSpan?> _ttl = TimeOption.Create(
        "--ttl",
        "How long others have to wait if this process is killed. Default: 15s"
    );
    private readonly Option<TimeSpan?> _wait = TimeOption.Create(
        "--wait",
        "How long to wait for the lock or leadership; 0 tries once. Default: forever",
        canBeZero: true
    );

    protected HeldCommand(string name, string description)
        : base(name, description)
    {
        Add(_name);
        Add(_command);
        Add(_ttl);
        Add(_wait);
    }

    public override TimeSpan StopTimeOf(ParseResult parsed) => Grace + TimeSpan.FromSeconds(5);

    protected abstract Task<Grant> WaitAsync(Invocation call, string name, LockOptions options, CancellationToken stop);

    protected sealed override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var name = call.Get(_name);
        if (name.Length == 0)
        {
            throw new CommandException(ExitCode.Usage, "NAME is empty.", "Give a name, such as reports/nightly.");
        }

        var options = new LockOptions { Ttl = call.Get(_ttl) ?? new LockOptions().Ttl, Wait = call.Get(_wait) };
        await using var grant = await WaitAsync(call, name, options, stop);
        var environment = new Dictionary<string, string>
        {
            [FencingTokenVariable] = grant.FencingToken.ToString(CultureInfo.InvariantCulture),
            [KeyVariable] = grant.Key.ToString(),
        };
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop, grant.Lost);
        if (grant.Lost.IsCancellationRequested)
        {
            throw Lost(name, "before the command began", grant);
        }

        stop.ThrowIfCancellationRequested();
        using var child = ChildProcess.Start(call.Get(_command), environment, KeyVariable);
        try
        {
            var code = await child.WaitAsync(end.Token);
            if (child.HasLeftProcesses())
            {
                await Task.Delay(SignalDelay, call.Host.Time, stop);
            }

            return (ExitCode)code;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // We hold the lock until the command has ended. If the lock is lost in the meantime, the grace period ends.
            await child.EndAsync(Grace, call.Host.Time, grant.Lost);
            throw;
        }
        catch (OperationCanceledException)
        {
            // If only the renewals fail, some time is left. If the key is gone, somebody else may already hold the
            // lock.
            var grace = grant.LostReason is ConcordUnavailableException ? grant.Margin / 2 : TimeSpan.Zero;
            await child.EndAsync(grace, call.Host.Time, CancellationToken.None);
            throw Lost(name, "so the command was ended", grant);
        }
    }

    private static CommandException Lost(string name, string consequence, Grant grant) =>
        new(
            ExitCode.Unavailable,
            $"{name} was lost, {consequence}: {grant.LostReason?.Message}",
            "Check whether the servers are running, and whether the command has left work half done."
        )
        {
            Code = "lost",
        };
}
