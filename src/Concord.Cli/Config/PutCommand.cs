using System.CommandLine;
using System.Globalization;
using Concord.Cli.Output;
using Concord.Client.Configs;
using TypedText = Concord.Documents.Formats.TypedText;

namespace Concord.Cli.Config;

internal sealed class PutCommand : CliCommand
{
    private readonly Argument<ConfigurationPath> _path = ConfigArguments.Path();
    private readonly Argument<Dictionary<string, string>> _settings = new("KEY=VALUE")
    {
        Description = "Keys to set; the others stay. Write ':' or '.' between the parts. KEY:=JSON also sets the type",
        Arity = ArgumentArity.ZeroOrMore,
        CustomParser = result => ConfigArguments.ParsePairs(result, "KEY=VALUE"),
    };

    private readonly Option<string?> _file = new("--file", "-f")
    {
        HelpName = "FILE",
        Description =
            "The whole document; - is standard input. It is merged with other people's drafts, and refused if "
            + "it would undo a change that they have published",
    };

    private readonly Option<DocumentFormat> _format = DocumentFiles.FormatOption(
        "The format of the document. Default: by the file's extension. "
            + "With KEY=VALUE: the format of a new configuration"
    );

    private readonly Option<string?> _encoding = DocumentFiles.EncodingOption();
    private readonly Option<string?> _references = DocumentFiles.ReferencesOption();
    private readonly Option<long?> _base = NumberOption.Create(
        "--base",
        "RELEASE",
        "The release that your edit is based on. "
            + "Later changes by others are kept; if they collide with yours, the exit code is 3"
    );

    private readonly Option<bool> _force = new("--force")
    {
        Description = "Overwrite everything, including drafts and releases by others",
    };

    private readonly Option<bool> _secret = new("--secret")
    {
        Description = "Encrypt the values, or all values of the file. KEY=- then reads standard input",
    };

    private readonly Option<bool> _plain = new("--plain")
    {
        Description = "Store the values in clear text, even if the keys were secret before",
    };

    public PutCommand()
        : base("put", "Edit a draft. Services see it after 'concord config publish'.")
    {
        Add(_path);
        Add(_settings);
        Add(_secret);
        Add(SecretKeysOption.Create());
        Add(_plain);
        Add(_file);
        Add(_format);
        Add(_encoding);
        Add(_references);
        Add(_base);
        Add(_force);
        Add(ReplacedDocument.YesOption());
        Add(OutputOption.TableOrJson());
        Validators.Add(result =>
        {
            var hasSettings = result.GetResult(_settings) is { Tokens.Count: > 0 };
            var hasFile = result.GetResult(_file) is not null;
            if (hasSettings && hasFile)
            {
                result.AddError("give either KEY=VALUE or --file, not both");
            }

            if (result.GetResult(_base) is not null && result.GetResult(_force) is not null)
            {
                result.AddError("give either --base or --force, not both");
            }

            if (result.GetResult(_plain) is not null && (hasFile || result.GetResult(_secret) is not null))
            {
                result.AddError("--plain is for KEY=VALUE without --secret");
            }

            if (!hasSettings && !hasFile)
            {
                result.AddError("give what to write: KEY=VALUE … or --file FILE");
            }

            if (!hasFile && (result.GetResult(_encoding) is not null || result.GetResult(_references) is not null))
            {
                result.AddError("--encoding and --references need --file");
            }
        });
    }

