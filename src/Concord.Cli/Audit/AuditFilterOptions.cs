using System.CommandLine;
using System.Globalization;
using Concord.Client.Audit;
using Concord.Shared.Text;

namespace Concord.Cli.Audit;

/// <summary>The filters that list and export share.</summary>
internal sealed class AuditFilterOptions
{
    private static readonly string[] TimeFormats = ["yyyy-MM-dd", "yyyy-MM-dd HH:mmK", "yyyy-MM-dd HH:mm:ss.FFFFFFFK"];

    private readonly Option<string?> _actor = Text("--actor", "NAME", "Only what this user did");
    private readonly Option<string?> _action = Text(
        "--action",
        "ACTION",
        "Only this action, such as user.add, or a group, such as user"
    );
    private readonly Option<string?> _target = Text("--target", "TEXT", "Only targets that contain this");
    private readonly Option<string?> _search = Text("--search", "TEXT", "Only entries with this in any of their texts");
    private readonly Option<string?> _since = Text(
        "--since",
        "TIME",
        "Only from this time on: an age such as 30m, 12h or 7d, or a time such as 2026-03-10 or 2026-03-10T14:00Z"
    );
    private readonly Option<string?> _until = Text("--until", "TIME", "Only before this time");
    private readonly Option<long?> _after = NumberOption.Create("--after", "ENTRY", "Only entries after this one");
    private readonly Option<long?> _before = NumberOption.Create(
        "--before",
        "ENTRY",
        "Only entries before this one",
        min: 1
    );

    public void AddTo(Command command) =>
        Array.ForEach<Option>([_actor, _action, _target, _search, _since, _until, _after, _before], command.Add);

    public AuditFilter Read(Invocation call) =>
        new()
        {
            Actor = call.Get(_actor),
            Action = call.Get(_action),
            Target = call.Get(_target),
            Search = call.Get(_search),
            Since = TimeOf(call, _since),
            Until = TimeOf(call, _until),
            After = call.Get(_after),
            Before = call.Get(_before),
        };

    private static Option<string?> Text(string name, string helpName, string description) =>
        new(name) { HelpName = helpName, Description = description };

    public static DateTimeOffset? TimeOf(Invocation call, Option<string?> option)
    {
        if (call.Get(option) is not { } text)
        {
            return null;
        }

        if (DurationText.TryParse(text, TimeSpan.MaxValue, out var age))
        {
            var now = call.Host.Time.GetUtcNow();
            return now.AddSeconds(-Math.Min(age.TotalSeconds, now.ToUnixTimeSeconds() - 1));
        }

        // Without a zone, a time is local, as the table shows it.
        return DateTimeOffset.TryParseExact(
            text.Replace('T', ' '),
            TimeFormats,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeLocal,
            out var time
        )
            ? time
            : throw new CommandException(
                ExitCode.Usage,
                $"{option.Name} is '{text}', which is not a time.",
                "Give an age such as 30m, 12h or 7d, or a time such as 2026-03-10 or 2026-03-10T14:00Z."
            );
    }
}
