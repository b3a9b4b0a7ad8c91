namespace Concord.Extensions;

/// <summary>The priority of Concord among the configuration sources of a host.</summary>
public enum ConcordPrecedence
{
    /// <summary>
    /// Published values override all other sources: files, user secrets, environment variables and the command line.
    /// </summary>
    OverAll,

    /// <summary>
    /// Published values override appsettings files. User secrets, environment variables and the command line override
    /// them.
    /// </summary>
    OverFiles,
}
