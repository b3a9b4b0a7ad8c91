namespace Concord.Configuration.Rollouts;

internal sealed partial class RolloutLog(ILogger logger)
{
    [LoggerMessage(9700, LogLevel.Information, "Rollout {Release} {Event}. {Reason}")]
    public partial void Moved(long release, string @event, string reason);

    [LoggerMessage(9701, LogLevel.Warning, "Rollouts cannot continue at the moment. The server tries again.")]
    public partial void DriverFailed(Exception error);

    [LoggerMessage(9702, LogLevel.Warning, "The subscribers of a release cannot be listed for another member.")]
    public partial void CensusFailed(Exception error);

    [LoggerMessage(9703, LogLevel.Warning, "A rejection cannot be recorded at the moment. The server tries again.")]
    public partial void RecordingFailed(Exception error);

    [LoggerMessage(
        9704,
        LogLevel.Warning,
        "Restarts of programs cannot be paced at the moment. The server tries again."
    )]
    public partial void PacingFailed(Exception error);
}
