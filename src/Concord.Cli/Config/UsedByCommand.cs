using System.CommandLine;
using Concord.Cli.Output;
using Concord.Client.Configs;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Config;

/// <summary>The fields are those of <c>FindUsesResponse.Use</c> in the API.</summary>
internal sealed record UseJson(
    string Application,
    string Environment,
    string? Value,
    ConfigurationPath? Source,
    int Overridden,
    IReadOnlyList<string> OverriddenKeys,
    IReadOnlyList<string> Overlays,
    int Instances
);

internal sealed record UseList(IReadOnlyList<UseJson> Uses, bool Restricted);

internal sealed class UsedByCommand : CliCommand
{
    private readonly Argument<Scope> _scope = ConfigArguments.Scope();
    private readonly Argument<string?> _key = new("KEY")
    {
        Description = "A key or a group. Default: all that other applications import",
        Arity = ArgumentArity.ZeroOrOne,
    };

    public UsedByCommand()
        : base("used-by", "List the environments that get a key or shared settings, and which of them override it.")
    {
        _scope.Arity = ArgumentArity.ExactlyOne;
        _scope.Description = "The application that has the settings, or one of its environments";
        Add(_scope);
        Add(_key);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord config used-by platform", "concord config used-by platform/prod Redis:Host"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var scope = call.Get(_scope);
        var request = new V1.FindUsesRequest
        {
            Application = scope.Application,
            Environment = scope.Environment ?? "",
            Key = call.GetOptional(_key) ?? "",
        };
        var (overview, all) = (new V1.Overview.OverviewClient(call.Client.Invoker), new V1.FindUsesResponse());
        do
        {
            var page = await overview.FindUsesAsync(request, cancellationToken: stop);
            all.MergeFrom(page);
            request.After = page.Next;
        } while (request.After.Length > 0);

        var list = new UseList([.. all.Uses.Select(Json)], all.Restricted);
        if (call.WantsJson)
        {
            call.WriteJson(list, OutputJson.Pretty.UseList);
        }
        else if (list.Uses.Count == 0)
        {
            call.Screen.Line(
                list.Restricted ? "No environment that you may read uses it."
                : request.Key.Length > 0 ? "No environment gets this key from it."
                : "Nobody imports it."
            );
        }
        else
        {
            call.Screen.Table(TableOf(list.Uses, request.Key.Length > 0));
        }

        PublishReport.Warn(
            call,
            all.Restricted ? ["Environments are missing, because you may not read them or all that they import."] : []
        );
        FleetText.WarnOfSilent(call, all.Silent.Distinct());
        return ExitCode.Ok;
    }

    private static UseJson Json(V1.FindUsesResponse.Types.Use use) =>
        new(
            use.Application,
            use.Environment,
            use.HasValue ? use.Value : null,
            use.Source?.ToRecord(),
            use.Overridden,
            use.OverriddenKeys,
            use.Overlays,
            use.Instances
        );

    private static TableView TableOf(IReadOnlyList<UseJson> uses, bool hasKey)
    {
        var table = new TableView([
            new("ENVIRONMENT"),
            new("INSTANCES", KeepWidth: true, Right: true),
            .. hasKey ? (Column[])[new("VALUE"), new("FROM")] : [],
            new("OVERRIDES"),
        ]);
        foreach (var use in uses)
        {
            var more = use.Overridden > use.OverriddenKeys.Count ? [$"{use.Overridden} keys in all"] : (string[])[];
            var overrides = use.OverriddenKeys.Concat(more).Concat(use.Overlays.Select(static one => $"for {one}"));
            table.Row([
                Ink.Strong($"{use.Application}/{use.Environment}"),
                $"{use.Instances}",
                .. hasKey ? (Ink[])[Visible.Of(use.Value ?? ""), $"{use.Source}"] : [],
                new(Visible.Of(string.Join(", ", overrides)), Palette.Changed),
            ]);
        }

        return table;
    }
}
