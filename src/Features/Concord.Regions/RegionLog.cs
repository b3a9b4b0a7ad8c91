namespace Concord.Regions;

/// <summary>The log messages about regions, with ids from 1350 to 1359.</summary>
public sealed partial class RegionLog(ILogger logger)
{
    [LoggerMessage(1350, LogLevel.Warning, "An operation with the other regions has failed; trying again: {Reason}")]
    public partial void StepFailed(string reason);

    [LoggerMessage(1351, LogLevel.Warning, "This region {Reaches} a majority of the regions")]
    public partial void Reach(string reaches);

    [LoggerMessage(
        1352,
        LogLevel.Information,
        "Published {Target}, which region '{Region}' has released for all regions"
    )]
    public partial void Released(string target, string region);

    [LoggerMessage(1353, LogLevel.Error, "The release of {Target} for all regions is not published here: {Reason}")]
    public partial void Refused(string target, string reason);

    [LoggerMessage(1354, LogLevel.Warning, "A change of the regions was interrupted. Continuing it; list {Number}")]
    public partial void Continues(long number);

    [LoggerMessage(
        1355,
        LogLevel.Warning,
        "This cluster may have lost changes that it had acknowledged, so it does not take part in the decisions of "
            + "the regions any more. Run 'concord region remove' in another region, and then 'concord region add'"
    )]
    public partial void Left();

    [LoggerMessage(1356, LogLevel.Error, "This region cannot store the shared value '{Key}': {Reason}")]
    public partial void TooLarge(string key, string reason);
}
