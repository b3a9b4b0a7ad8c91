using Microsoft.Extensions.Logging;

namespace Concord.WebConsole.Hosting;

internal sealed partial class ConsoleLog(ILogger logger)
{
    [LoggerMessage(1400, LogLevel.Error, "The page {Path} failed")]
    public partial void PageFailed(Exception error, string path);

    [LoggerMessage(1402, LogLevel.Warning, "The key that protects forms is missing, so {Path} was rendered without it")]
    public partial void NoFormKey(Exception error, string path);

    [LoggerMessage(1401, LogLevel.Warning, "A sign-in failed: {Message}")]
    public partial void ProviderFailed(Exception? error, string message);

    [LoggerMessage(9410, LogLevel.Information, "The provider has sent {Count} groups for {Name}: {Groups}")]
    public partial void GroupsReceived(string name, int count, IEnumerable<string> groups);

    [LoggerMessage(9411, LogLevel.Warning, "{Name} gets only the roles that are for everybody. {Problem}")]
    public partial void NoGroups(string name, string problem);
}