    public override IReadOnlyList<string> Examples { get; } =
    [
        "concord config put orders/prod pricing:discount=10 features:fast-checkout=true",
        "concord config put orders/prod@zone=eu-1 pricing:currency=EUR",
        "concord config put orders/prod 'Brokers=[a,b]'",
        "concord config put orders/prod/limits Pool:=50 Proxy:=null",
        "cat password.txt | concord config put orders/prod Db:Password=- --secret",
        "concord config put orders/default --file appsettings.json",
        "concord config put orders/prod/nlog --file nlog.json --references keep",
        "concord config put orders/prod --file edited.yaml --base 12",
        "cat limits.yaml | concord config put orders/prod/limits --file - --format yaml",
    ];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var path = call.Get(_path);
        var condition = new DraftCondition
        {
            Author = call.Author,
            IfMatch = call.Get(_force)
                ? DraftCondition.Anything
                : call.Get(_base)?.ToString(CultureInfo.InvariantCulture),
        };
        if (call.Get(_file) is not { } file)
        {
            var ((set, types), isSecret) = (SplitTypes(call.Get(_settings)), call.Get(_secret));
            if (isSecret || SecretKeysOption.Of(call).Length > 0)
            {
                await ReadInputAsync(call, set, stop);
            }

            var edit = new DraftEdit
            {
                Set = set,
                Types = types,
                Format = call.Get(_format),
                SecretKeys = [.. set.Keys.Where(_ => isSecret), .. SecretKeysOption.Of(call)],
                PlainKeys = call.Get(_plain) ? [.. set.Keys] : [],
            };
            return await DraftReport.WriteAsync(
                call,
                await call.Client.Configs.EditDraftAsync(path, edit, condition, stop),
                stop
            );
        }

        var document = await DocumentFiles.ReadAsync(
            call,
            file,
            new(call.Get(_format), call.Get(_encoding), call.Get(_references)),
            stop
        );
        document = document with { SecretKeys = call.Get(_secret) ? ["*"] : SecretKeysOption.Of(call) };
        if (!call.Get(_force) && file != DocumentFiles.StandardInput)
        {
            await ReplacedDocument.ConfirmAsync(call, path, document.Format, stop);
        }

        // An error must not print a line with a secret into the log of a pipeline.
        call.Source =
            document.SecretKeys.Count > 0
                ? null
                : new(file == DocumentFiles.StandardInput ? "standard input" : file, document.Content);
        return await DraftReport.WriteAsync(
            call,
            await call.Client.Configs.PutDraftAsync(path, document, condition, stop),
            stop
        );
    }

    /// <summary>The key of <c>KEY:=JSON</c> comes with its ':'.</summary>
    public static (Dictionary<string, string>, Dictionary<string, SettingType>) SplitTypes(
        Dictionary<string, string> pairs
    )
    {
        var (set, types) = (new Dictionary<string, string>(), new Dictionary<string, SettingType>());
        foreach (var (name, value) in pairs)
        {
            var (key, text) = (name, value);
            if (name is [_, .., ':'])
            {
                key = name[..^1];
                (text, var type) = TypedText.Parse(value)
                    ?? throw new CommandException(
                        ExitCode.Usage,
                        $"The value after '{Visible.Of(name)}=' is not a JSON string, number, boolean or null.",
                        "Protect the quotes of a string from the shell: 'Zip:=\"10115\"'. "
                            + "Set a list by its elements: Ports:0:=80"
                    );
                types[key] = (SettingType)type;
            }

            if (!set.TryAdd(key, text))
            {
                throw new CommandException(ExitCode.Usage, $"'{Visible.Of(key)}' is given twice.");
            }
        }

        return (set, types);
    }

    private static async Task ReadInputAsync(Invocation call, Dictionary<string, string> set, CancellationToken stop)
    {
        var keys = set.Keys.Where(key => set[key] == DocumentFiles.StandardInput).ToList();
        if (keys.Count > 1)
        {
            throw new CommandException(ExitCode.Usage, "Only one value can come from standard input.");
        }

        foreach (var key in keys)
        {
            if (call.Host.IsTyped())
            {
                call.ErrorScreen.Line($"Type the value of {Visible.Of(key)}, then Enter and Ctrl-D.");
            }

            var reading = new DocumentReadOptions(DocumentFormat.Text, null, "keep") { HasEncodingOption = false };
            var input = await DocumentFiles.ReadAsync(call, set[key], reading, stop);

            // The line break of 'echo' is no part of a password, but that of a PEM file belongs to it.
            var line = input.Content.TrimEnd('\r', '\n');
            set[key] =
                line.Length == 0
                    ? throw new CommandException(
                        ExitCode.Usage,
                        "Standard input is empty.",
                        $"For an empty secret, write {key}="
                    )
                : line.Contains('\n', StringComparison.Ordinal) ? input.Content
                : line;
        }
    }
}
