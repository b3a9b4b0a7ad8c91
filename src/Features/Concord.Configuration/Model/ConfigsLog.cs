namespace Concord.Configuration.Model;

/// <summary>The log messages of the configuration centre, with ids from 1300 to 1399.</summary>
internal sealed partial class ConfigsLog(ILogger logger)
{
    [LoggerMessage(1300, LogLevel.Error, "Following the configurations failed; trying again")]
    public partial void FollowFailed(Exception error);

    [LoggerMessage(
        1301,
        LogLevel.Information,
        "Release {Number} by {Author}: {Configurations} configurations, {Keys} keys"
    )]
    public partial void Released(long number, string author, int configurations, int keys);

    [LoggerMessage(
        1303,
        LogLevel.Error,
        "{Application}/{Environment} cannot be resolved; its subscribers keep their current settings"
    )]
    public partial void ViewFailed(Exception error, string application, string environment);
}
