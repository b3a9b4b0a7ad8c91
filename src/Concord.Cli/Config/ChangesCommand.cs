using System.CommandLine;
using Concord.Cli.Audit;
using Concord.Cli.Output;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Config;

internal sealed record ChangeFeed(IReadOnlyList<ChangeReport> Changes, bool More);

internal sealed class ChangesCommand : CliCommand
{
    private const int PageMax = 200;

    private readonly Argument<Scope> _scope = ConfigArguments.Scope();
    private readonly Option<string?> _since = Text(
        "--since",
        "TIME",
        "From this time on: an age such as 1h, or a time"
    );
    private readonly Option<string?> _until = Text("--until", "TIME", "Only before this time");
    private readonly Option<string?> _environment = Text("--env", "ENV", "Only this environment, of any application");
    private readonly Option<string?> _by = Text(
        "--by",
        "NAME",
        "Only changes that this person wrote, approved or published; a part of the name will do. --author does the same"
    );
    private readonly Option<string?> _key = Text("--setting", "TEXT", "Only changes of keys that contain this");
    private readonly Option<long?> _limit = NumberOption.Create("--limit", "N", "At most so many. Default: 50", min: 1);

    public ChangesCommand()
        : base(
            "changes",
            "List releases, flags, rollouts and reviews with their keys and their instances, newest first."
        )
    {
        Add(_scope);
        Array.ForEach<Option>([_since, _until, _environment, _by, _key, _limit, OutputOption.TableOrJson()], Add);
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord config changes --since 1h", "concord config changes orders/prod --setting Timeout"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var (scope, limit) = (call.GetOptional(_scope), call.Get(_limit) ?? 50);
        var request = new V1.ListChangesRequest
        {
            SinceUnixMs = AuditFilterOptions.TimeOf(call, _since)?.ToUnixTimeMilliseconds() ?? 0,
            UntilUnixMs = AuditFilterOptions.TimeOf(call, _until)?.ToUnixTimeMilliseconds() ?? 0,
            Application = scope.Application ?? "",
            Environment = scope.Environment ?? call.Get(_environment) ?? "",
            Author = call.Get(_by) ?? call.GivenAuthor ?? "",
            Key = call.Get(_key) ?? "",
        };
        var (overview, all) = (new V1.Overview.OverviewClient(call.Client.Invoker), new V1.ListChangesResponse());
        do
        {
            request.Limit = (int)Math.Min(PageMax, limit - all.Entries.Count);
            var page = await overview.ListChangesAsync(request, cancellationToken: stop);
            all.MergeFrom(page);
            request.After = page.Next;
        } while (request.After.Length > 0 && all.Entries.Count < limit);

        var more = request.After.Length > 0;
        if (call.WantsJson)
        {
            call.WriteJson(new([.. all.Entries.Select(ChangeReport.Of)], more), OutputJson.Pretty.ChangeFeed);
        }
        else
        {
            all.Entries.ToList().ForEach(entry => ChangeReport.Write(call, entry));
            if (all.Entries.Count == 0)
            {
                call.Screen.Line("No changes.");
            }
            else if (more)
            {
                call.Screen.Hint("There may be older ones. Raise --limit, or add a filter.");
            }
        }

        FleetText.WarnOfSilent(call, all.Silent.Distinct());
        return ExitCode.Ok;
    }

    private static Option<string?> Text(string name, string value, string description) =>
        new(name) { HelpName = value, Description = description };
}
