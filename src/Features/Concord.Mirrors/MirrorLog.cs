namespace Concord.Mirrors;

/// <summary>The log messages about mirrors, with ids from 1330 to 1339.</summary>
internal sealed partial class MirrorLog(ILogger logger)
{
    [LoggerMessage(1330, LogLevel.Error, "Updating the mirror {Name} failed; trying again")]
    public partial void KeepingFailed(Exception error, string name);

    [LoggerMessage(1331, LogLevel.Information, "Mirror {Name} holds revision {Revision}: {State}")]
    public partial void Told(string name, long revision, string state);
}
