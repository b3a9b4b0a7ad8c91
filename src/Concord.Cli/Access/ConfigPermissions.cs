using System.CommandLine;
using Concord.Client;
using Concord.Client.Kv;
using Concord.Protocol.V1;
using Grpc.Core;

namespace Concord.Cli.Access;

/// <summary>
/// The permissions on keys that represent rights on configurations (<see cref="ConfigurationRight"/>).
/// </summary>
internal static class ConfigPermissions
{
    private const string Defaults = "default";

    public static Argument<string> Target()
    {
        var argument = new Argument<string>("APP[/ENV]")
        {
            Description = "The application, or one environment of it. * stands for any text",
        };
        argument.Validators.Add(result =>
        {
            try
            {
                ConfigurationGrant.Parse(ConfigurationRight.Read, result.Tokens.Single().Value);
            }
            catch (FormatException error)
            {
                result.AddError(error.Message);
            }
        });
        return argument;
    }

    public static Argument<string> RightArgument()
    {
        var argument = new Argument<string>("RIGHT")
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

    public static ConfigurationGrant Grant(string target, string right) =>
        ConfigurationGrant.Parse(ConfigurationRight.Find(right)!, target);

    /// <summary>Gives a role a right. The server turns it into permissions.</summary>
    public static Task GrantRightAsync(
        this ConcordClient client,
        string role,
        ConfigurationGrant grant,
        CancellationToken stop
    )
    {
        var request = new RoleRight
        {
            Role = role,
            Right = grant.Right.Name,
            Target = grant.Target,
        };
        return client.Identities.GrantRightAsync(request, cancellationToken: stop).ResponseAsync;
    }

    /// <summary>Empty for an owner who may change the role's rights but not see all its permissions.</summary>
    public static async Task<IReadOnlyList<KeyPermission>> VisibleAsync(
        Invocation call,
        string role,
        CancellationToken stop
    )
    {
        try
        {
            return await call.Client.GetPermissionsAsync(role, stop);
        }
        catch (ConcordServerException error) when (error.Status == StatusCode.PermissionDenied)
        {
            return [];
        }
    }

    private static KeyRange Range(string begin, string target) =>
        KeyRange.Prefix($"{begin}{target.ToLowerInvariant()}/");
}
