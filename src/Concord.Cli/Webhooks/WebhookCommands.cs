using System.CommandLine;
using Concord.Cli.Output;
using Concord.Client.Webhooks;

namespace Concord.Cli.Webhooks;

internal sealed record WebhookListJson(IReadOnlyList<WebhookStatus> Webhooks);

internal sealed record DeliveryListJson(IReadOnlyList<WebhookDelivery> Deliveries);

internal sealed record AddedWebhookJson(string Name, string Secret);

internal static class WebhookCommands
{
    public static CommandGroup Create() =>
        new(
            "webhook",
            "Notify programs and chats of releases, rollouts and reviews.",
            new AddCommand(),
            new ListCommand(),
            new TestCommand(),
            new DeliveriesCommand(),
            new RedeliverCommand(),
            new RemoveCommand()
        );

    /// <summary>A command about one webhook.</summary>
    private abstract class NamedCommand : CliCommand
    {
        private readonly Argument<string> _name = new("NAME") { Description = "The name of the webhook" };

        protected NamedCommand(string name, string description)
            : base(name, description) => Add(_name);

        public override IReadOnlyList<string> Examples => [$"concord webhook {Name} team-chat"];

        protected string NameIn(Invocation call) => call.Get(_name);
    }

    private sealed class AddCommand : NamedCommand
    {
        private readonly Argument<string> _url = new("URL") { Description = "Where events are posted" };
        private readonly Option<string?> _format = new("--format")
        {
            HelpName = "FORMAT",
            Description =
                "The body: json for the whole event (the default), or a message for chat (Slack), "
                + "teams, dingtalk, feishu or wecom",
        };
        private readonly Option<string[]> _events = new("--events")
        {
            HelpName = "TYPE,…",
            Description = "Only these events, such as 'rollout.*,release.rejected'",
        };
        private readonly Option<string?> _scope = new("--scope")
        {
            HelpName = "APP/ENV",
            Description = "Only events that reach these environments, such as '*/prod'",
        };
        private readonly Option<bool> _replace = new("--replace")
        {
            Description = "Give an existing webhook these settings and a new secret",
        };

        public AddCommand()
            : base("add", "Add a webhook. Prints its signing secret once.")
        {
            Add(_url);
            Add(_format);
            Add(_events);
            Add(_scope);
            Add(_replace);
            Add(OutputOption.TableOrJson());
        }

        public override IReadOnlyList<string> Examples { get; } =
        ["concord webhook add team-chat https://chat.example.com/hooks/abc --format chat --scope '*/prod'"];

        protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
        {
            if (!Uri.TryCreate(call.Get(_url), UriKind.Absolute, out var url))
            {
                throw new CommandException(ExitCode.Usage, "The URL is not valid.", "Write https://HOST/PATH.");
            }

            var webhook = new Webhook(NameIn(call), url)
            {
                Format = call.Get(_format) ?? "",
                Events =
                [
                    .. (call.Get(_events) ?? []).SelectMany(static one =>
                        one.Split(',', StringSplitOptions.TrimEntries)
                    ),
                ],
                Scope = call.Get(_scope) ?? "",
            };
            var secret = await call.Client.Webhooks.AddAsync(webhook, call.Get(_replace), stop);
            if (call.WantsJson)
            {
                call.WriteJson(new(webhook.Name, secret), OutputJson.Pretty.AddedWebhookJson);
            }
            else
            {
                call.Screen.Line(secret);
                call.ErrorScreen.Line(
                    $"The signing secret is not shown again. Try the webhook:  concord webhook test {webhook.Name}"
                );
            }

            return ExitCode.Ok;
        }
    }

    private sealed class ListCommand : CliCommand
    {
        public ListCommand()
            : base("list", "List the webhooks, with their pending and failed deliveries.") =>
            Add(OutputOption.TableOrJson());

        public override IReadOnlyList<string> Examples { get; } = ["concord webhook list"];

        protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
        {
            var webhooks = await call.Client.Webhooks.ListAsync(stop);
            if (call.WantsJson)
            {
                call.WriteJson(new(webhooks), OutputJson.Pretty.WebhookListJson);
                return ExitCode.Ok;
            }

            var table = new TableView(
                new("NAME"),
                new("HOST"),
                new("FORMAT"),
                new("EVENTS"),
                new("SCOPE"),
                new("PENDING", Right: true),
                new("FAILED", Right: true)
            );
            foreach (var (one, pending, failed) in webhooks)
            {
                table.Row(
                    Ink.Strong(one.Name),
                    Visible.Of(one.Url.Authority),
                    one.Format,
                    string.Join(',', one.Events),
                    one.Scope,
                    $"{pending}",
                    $"{failed}"
                );
            }

            call.Screen.Table(table);
            return ExitCode.Ok;
        }
    }

    private sealed class TestCommand() : NamedCommand("test", "Send a test event, and fail unless it is accepted.")
    {
        /// <summary>Half a minute: the server may first finish another attempt, and each has ten seconds.</summary>
        private const int Polls = 120;
        private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

        protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
        {
            var (name, webhooks) = (NameIn(call), call.Client.Webhooks);
            var id = await webhooks.TestAsync(name, stop);
            call.Screen.Hint("Waiting for the receiver…");
            call.Screen.Flush();
            WebhookDelivery? tried = null;
            for (var poll = 0; poll < Polls && tried is null; poll++)
            {
                await Task.Delay(PollInterval, call.Host.Time, stop);
                tried = (await webhooks.ListDeliveriesAsync(name, stop)).FirstOrDefault(one =>
                    one.Id == id && one.Attempts > 0
                );
            }

            if (tried is not { State: "delivered" })
            {
                throw new CommandException(
                    ExitCode.Failure,
                    $"The test event was not delivered: {tried?.Result ?? "it is still queued"}.",
                    $"See 'concord webhook deliveries {name}'."
                );
            }

            call.Screen.Line($"The test event was delivered: {tried.Result}.");
            return ExitCode.Ok;
        }
    }

    private sealed class DeliveriesCommand : NamedCommand
    {
        public DeliveriesCommand()
            : base("deliveries", "List the newest deliveries and their results.") => Add(OutputOption.TableOrJson());

        protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
        {
            var deliveries = await call.Client.Webhooks.ListDeliveriesAsync(NameIn(call), stop);
            if (call.WantsJson)
            {
                call.WriteJson(new(deliveries), OutputJson.Pretty.DeliveryListJson);
                return ExitCode.Ok;
            }

            var table = new TableView(
                new("ID", KeepWidth: true),
                new("AGE", Dispensable: true),
                new("EVENT"),
                new("STATE", KeepWidth: true),
                new("TRIES", Right: true),
                new("RESULT")
            );
            foreach (var one in deliveries)
            {
                table.Row(
                    one.Id,
                    Moment.Since(one.Time, call.Host.Time),
                    one.Type,
                    new Ink(one.State, one.State == "delivered" ? Palette.Added : Palette.Changed),
                    $"{one.Attempts}",
                    Visible.Of(one.Result)
                );
            }

            call.Screen.Table(table);
            return ExitCode.Ok;
        }
    }

    private sealed class RedeliverCommand : NamedCommand
    {
        private readonly Argument<string> _id = new("ID") { Description = "The id from 'concord webhook deliveries'" };

        public RedeliverCommand()
            : base("redeliver", "Send a delivery again now.") => Add(_id);

        public override IReadOnlyList<string> Examples { get; } =
        ["concord webhook redeliver team-chat 00000000002a5c1e90b7d344"];

        protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
        {
            await call.Client.Webhooks.RedeliverAsync(NameIn(call), call.Get(_id), stop);
            call.Screen.Line("The delivery is queued.");
            return ExitCode.Ok;
        }
    }

    private sealed class RemoveCommand() : NamedCommand("remove", "Remove a webhook, with its pending deliveries.")
    {
        protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
        {
            await call.Client.Webhooks.RemoveAsync(NameIn(call), stop);
            call.Screen.Line($"Webhook {NameIn(call)} is removed.");
            return ExitCode.Ok;
        }
    }
}
