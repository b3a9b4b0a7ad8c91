using System.CommandLine;
using Concord.Cli.Config;
using Concord.Cli.Output;
using Concord.Cli.Rollouts;
using Concord.Client.Approvals;
using Harms = Concord.Protocol.V1.Harms;

namespace Concord.Cli.Approvals;

internal static class ReviewCommands
{
    public static CommandGroup Create() =>
        new(
            "review",
            "Request, approve and schedule changes.",
            new RequestCommand(),
            new ListCommand(),
            new ShowCommand(),
            new ActionCommand(ReviewAction.Comment, "Add a comment.", " -m 'Why not 20?'"),
            new ActionCommand(
                ReviewAction.Approve,
                "Approve the change as it is now. Its authors cannot approve it.",
                " -m 'Looks right'"
            ),
            new ActionCommand(
                ReviewAction.Reject,
                "Reject the change and close the review. The drafts stay.",
                " -m 'Too high'"
            ),
            new ActionCommand(
                ReviewAction.Publish,
                "Publish the change, or start the rollout that a policy requires.",
                " --at '2027-03-01 06:00'"
            ),
            new ActionCommand(ReviewAction.Unschedule, "Cancel the schedule. The review stays open.", ""),
            new ActionCommand(ReviewAction.Withdraw, "Close the review without publishing. The drafts stay.", "")
        );

    private static Argument<long?> Number() => NumberOption.Positive("REVIEW", "The number of the review");

    private static Option<string?> Message(string description, bool isRequired) =>
        new("--message", "-m")
        {
            HelpName = "TEXT",
            Description = description,
            Required = isRequired,
        };

    private sealed class RequestCommand : CliCommand
    {
        private readonly DraftTargets _targets = new();
        private readonly Option<string?> _message = Message(
            "The reason. It becomes the message of the release",
            isRequired: true
        );
        private readonly Option<long?> _rollbackTo = NumberOption.Create(
            "--rollback-to",
            "RELEASE",
            "Review a rollback to this release instead of the drafts",
            min: 1
        );

        private readonly ConfirmOption _confirm = new([.. Harms.All]);

        public RequestCommand()
            : base("request", "Ask for a review of your drafted changes. It replaces an earlier review of them.")
        {
            _targets.AddTo(this);
            Add(_message);
            Add(_rollbackTo);
            Add(_confirm);
            Add(ConfirmOption.YesOption());
            Add(OutputOption.TableOrJson());
        }

        public override IReadOnlyList<string> Examples { get; } =
        ["concord review request orders/prod billing/prod -m 'New currency'"];

        protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
        {
            var request = new ReviewRequest
            {
                Author = call.Author,
                Message = call.Get(_message)!,
                RollbackTo = call.Get(_rollbackTo),
            };
            var (approvals, targets) = (_targets.Client(call).Approvals, await _targets.FindAsync(call, stop));
            var review = await _confirm.SendAsync(
                call,
                given =>
                    approvals.RequestReviewAsync(
                        targets,
                        request with
                        {
                            Confirm = given.Words,
                            IfPlan = given.Plan,
                        },
                        stop
                    ),
                stop
            );
            return ReviewPrinter.Write(call, review, isFull: true);
        }
    }

    private sealed class ListCommand : CliCommand
    {
        private readonly Option<bool> _all = new("--all") { Description = "Also list closed reviews" };
        private readonly Option<long?> _before = NumberOption.Create(
            "--before",
            "REVIEW",
            "Only older reviews than this one",
            min: 1
        );

        public ListCommand()
            : base("list", "List the open reviews and scheduled releases, newest first.")
        {
            Add(_all);
            Add(_before);
            Add(OutputOption.TableOrJson());
        }

        public override IReadOnlyList<string> Examples { get; } =
        ["concord review list", "concord review list --all -o json"];

        protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
        {
            var page = await call.Client.Approvals.ListReviewsAsync(call.Get(_all), call.Get(_before) ?? 0, stop);
            if (call.WantsJson)
            {
                call.WriteJson(page, OutputJson.Pretty.ReviewPage);
            }
            else if (page.Reviews.Count == 0)
            {
                call.Screen.Line(call.Get(_all) ? "No reviews." : "No open reviews.");
            }
            else
            {
                Write(call, page);
            }

            return ExitCode.Ok;
        }

