using System.CommandLine;
using System.Globalization;

namespace Concord.Cli.Approvals;

/// <summary>The time of a scheduled release.</summary>
internal sealed class ScheduleOption : Option<string?>
{
    private static readonly string[] Formats = ["yyyy-MM-ddTHH:mmK", "yyyy-MM-ddTHH:mm:ss.FFFFFFFK"];

    public ScheduleOption()
        : base("--at")
    {
        HelpName = "TIME";
        Description = "Publish later: '2027-03-01 06:00' in your time zone, or 2027-03-01T06:00Z";
    }

    public DateTimeOffset? Of(Invocation call)
    {
        if (call.Get(this) is not { } text)
        {
            return null;
        }

        var zone = call.Host.Time.LocalTimeZone;
        if (
            !DateTime.TryParseExact(
                text.Replace(' ', 'T'),
                Formats,
                CultureInfo.InvariantCulture,
                DateTimeStyles.AdjustToUniversal,
                out var time
            )
            || time.Year <= DateTime.UnixEpoch.Year
            || (time.Kind != DateTimeKind.Utc && (zone.IsInvalidTime(time) || zone.IsAmbiguousTime(time)))
        )
        {
            throw new CommandException(
                ExitCode.Usage,
                $"--at is '{text}', which does not name one future moment.",
                "Write '2027-03-01 06:00', or with an offset 2027-03-01T06:00+01:00."
            );
        }

        return time.Kind == DateTimeKind.Utc ? time : TimeZoneInfo.ConvertTimeToUtc(time, zone);
    }
}
