using System.CommandLine;
using Concord.Cli.Config;
using Concord.Cli.Environments;
using Concord.Cli.Output;
using Concord.Client.Configs;
using Concord.Client.Schemas;

namespace Concord.Cli.Schemas;

internal sealed record SchemaDeleted(string Deleted);

internal static class SchemaCommands
{
    public static Command Create() =>
        new CommandGroup(
            "schema",
            "Manage the JSON Schemas that releases are checked against.",
            new Put(),
            new Get(),
            new Check(),
            new Delete()
        );

    private static Option<string?> FileOption(string description, bool required) =>
        new("--file", "-f")
        {
            HelpName = "FILE",
            Description = $"{description}; - reads standard input",
            Required = required,
        };

    private static async Task<string> ReadAsync(Invocation call, string file, CancellationToken stop)
    {
        var reading = new DocumentReadOptions(DocumentFormat.Json, null, null) { HasEncodingOption = false };
        var document = await DocumentFiles.ReadAsync(call, file, reading, stop);
        call.Source = new(file, document.Content);
        return document.Content;
    }

    private static void Write(Invocation call, SchemaReport report, bool isOneEnvironment = false)
    {
        if (call.WantsJson)
        {
            call.WriteJson(report, OutputJson.Pretty.SchemaReport);
            return;
        }

        if (report.Violations.Count == 0)
        {
            call.Screen.Line(
                $"No violations in {report.CheckedViews} published view{(report.CheckedViews == 1 ? "" : "s")}."
            );
        }
        else
        {
            var table = new TableView(
                new("VIEW"),
                new("VIOLATION"),
                new("RULE", KeepWidth: true),
                new("LAYER"),
                new("LINE", KeepWidth: true, Right: true)
            );
            foreach (var one in report.Violations)
            {
                table.Row(
                    Ink.Strong(one.View),
                    Visible.Of(one.Message),
                    one.Rule,
                    one.Layer,
                    one.Line > 0 ? $"{one.Line}" : ""
                );
            }

            call.Screen.Table(table);
        }

        if (report.More)
        {
            call.Screen.Line("There are more violations.");
        }

        if (report.RestrictedViews > 0)
        {
            call.ErrorScreen.Line(
                new Ink("note: ", Palette.Warning),
                isOneEnvironment
                    ? "Secrets that you may not read count as present, and their values are not checked."
                    : "Views not fully checked, because you may not read them or their secrets: "
                        + $"{report.RestrictedViews}."
            );
        }
    }

    private abstract class SchemaCommand : CliCommand
    {
        protected SchemaCommand(string name, string description, Argument<string>? target = null)
            : base(name, description)
        {
            Application = target ?? new("APP") { Description = "The application" };
            Add(Application);
            Add(OutputOption.TableOrJson());
        }

        protected Argument<string> Application { get; }
    }

    private sealed class Put : SchemaCommand
    {
        private readonly Option<string?> _file = FileOption("The JSON Schema", required: true);

        public Put()
            : base("put", "Store an application's schema, and list how its published settings violate it.") =>
            Add(_file);

        public override IReadOnlyList<string> Examples { get; } = ["concord schema put orders --file schema.json"];

        protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
        {
            var content = await ReadAsync(call, call.Get(_file)!, stop);
            var report = await call.Client.Schemas.PutAsync(call.Get(Application), content, call.Author, stop);
            if (!call.WantsJson)
            {
                call.Screen.Line(new Ink($"The schema of {call.Get(Application)} is stored.", Palette.Added));
            }

            Write(call, report);
            return ExitCode.Ok;
        }
    }

    private sealed class Get() : SchemaCommand("get", "Print an application's schema.")
    {
        public override IReadOnlyList<string> Examples { get; } = ["concord schema get orders"];

        protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
        {
            var schema = await call.Client.Schemas.GetAsync(call.Get(Application), stop);
            if (call.WantsJson)
            {
                call.WriteJson(schema, OutputJson.Pretty.ApplicationSchema);
            }
            else
            {
                var text = call.Screen.IsTerminal ? Visible.Lines(schema.Content.TrimEnd()) + '\n' : schema.Content;
                await call.Host.Out.WriteAsync(text.AsMemory(), stop);
            }

            return ExitCode.Ok;
        }
    }

    private sealed class Check : SchemaCommand
    {
        private readonly Option<string?> _file = FileOption(
            "A schema to try instead of the stored one",
            required: false
        );

        public Check()
            : base(
                "check",
                "Check the published settings of an application or environment. Violations give the exit code 2.",
                new("APP[/ENV]") { Description = "The application, or one of its environments" }
            ) => Add(_file);

        public override IReadOnlyList<string> Examples { get; } =
        ["concord schema check orders", "concord schema check orders/prod --file schema.json"];

        protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
        {
            var content = call.Get(_file) is { } file ? await ReadAsync(call, file, stop) : null;
            var scope = Drafting.ScopeOf(call.Get(Application));
            var isOneEnvironment = scope.Environment.Length > 0;
            var report = isOneEnvironment
                ? await call.Client.Schemas.CheckEnvironmentAsync(scope.Application, scope.Environment, content, stop)
                : await call.Client.Schemas.CheckAsync(scope.Application, content, stop);
            Write(call, report, isOneEnvironment);
            return report switch
            {
                { Violations.Count: > 0 } => ExitCode.Usage,
                { CheckedViews: 0, RestrictedViews: > 0 } => ExitCode.NotPermitted,
                _ => ExitCode.Ok,
            };
        }
    }

    private sealed class Delete() : SchemaCommand("delete", "Delete an application's schema. Its settings stay.")
    {
        public override IReadOnlyList<string> Examples { get; } = ["concord schema delete orders"];

        protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
        {
            await call.Client.Schemas.DeleteAsync(call.Get(Application), call.Author, stop);
            if (call.WantsJson)
            {
                call.WriteJson(new(call.Get(Application)), OutputJson.Pretty.SchemaDeleted);
            }
            else
            {
                call.Screen.Line($"The schema of {call.Get(Application)} is deleted.");
            }

            return ExitCode.Ok;
        }
    }
}