        private static void Write(Invocation call, ReviewPage page)
        {
            var table = new TableView(
                new("REVIEW", KeepWidth: true, Right: true),
                new("STATE", KeepWidth: true),
                new("TARGETS"),
                new("AUTHOR"),
                new("MESSAGE"),
                new("SCHEDULED", KeepWidth: true)
            );
            foreach (var review in page.Reviews)
            {
                table.Row(
                    Ink.Strong($"{review.Number}"),
                    ReviewPrinter.State(review),
                    string.Join(' ', review.Targets.Take(10)) + (review.Targets.Count > 10 ? " …" : ""),
                    Visible.Author(review.Author),
                    ReviewPrinter.Subject(review),
                    review.PublishAt is { } at ? Moment.Local(at, call.Host.Time) : "-"
                );
            }

            call.Screen.Table(table);
            if (page.More)
            {
                call.Screen.Hint($"Older ones:  --before {page.Reviews[^1].Number}");
            }
        }
    }

    private sealed class ShowCommand : CliCommand
    {
        private readonly Argument<long?> _number = Number();

        public ShowCommand()
            : base("show", "Show a review: its change, its approvals and its comments.")
        {
            Add(_number);
            Add(OutputOption.TableOrJson());
        }

        public override IReadOnlyList<string> Examples { get; } = ["concord review show 7"];

        protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop) =>
            ReviewPrinter.Write(
                call,
                await call.Client.Approvals.GetReviewAsync(call.Get(_number)!.Value, call.Author, stop),
                isFull: true
            );
    }

    private sealed class ActionCommand : CliCommand
    {
        private readonly ReviewAction _action;
        private readonly Argument<long?> _number = Number();
        private readonly Option<string?> _comment;
        private readonly ScheduleOption _at = new();
        private readonly Option<string?> _plan = new("--plan")
        {
            HelpName = "PLAN",
            Description =
                "The id of the plan, as 'review show' prints it. Needed if the change was edited after the request",
        };
        private readonly Option<string?> _strategy = new("--strategy")
        {
            HelpName = "NAME",
            Description = "Roll it out with this strategy. Default: the one that a policy requires, if any",
        };
        private readonly RolloutSettingsArguments _rollout = new();
        private readonly ReleaseWait _wait = new();
        private readonly ConfirmOption _confirm = new(
            Harms.LockOut,
            Harms.Delete,
            Harms.AsWritten,
            Harms.Reread,
            Harms.Rejected
        );

        public ActionCommand(ReviewAction action, string description, string example)
            : base(action.ToString().ToLowerInvariant(), description)
        {
            (_action, _comment) = (action, Message("A comment", isRequired: action == ReviewAction.Comment));
            Examples = [$"concord review {Name} 7{example}"];
            List<Option> options = action switch
            {
                ReviewAction.Publish => [_at, _strategy, .. _rollout.All, _plan, _confirm, ConfirmOption.YesOption()],
                ReviewAction.Approve => [_comment, _plan],
                _ => [_comment],
            };
            Add(_number);
            options.ForEach(Add);
            if (action == ReviewAction.Publish)
            {
                _wait.AddTo(this);
            }

            Add(OutputOption.TableOrJson());
        }

        public override IReadOnlyList<string> Examples { get; }

        protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
        {
            var options = new ReviewOptions
            {
                Author = call.Author,
                Comment = call.Get(_comment) ?? "",
                Plan = call.Get(_plan) ?? "",
                At = _at.Of(call),
                Strategy = call.Get(_strategy) ?? "",
                Rollout = _rollout.Of(call),
            };
            if (_wait.IsSet(call) && options.At is not null)
            {
                throw new CommandException(
                    ExitCode.Usage,
                    "--at cannot be combined with --wait.",
                    "Leave one of them out."
                );
            }

            if (_action == ReviewAction.Publish && Question.CanAsk(call))
            {
                options = await OfferRestartsAsync(call, options, stop);
            }

            var action = options.At is null ? _action : ReviewAction.Schedule;
            var (approvals, number) = (call.Client.Approvals, call.Get(_number)!.Value);
            var done = await _confirm.SendAsync(
                call,
                given => approvals.ActOnReviewAsync(number, action, options with { Confirm = given.Words }, stop),
                stop
            );
            var exit = ReviewPrinter.Write(call, done, isFull: false);
            return _wait.IsSet(call) ? await _wait.AfterAsync(call, done.Review.Release!.Value, stop) : exit;
        }

        private async Task<ReviewOptions> OfferRestartsAsync(
            Invocation call,
            ReviewOptions options,
            CancellationToken stop
        )
        {
            var shown = await call.Client.Approvals.GetReviewAsync(call.Get(_number)!.Value, call.Author, stop);
            return options.Strategy.Length > 0 || shown.Review.Strategy is not null
                ? options
                : options with
                {
                    Strategy = await ImpactReport.OfferRestartsAsync(call, shown.Impact, stop) ?? "",
                };
        }
    }
}
