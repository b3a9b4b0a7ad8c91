using System.CommandLine;
using Concord.Cli.Output;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Config;

/// <summary>The fields are those of <c>GetUsageResponse.Row</c> in the API.</summary>
internal sealed record UsageJson(
    string Key,
    string Use,
    int Live,
    int AtStart,
    int Unread,
    int Unknown,
    bool Declared,
    string Similar
);

internal sealed record UsageList(IReadOnlyList<UsageJson> Keys, bool More, int Instances, int Reporting);

internal sealed class UsageCommand : CliCommand
{
    private readonly Argument<Scope> _scope = ConfigArguments.Scope();

    public UsageCommand()
        : base(
            "usage",
            "Show which keys instances follow live, read only at startup, never read, or ask for although they "
                + "are not set."
        )
    {
        (_scope.Arity, _scope.HelpName, _scope.Description) = (ArgumentArity.ExactlyOne, "APP/ENV", "The environment");
        Add(_scope);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord config usage orders/prod"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var scope = call.Get(_scope);
        var request = new V1.GetUsageRequest
        {
            Application = scope.Application,
            Environment = scope.Environment
                ?? throw new CommandException(ExitCode.Usage, "The environment is missing.", "Write APP/ENV."),
        };
        var usage = await new V1.Overview.OverviewClient(call.Client.Invoker).GetUsageAsync(
            request,
            cancellationToken: stop
        );
        if (call.WantsJson)
        {
            var keys = usage.Keys.Select(static one => new UsageJson(
                one.Key,
                one.Use,
                one.Live,
                one.AtStart,
                one.Unread,
                one.Unknown,
                one.Declared,
                one.Similar
            ));
            call.WriteJson(new([.. keys], usage.More, usage.Instances, usage.Reporting), OutputJson.Pretty.UsageList);
        }
        else
        {
            var table = new TableView(new("KEY"), new("USE", KeepWidth: true), new("INSTANCES"), new("NOTE"));
            foreach (var key in usage.Keys)
            {
                table.Row(
                    Ink.Strong(Visible.Of(key.Key)),
                    key.Use is "missing" or "unused" ? new Ink(key.Use, Palette.Warning) : key.Use,
                    Counts(key),
                    key.Similar.Length > 0 ? $"is {Visible.Of(key.Similar)} misspelt?"
                        : key.Declared ? "x-restart in the schema"
                        : ""
                );
            }

            call.Screen.Table(table);
            call.Screen.Line(Ink.Dim($"Instances that report their reads: {usage.Reporting} of {usage.Instances}."));
        }

        PublishReport.Warn(call, usage.More ? [$"Only the first {usage.Keys.Count} keys are listed."] : []);
        FleetText.WarnOfSilent(call, usage.Silent);
        return ExitCode.Ok;
    }

    private static string Counts(V1.GetUsageResponse.Types.Row key)
    {
        (int Count, string How)[] counts =
        [
            (key.AtStart, "at start"),
            (key.Live, "live"),
            (key.Unread, "unread"),
            (key.Unknown, "unknown"),
        ];
        return string.Join(
            ", ",
            counts.Where(static one => one.Count > 0).Select(static one => $"{one.Count} {one.How}")
        );
    }
}
