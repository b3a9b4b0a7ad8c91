using Concord.Cli.Output;
using Concord.Client;
using Concord.Client.Kv;
using Concord.Connectors;

namespace Concord.Cli.Mirrors;

/// <summary>Waits for the leader's first attempt to write a mirror that was just added.</summary>
internal static class MirrorFirstResult
{
    /// <summary>Longer than the leader waits for a store that does not answer.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(20);

    /// <exception cref="CommandException">The mirror cannot work until somebody acts.</exception>
    public static async Task ReportAsync(
        Invocation call,
        string name,
        MirrorRecord record,
        long added,
        CancellationToken stop
    )
    {
        call.ErrorScreen.Hint("Waiting for the first copy …");
        var state = await WaitAsync(call, name, added, stop);
        if (state is { NeedsAction: true })
        {
            throw new CommandException(
                ExitCode.Failure,
                $"The mirror '{name}' is added, but it fails: {state.Error}",
                $"{state.Remedy} It stays until you add it again or run 'concord mirror remove {name}'."
            );
        }

        call.Screen.Line(
            "Mirror ",
            Ink.Strong(Visible.Of(name)),
            $" keeps {record.Application}/{record.Environment} in '{Visible.Of(record.Key)}' ",
            $"at {MirrorStores.Show(record.Url)}"
        );
        if (state is { Error: null })
        {
            call.Screen.Line(new Ink("The store has the newest release.", Palette.Added));
            return;
        }

        // Scripts may add a mirror before they start its store, so this is not a failure.
        var problem = state is null ? "The first copy is not confirmed yet." : $"{state.Error} {state.Remedy}";
        call.Screen.Flush();
        call.ErrorScreen.Line(
            new Ink("warning: ", Palette.Warning),
            Visible.Of(problem),
            " The mirror keeps trying; see 'concord mirror list'."
        );
    }

    private static async Task<MirrorState?> WaitAsync(Invocation call, string name, long added, CancellationToken stop)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(WaitMax);
        var key = KeyRange.Single(MirrorRecords.StatePrefix + name);
        try
        {
            await foreach (var news in call.Client.Kv.WatchAsync(key, new() { StartRevision = added + 1 }, limit.Token))
            {
                var stored = news switch
                {
                    KvWatchEvent.Changed { Changes: [.., var last] } => last.Current,
                    KvWatchEvent.Relisted { Pairs: [var pair] } => pair,
                    _ => null,
                };
                if (stored?.ModRevision > added)
                {
                    return MirrorRecords.DecodeState(stored.Value.Span);
                }
            }
        }
        catch (Exception error)
            when (error is OperationCanceledException or ConcordException && !stop.IsCancellationRequested)
        {
            // The mirror is added all the same. The caller says that its result is not known.
        }

        return null;
    }
}
