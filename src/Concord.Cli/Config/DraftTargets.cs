using System.CommandLine;
using Concord.Client;
using Concord.Client.Configs;

namespace Concord.Cli.Config;

/// <summary>The drafts of a release or a review: those of the named targets, or all of the author.</summary>
internal sealed class DraftTargets
{
    private readonly Argument<ReleaseTarget[]> _named = ConfigArguments.Targets(required: false);
    private readonly Option<bool> _all = new("--all")
    {
        Description = "Instead of targets: every draft that only you have edited, in all applications",
    };

    private readonly DraftedKeysOption _keys = new();

    public void AddTo(Command command)
    {
        command.Add(_named);
        command.Add(_all);
        _keys.AddTo(command, _named);
        command.Validators.Add(result =>
        {
            if (result.GetResult(_named) is { Tokens.Count: > 0 } == result.GetValue(_all))
            {
                result.AddError(result.GetValue(_all) ? "--all takes no targets" : "APP/ENV[/NAME] is missing");
            }
        });
    }

    /// <summary>The drafts that nobody but this author has edited.</summary>
    public static async Task<List<ConfigurationPath>> OwnAsync(
        ConcordClient client,
        string author,
        CancellationToken stop
    )
    {
        var list = await client.Bulk.ListOwnDraftsAsync(new() { Author = author }, cancellationToken: stop);
        return [.. list.Drafts.Select(ConfigsMapping.ToRecord)];
    }

    public ConcordClient Client(Invocation call) => call.Get(_all) ? call.PatientClient : call.Client;

    public async Task<ReleaseTarget[]> FindAsync(Invocation call, CancellationToken stop) =>
        _keys.Narrow(call, await WholeAsync(call, stop));

    private async Task<ReleaseTarget[]> WholeAsync(Invocation call, CancellationToken stop) =>
        !call.Get(_all) ? call.Get(_named)
        : await OwnAsync(call.Client, call.Author, stop) is { Count: > 0 } own
            ? [.. own.Select(static path => ReleaseTarget.Of(path))]
        : throw new CommandException(
            ExitCode.Usage,
            "You have no drafts of your own.",
            "List all drafts: concord config drafts"
        )
        {
            Code = "nothing_to_publish",
        };
}
