using System.CommandLine;
using Concord.Cli.Config;
using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.Secrets;

/// <summary>The JSON form of a marking.</summary>
/// <param name="Draft">Null if all keys were only in the history.</param>
internal sealed record MarkedSecrets(ConfigurationDraft? Draft, IReadOnlyList<string> OnlyInHistory);

internal sealed class SecretsMarkCommand : CliCommand
{
    private readonly Argument<ConfigurationPath> _path = ConfigArguments.Path();

    private readonly Argument<string[]> _keys = new("KEY")
    {
        Description =
            "Keys or groups; * stands for any text. If a key has been deleted, its earlier values are encrypted "
            + "at once, without a publish",
        Arity = ArgumentArity.OneOrMore,
    };

    public SecretsMarkCommand()
        : base("mark", "Make existing keys secret in a draft. Publishing it also encrypts their earlier values.")
    {
        Add(_path);
        Add(_keys);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord secrets mark orders/prod Db:Password '*ApiKey'"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var path = call.Get(_path);
        var before = await call.Client.Configs.GetConfigurationAsync(path, cancellationToken: stop);
        var keys = call.Get(_keys);
        var present = (before?.Draft?.Document ?? before?.Published?.Document) is { } document
            ? await SecretKeysOption.FoundInAsync(call, path, document, keys, stop)
            : [];
        var deleted = keys.Except(present).ToList();
        if (deleted.Count > 0)
        {
            var request = new Protocol.V1.ProtectHistoryRequest { Id = path.ToMessage(), Keys = { deleted } };
            var answer = await call.Client.SecretKeys.ProtectHistoryAsync(request, cancellationToken: stop);
            PublishReport.Warn(call, answer.Warnings);
        }

        var draft =
            present.Count == 0
                ? null
                : await call.Client.Configs.EditDraftAsync(path, new() { SecretKeys = present }, call.Author, stop);
        if (call.WantsJson)
        {
            call.WriteJson(new(draft, deleted), OutputJson.Pretty.MarkedSecrets);
            return ExitCode.Ok;
        }

        deleted.ForEach(key => call.Screen.Line(Ink.Strong(Visible.Of(key)), " is marked in the earlier releases."));
        return draft is null ? ExitCode.Ok : await DraftReport.WriteAsync(call, draft, stop);
    }
}
