using System.CommandLine;
using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.Config;

/// <summary>The JSON form of the discarded drafts.</summary>
internal sealed record DiscardedDrafts(IReadOnlyList<ConfigurationPath> Discarded);

internal sealed class DiscardCommand : CliCommand
{
    private readonly Argument<ReleaseTarget[]> _targets = ConfigArguments.Targets(required: true);

    public DiscardCommand()
        : base("discard", "Delete drafts.")
    {
        Add(_targets);
        Add(Question.YesOption("Do not ask before drafts by others are deleted"));
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord config discard orders/prod", "concord config discard orders/prod/limits"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        // A target that does not exist stops the command before any draft is discarded.
        var configs = call.Client.Configs;
        var caller = await call.UserAsync(stop);
        var canAsk = Question.CanAsk(call);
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
        if (
            canAsk
            && others.Count > 0
            && !await Question.AskAsync(call, $"Delete the work of others too: {string.Join("; ", others)}?", stop)
        )
        {
            throw new CommandException(
                ExitCode.Conflict,
                "Nothing is discarded.",
                "See what they have drafted: concord config diff"
            );
        }

        var discarded = new List<ConfigurationPath>();
        // The server refuses a configuration that does not exist, so those that were not found go first.
        var ordered = found.DistinctBy(static one => one.Path).OrderBy(static one => one.ETag is not null);
        foreach (var (path, whose, tag) in ordered)
        {
            // An answer covers only the draft that was there when the question was asked.
            if (await configs.DiscardDraftIfMatchAsync(path, canAsk ? tag ?? "" : "", stop))
            {
                discarded.Add(path);
                if (!call.WantsJson)
                {
                    call.Screen.Line("Discarded the draft of ", Ink.Strong(path.ToString()));
                }

                if (!canAsk && whose.Length > 0)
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
            ? given == call.Author && (caller is null || user == caller)
            : author == call.Author || author == caller;
}
