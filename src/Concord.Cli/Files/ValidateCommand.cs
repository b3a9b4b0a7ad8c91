using System.CommandLine;
using Concord.Cli.Config;
using Concord.Cli.Errors;
using Concord.Cli.Output;
using Concord.Client.Configs;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Bulk = Concord.Configuration.Bulk;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Files;

internal sealed record ValidationJson(int Files, IReadOnlyList<ErrorJson> Errors, IReadOnlyList<string> Warnings);

internal sealed class ValidateCommand : CliCommand
{
    private readonly Argument<string> _directory = ConfigDirectory.Argument();

    public ValidateCommand()
        : base("validate", "Check the syntax, imports, references and schemas of a directory, without a server.")
    {
        Add(_directory);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord validate ./config"];

    protected override Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var directory = new ConfigDirectory(call.Get(_directory));
        var check = new Bulk.OfflineCheck([
            .. directory.Applications.Select(static one => new Bulk.ApplicationFiles(
                one.Name,
                [.. one.Documents.Select(FileOf)],
                one.HasSchema ? one.Schema : null,
                one.Stamp
            )),
        ]);
        var errors = check.Errors.Select(Report).ToList();
        if (call.WantsJson)
        {
            call.WriteJson(
                new(directory.Count, errors.ConvertAll(ErrorJson.Of), check.Warnings),
                OutputJson.Pretty.ValidationJson
            );
        }
        else
        {
            PublishReport.Warn(call, check.Warnings);
            errors.ForEach(error => error.WriteText(call.ErrorScreen, directory.SourceOf(error.Path)));
            call.Screen.Line($"Configurations: {directory.Count}. Errors: {errors.Count}.");
        }

        return Task.FromResult(errors.Count == 0 ? ExitCode.Ok : ExitCode.Usage);
    }

    private static Bulk.ConfigFile FileOf(V1.BundledDocument one) =>
        new(
            ConfigPath.Parse(one.Id.ToRecord().ToString()),
            new((ConfigFormat)one.Document.Format, one.Document.Content)
            {
                KeepsReferences =
                    one.Document.References == V1.References.Unspecified
                        ? null
                        : one.Document.References == V1.References.Keep,
            }
        );

    private static ErrorReport Report(ConfigError error) =>
        new()
        {
            ExitCode = ExitCode.Usage,
            Code = error.Word,
            Message = error.Message,
            Remedy = error.Remedy,
            Line = error.Line,
            Column = error.Column,
            Path = error.Path is null ? null : ConfigurationPath.Parse(error.Path.Text),
        };
}
