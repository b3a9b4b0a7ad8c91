using Concord.Cli.Output;
using Concord.Client.Configs;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.FeatureFlags;

/// <summary>The JSON form of a published flag.</summary>
internal sealed class FlagJson(V1.FlagInfo flag)
{
    public string Name => flag.Name;

    public bool Enabled => flag.Enabled;

    public string Description => flag.Description;

    public string Owner => flag.Owner;

    public string Audience => flag.Audience;

    public double Percent => flag.Percent;

    public IReadOnlyList<string> Users => flag.Users;

    public IEnumerable<FlagGroupJson> Groups =>
        flag.Groups.Select(static one => new FlagGroupJson(one.Name, one.Percent));

    public IReadOnlyList<string> ExcludedUsers => flag.ExcludedUsers;

    public IEnumerable<FlagVariantJson> Variants =>
        flag.Variants.Select(static one => new FlagVariantJson(one.Name, one.Percent, one.Value));

    public string? DefaultVariant => Json.Optional(flag.DefaultVariant);

    public string? Problem => Json.Optional(flag.Problem);

    public ConfigurationPath Source => flag.Source.ToRecord();
}

internal sealed record FlagGroupJson(string Name, double Percent);

internal sealed record FlagVariantJson(string Name, double Percent, string Value);

/// <param name="Ignored">The entries of the configuration that are not flags.</param>
internal sealed record FlagList(IReadOnlyList<FlagJson> Flags, IReadOnlyList<string> Ignored, long Release);
