using System.CommandLine;
using Concord.Client.Kv;
using Concord.Client.Users;
using Concord.Protocol.V1;

namespace Concord.Cli.Access;

/// <summary>
/// The permissions on keys that represent rights on configurations (<see cref="ConfigurationRight"/>).
/// </summary>
internal static class ConfigPermissions
{
    private const string Defaults = "default";

    public static Argument<string> Target()
    {
        var argument = new Argument<string>("APP[/ENV]") { Description = "The application, or one environment of it" };
        argument.Validators.Add(result =>
        {
            var text = result.Tokens.Single().Value;
            if (text.Split('/') is not ([{ Length: > 0 }] or [{ Length: > 0 }, { Length: > 0 }]))
            {
                result.AddError($"'{text}' is not an application: write APP, or APP/ENV for one environment");
            }
        });
        return argument;
    }

    public static Argument<string> Deed()
    {
        var argument = new Argument<string>("DEED")
        {
            Description = string.Join(
                ", ",
                ConfigurationRight.All.Select(static right => $"{right.Name} ({right.Meaning})")
            ),
        };
        argument.AcceptOnlyFromAmong([.. ConfigurationRight.All.Select(static right => right.Name)]);
        return argument;
    }

    /// <summary>
    /// The permissions that a right needs. A role with several rights has all their permissions together.
    /// </summary>
    public static IReadOnlyList<KeyPermission> Of(string target, string right)
    {
        if (Grant(target, right) is { IsKeyRanges: false } grant)
        {
            return [new(KeyAccess.ReadWrite, KeyRange.Single(grant.Key))];
        }

        var needed = ConfigurationRight
            .All.Single(one => one.Name == right)
            .Keys.Select(keys => new KeyPermission(
                keys.Writes ? KeyAccess.ReadWrite : KeyAccess.Read,
                Range(keys.Begin, target)
            ))
            .ToList();
        if (target.Split('/') is [var app, var env] && env != Defaults)
        {
            needed.Add(new(KeyAccess.Read, Range(ConfigurationRight.Published, $"{app}/{Defaults}")));
        }

        return needed;
    }

    /// <summary>All key ranges of a target.</summary>
    public static IReadOnlyList<KeyRange> All(string target) =>
        [
            .. ConfigurationRight
                .All.SelectMany(static right => right.Keys)
                .Select(static keys => keys.Begin)
                .Distinct()
                .Select(begin => Range(begin, target)),
            .. ConfigurationRight.All.Select(right => KeyRange.Single(Grant(target, right.Name).Key)),
        ];

    public static ConfigurationGrant Grant(string target, string right) =>
        target.ToLowerInvariant().Split('/') is [var app, var env]
            ? new(ConfigurationRight.Find(right)!, app, env)
            : new(ConfigurationRight.Find(right)!, target.ToLowerInvariant(), NamePattern.Any);

    private static KeyRange Range(string begin, string target) =>
        KeyRange.Prefix($"{begin}{target.ToLowerInvariant()}/");
}
