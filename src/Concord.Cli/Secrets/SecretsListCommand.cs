using System.CommandLine;
using Concord.Cli.Audit;
using Concord.Cli.Config;
using Concord.Cli.Output;
using Concord.Client.Configs;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Secrets;

/// <param name="MayBeOlder">The history before <paramref name="Set"/> is pruned.</param>
internal sealed record FoundSecret(string Configuration, string Key, DateTimeOffset Set, bool MayBeOlder, string SetBy);

internal sealed record FoundSecrets(IReadOnlyList<FoundSecret> Secrets);

internal sealed class SecretsListCommand : CliCommand
{
    private readonly Argument<Scope> _scope = ConfigArguments.Scope();
    private readonly Option<string?> _olderThan = new("--older-than")
    {
        HelpName = "TIME",
        Description =
            "Only secrets that were last set longer ago than this, such as 90d, or before this date. Secrets of "
            + "unknown age are listed too",
    };

    public SecretsListCommand()
        : base("list", "List the published secrets with their age and who set them, without values.")
    {
        Add(_scope);
        Add(_olderThan);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord secrets list --older-than 90d"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var (scope, before) = (call.GetOptional(_scope), AuditFilterOptions.TimeOf(call, _olderThan));
        var request = new V1.ListSecretsRequest
        {
            Application = scope.Application ?? "",
            Environment = scope.Environment ?? "",
            BeforeUnixMs = before is { } time ? Math.Max(1, time.ToUnixTimeMilliseconds()) : 0,
        };
        var (overview, found) = (new V1.Overview.OverviewClient(call.Client.Invoker), new List<FoundSecret>());
        do
        {
            var page = await overview.ListSecretsAsync(request, cancellationToken: stop);
            found.AddRange(
                page.Secrets.Select(static one => new FoundSecret(
                    one.Id.ToRecord().ToString(),
                    one.Key,
                    DateTimeOffset.FromUnixTimeMilliseconds(one.Set.TimeUnixMs),
                    one.Set.MayBeOlder,
                    one.Set.Author
                ))
            );
            request.After = page.Next;
        } while (request.After.Length > 0);

        found = [.. found.OrderBy(static one => one.Set)];
        if (call.WantsJson)
        {
            call.WriteJson(new(found), OutputJson.Pretty.FoundSecrets);
        }
        else if (found.Count == 0)
        {
            call.Screen.Line(before is null ? "No secrets." : "No secret is that old.");
        }
        else
        {
            var table = new TableView(new("CONFIGURATION"), new("KEY"), new("AGE"), new("SET BY"));
            foreach (var one in found)
            {
                table.Row(
                    Visible.Of(one.Configuration),
                    Ink.Strong(Visible.Of(one.Key)),
                    (one.MayBeOlder ? "older than " : "") + Moment.Since(one.Set, call.Host.Time),
                    Visible.Of(one.SetBy)
                );
            }

            call.Screen.Table(table);
        }

        return ExitCode.Ok;
    }
}
