using System.CommandLine;
using Concord.Cli.Output;
using Concord.Client.Configs;
using People = Concord.Configuration.Drafts.People;

namespace Concord.Cli.Config;

/// <summary>The JSON form of the discarded drafts.</summary>
internal sealed record DiscardedDrafts(IReadOnlyList<ConfigurationPath> Discarded);

internal sealed class DiscardCommand : CliCommand
{
    private readonly Argument<ReleaseTarget[]> _targets = ConfigArguments.Targets(required: true);

    private readonly Option<bool> _force = Question.YesOption("Also delete drafts by others, without a question");

    public DiscardCommand()
        : base("discard", "Delete drafts.")
    {
        Add(_targets);
        _force.Aliases.Add("--force");
        Add(_force);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord config discard orders/prod", "concord config discard orders/prod/limits"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        // A target that does not exist stops the command before any draft is discarded.
        var configs = call.Client.Configs;
        var caller = await call.UserAsync(stop);
        var isForced = call.Get(_force);
        var found = new List<(ConfigurationPath Path, string Whose, string? ETag)>();
        foreach (var target in call.Get(_targets))
        {
            foreach (var path in await TargetsWithDrafts.PathsAsync(configs, target, stop))
            {
                var state = await ReplacedDocument.FindAsync(call, path, stop);
                found.Add((path, OthersOf(call, caller, state?.Draft), state?.ETag));
            }
        }

        var others = found
            .Where(static one => one.Whose.Length > 0)
            .Select(static one => $"{one.Path}, edited by {one.Whose}")
            .ToList();
        var work = string.Join("; ", others);
        if (
            !isForced
            && others.Count > 0
            && !(
                Question.CanAsk(call) && await Question.AskAsync(call, $"Delete the work of others too: {work}?", stop)
            )
        )
        {
            throw new CommandException(
                ExitCode.Conflict,
                $"Nothing is discarded, because it would delete the work of others: {work}.",
                "See what they have drafted with 'concord config diff'. To delete it, add --force."
            );
        }

        var discarded = new List<ConfigurationPath>();
        // The server refuses a configuration that does not exist, so those that were not found go first.
        var ordered = found.DistinctBy(static one => one.Path).OrderBy(static one => one.ETag is not null);
        foreach (var (path, whose, tag) in ordered)
        {
            // The check and the answer cover only the draft that was read.
            if (await configs.DiscardDraftIfMatchAsync(path, isForced ? "" : tag ?? "", stop))
            {
                discarded.Add(path);
                if (!call.WantsJson)
                {
                    call.Screen.Line("Discarded the draft of ", Ink.Strong(path.ToString()));
                }

                if (isForced && whose.Length > 0)
                {
                    call.ErrorScreen.Line(
                        new Ink("note: ", Palette.Warning),
                        $"{path} held changes that {whose} drafted."
                    );
                }
            }
        }

        if (discarded.Count == 0)
        {
            throw new CommandException(
                ExitCode.NotFound,
                "There is no draft to discard.",
                "See the drafts: concord config drafts"
            );
        }

        if (call.WantsJson)
        {
            call.WriteJson(new DiscardedDrafts(discarded), OutputJson.Pretty.DiscardedDrafts);
        }

        return ExitCode.Ok;
    }

    /// <summary>The other authors of a draft, with commas between them. Empty if there are none.</summary>
    private static string OthersOf(Invocation call, string? caller, ConfigurationDraft? draft)
    {
        var others = new[] { draft?.Author }
            .Concat(draft?.Others ?? [])
            .Where(author => !string.IsNullOrEmpty(author) && !IsCaller(call, caller, author))
            .Distinct();
        return Visible.Author(others.OfType<string>());
    }

    /// <summary>Two users can give the same author, such as <c>root@bastion</c>.</summary>
    private static bool IsCaller(Invocation call, string? caller, string author) =>
        Protocol.V1.AuthorName.Split(author) is var (given, user)
            ? IsSameName(given, call.Author) && (caller is null || user == caller)
            : author == call.Author || author == caller || (caller is null && IsSameName(author, call.Author));

    /// <summary>Ann is the same person on every host, as for the server.</summary>
    private static bool IsSameName(string one, string other) => People.Name(one) == People.Name(other);
}
