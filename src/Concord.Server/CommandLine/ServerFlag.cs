using Concord.Settings;

namespace Concord.Server.CommandLine;

/// <summary>Parses a value and stores it in the options. Returns the error with its remedy, or null.</summary>
internal delegate string? SetOption(ref ServerOptions options, string text);

/// <summary>
/// One setting. Its flag, its environment variable and its key in the configuration file have the same name.
/// </summary>
/// <param name="Name">The name without dashes, such as <c>data-dir</c>.</param>
/// <param name="Hint">The form of the value, for the help. Empty for a switch.</param>
/// <param name="Show">Returns the value as it is written on the command line.</param>
internal sealed record ServerFlag(
    string Name,
    string Hint,
    string Help,
    Func<ServerOptions, string> Show,
    SetOption Set
)
{
    public string Option => "--" + Name;

    /// <summary>A variable that other programs use too. The variable of this server has priority.</summary>
    public string? SharedVariable { get; init; }

    /// <summary>
    /// A flag of etcd that has no effect here. The server accepts it, so that command lines need no change, but the
    /// help does not show it.
    /// </summary>
    public bool IsHidden { get; init; }

    public string EnvironmentVariable => VariablePrefix + UpperName;

    /// <summary>The variable of etcd, so that the settings of a container or a unit need no change.</summary>
    public string EtcdVariable => "ETCD_" + UpperName;

    public const string VariablePrefix = "CONCORD_";

    private string UpperName => Name.ToUpperInvariant().Replace('-', '_');

    public bool IsSwitch => Hint.Length == 0;
}
