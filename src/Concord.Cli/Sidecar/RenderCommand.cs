using System.CommandLine;
using Concord.Client;

namespace Concord.Cli.Sidecar;

internal sealed class RenderCommand : SidecarCommand
{
    private readonly Option<string> _to = new("--to")
    {
        HelpName = "FILE",
        Description = "The file to keep current",
        Required = true,
    };
    private readonly Option<string?> _template = new("--template")
    {
        HelpName = "FILE",
        Description = "A Scriban template over settings and services",
    };
    private readonly Option<string?> _format = new("--format")
    {
        Description =
            "Write all settings in this format, without a template. env is quoted for a shell; docker-env is not, for "
            + "Docker's --env-file and kubectl's --from-env-file. Default: the extension of the file",
    };
    private readonly Option<string[]> _services = new("--service")
    {
        HelpName = "NAME",
        Description = "Give the template the healthy instances of this service; may be given several times",
    };
    private readonly Option<string?> _check = new("--check")
    {
        HelpName = "COMMAND",
        Description =
            "A shell command that checks the new file. If it fails, the old file stays and the release is rejected. "
            + "If it names $CONCORD_FILE, it runs before the file is replaced, and also for unpublished changes",
    };
    private readonly Option<string?> _reload = new("--reload")
    {
        HelpName = "COMMAND",
        Description = "A shell command that makes the program read the new file",
    };
    private readonly Option<bool> _once = new("--once") { Description = "Write the file and exit" };

    public RenderCommand()
        : base("render", "Keep a file current with settings and service instances, until Ctrl-C.")
    {
        _format.AcceptOnlyFromAmong(FileRenderer.Formats);
        AddOptions(_to, _template, _format, _services, _check, _reload, _once);
        Validators.Add(result =>
        {
            var hasTemplate = result.GetResult(_template) is not null;
            if (result.GetResult(hasTemplate ? _format : _services) is not null)
            {
                result.AddError(hasTemplate ? "give --template or --format, not both" : "--service needs --template");
            }
        });
    }

    public override IReadOnlyList<string> Examples { get; } =
    [
        "concord render orders/prod --to settings.yaml --once",
        "concord render edge/prod --template site.tpl --to site.conf --check 'nginx -t' --reload 'nginx -s reload'",
    ];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        using var context = ContextOf(call);
        var once = call.Get(_once);
        var template = call.Get(_template) is { } path ? FileTemplate.Read(path) : null;
        var format = template is null ? FormatOf(call) : "";
        var file = new ManagedFile(context, call.Get(_to)!, call.Get(_check), call.Get(_reload))
        {
            ToleratesFailedReload = !once,
        };
        var services = new FollowedServices(context, call.Get(_services) ?? []);
        var renderer = new FileRenderer(context, file, template, format, services);
        await using var delivery = new SettingsDelivery(
            context,
            renderer.DeliverAsync,
            new() { Validator = once ? "" : renderer.Validator, QuestionFormat = renderer.ServerFormat }
        );
        var questions = new PendingQuestions(delivery, renderer.ValidateAsync, context.Time);
        try
        {
            await delivery.StartAsync(stop);
        }
        catch (ConcordException outage) when (outage.IsTransient)
        {
            await renderer.RestoreAsync(delivery.Subscription.Current, stop);
            if (!File.Exists(file.Path))
            {
                throw;
            }

            context.Log.Warn($"{file.Path} has its last known good content. {outage.Message}");
        }
        catch (CommandException) when (!once && File.Exists(file.Path))
        {
            context.Log.Warn($"{file.Path} keeps its content until a release is accepted.");
        }

        renderer.Save(delivery.Subscription.Current);
        if (once)
        {
            return delivery.Subscription.State.RejectedReason is null ? ExitCode.Ok : ExitCode.Failure;
        }

        delivery.LogConnection();
        delivery.InputFailed += services.RetryLater;
        try
        {
            await services.FollowAsync(
                delivery.NoteNewInput,
                ending => FollowAsync(context, delivery, questions, renderer, ending),
                stop
            );
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // This is the only way to end it, so it is success.
        }

        return ExitCode.Ok;
    }

    private static async Task FollowAsync(
        SidecarContext context,
        SettingsDelivery delivery,
        PendingQuestions questions,
        FileRenderer renderer,
        CancellationToken stop
    )
    {
        while (true)
        {
            try
            {
                await (
                    delivery.IsBehind ? delivery.CatchUpAsync(stop)
                    : questions.Take() is { } question ? questions.AnswerAsync(question, stop)
                    : delivery.WaitAsync(stop)
                );
                renderer.Save(delivery.Subscription.Current);
            }
            catch (ConcordException outage) when (outage.IsTransient)
            {
                // An outage is no fault of the release.
                await context.PauseAsync(stop);
            }
        }
    }

    private string FormatOf(Invocation call) =>
        (call.Get(_format) ?? Path.GetExtension(call.Get(_to)!).TrimStart('.')) switch
        {
            "yml" => "yaml",
            var format when FileRenderer.Formats.Contains(format) => format,
            _ => throw new CommandException(
                ExitCode.Usage,
                $"The name '{call.Get(_to)}' does not tell the format.",
                $"Add --template, or --format with one of {string.Join(", ", FileRenderer.Formats)}."
            ),
        };
}
