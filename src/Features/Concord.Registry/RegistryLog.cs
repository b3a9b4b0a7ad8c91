namespace Concord.Registry;

/// <summary>The log messages of the registry, with ids from 1900 to 1999.</summary>
public sealed partial class RegistryLog(ILogger logger)
{
    [LoggerMessage(1900, LogLevel.Error, "Following the registry failed; trying again")]
    public partial void FollowFailed(Exception error);

    [LoggerMessage(
        1901,
        LogLevel.Warning,
        "{Service}: {Critical} instances are critical because they are silent or their host is dead; "
            + "{Gone} were removed"
    )]
    public partial void Expired(string service, int critical, int gone);

    [LoggerMessage(
        1902,
        LogLevel.Warning,
        "{Service}: {Held} of {Total} instances are silent or lost their host but are kept for now, "
            + "because more than {Percent} % did so at once"
    )]
    public partial void Held(string service, int held, int total, int percent);

    [LoggerMessage(1903, LogLevel.Error, "{Service}: looking for expired instances failed; trying again")]
    public partial void SweepFailed(Exception error, string service);

    [LoggerMessage(
        1904,
        LogLevel.Warning,
        "Could not mark {Service}/{Id} as disconnected; it stays until its time to live is over"
    )]
    public partial void LossNotWritten(Exception error, string service, string id);

    [LoggerMessage(1905, LogLevel.Error, "Distributing the health checks failed; trying again")]
    public partial void ChecksFailed(Exception error);

    [LoggerMessage(
        1906,
        LogLevel.Warning,
        "The result of checking {Service}/{Id} could not be written; trying again with the next check"
    )]
    public partial void ResultNotWritten(Exception error, string service, string id);

    [LoggerMessage(1907, LogLevel.Information, "{Service}/{Id} is {State}: {Reason}")]
    public partial void Checked(string service, string id, string state, string reason);

    [LoggerMessage(
        1908,
        LogLevel.Warning,
        "{Service}: instances that stopped responding or lost their host keep their state, "
            + "because it cannot be written: {Problem}"
    )]
    public partial void SweepRefused(string service, string problem);

    [LoggerMessage(
        1909,
        LogLevel.Warning,
        "The key of {Service}/{Id} does not contain an instance; "
            + "it is ignored until the instance registers again or the key is deleted"
    )]
    public partial void NoInstance(string service, string id);

    [LoggerMessage(1910, LogLevel.Error, "The view {View} could not be updated; its watches start again")]
    public partial void ViewFailed(Exception error, string view);
}
