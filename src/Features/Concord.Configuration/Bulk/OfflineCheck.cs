using Concord.Documents.Model;

namespace Concord.Configuration.Bulk;

/// <summary>Checks files without a server, as the first release of an empty store.</summary>
public sealed class OfflineCheck
{
    public OfflineCheck(IReadOnlyList<ApplicationFiles> applications)
    {
        var checks = applications.ToDictionary(static one => one.Name, static one => new ApplicationCheck(one));
        Parallel.ForEach(checks.Values, one => one.Run(checks));
        Errors = [.. applications.SelectMany(one => checks[one.Name].Errors).DistinctBy(static one => one.Message)];
        Warnings = [.. applications.SelectMany(one => checks[one.Name].Warnings)];
    }

    public IReadOnlyList<ConfigError> Errors { get; }

    public IReadOnlyList<string> Warnings { get; }
}
