using System.CommandLine;
using Concord.Cli.Config;
using Concord.Cli.Errors;
using Concord.Cli.Output;
using Concord.Client.Configs;
using Concord.Configuration.Bulk;
using Concord.Documents.Model;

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
        var check = new OfflineCheck(directory.Files);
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
