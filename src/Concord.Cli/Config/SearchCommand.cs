using System.CommandLine;
using Concord.Cli.Output;
using Concord.Client.Configs;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Config;

internal sealed record SearchMatch(ConfigurationPath Path, string Key, string Value, long Release);

internal sealed record SearchResult(IReadOnlyList<SearchMatch> Matches, bool More);

internal sealed class SearchCommand : CliCommand
{
    private readonly Argument<string[]> _words = new("WORD")
    {
        Description = "A setting matches if its key, its value or its configuration's name contains each word",
        Arity = ArgumentArity.OneOrMore,
    };

    private readonly Option<long?> _limit = NumberOption.Create(
        "--limit",
        "N",
        "At most so many matches, up to 500. Default: 100",
        min: 1
    );

    public SearchCommand()
        : base("search", "Find published settings in all applications that you may read. Secrets stay masked.")
    {
        Add(_words);
        Add(_limit);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord config search db-old.internal", "concord config search prod timeout"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var request = new V1.SearchRequest
        {
            Text = string.Join(' ', call.Get(_words)),
            Limit = int.CreateSaturating(call.Get(_limit) ?? 0),
        };
        var found = await new V1.Configs.ConfigsClient(call.Client.Invoker).SearchAsync(
            request,
            cancellationToken: stop
        );
        SearchMatch[] matches =
        [
            .. found.Matches.Select(static one => new SearchMatch(one.Id.ToRecord(), one.Key, one.Value, one.Release)),
        ];
        if (call.WantsJson)
        {
            call.WriteJson(new(matches, found.More), OutputJson.Pretty.SearchResult);
        }
        else if (matches.Length == 0)
        {
            call.Screen.Line("No setting matches.");
        }
        else
        {
            var table = new TableView(
                new("CONFIGURATION"),
                new("KEY"),
                new("VALUE"),
                new("RELEASE", KeepWidth: true, Right: true)
            );
            foreach (var (path, key, value, release) in matches)
            {
                table.Row($"{path}", Ink.Strong(Visible.Of(key)), Visible.Of(value), $"{release}");
            }

            call.Screen.Table(table);
            if (found.More)
            {
                call.Screen.Hint("There are more matches. Add a word, or raise --limit.");
            }
        }

        return ExitCode.Ok;
    }
}
