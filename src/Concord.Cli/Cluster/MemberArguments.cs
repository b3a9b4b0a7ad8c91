using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Concord.Protocol.V1;

namespace Concord.Cli.Cluster;

/// <summary>How members are written on the command line.</summary>
internal static class MemberArguments
{
    private const string NewMemberForm = "NAME=URL[,URL…]";

    /// <summary>A member that is to be added.</summary>
    public static Argument<NewMemberArgument> Newcomer() =>
        new(NewMemberForm)
        {
            Description = "Name of the new member, and where the other members will reach it: n4=http://10.0.0.4:2380",
            CustomParser = result => ParseNewcomer(result.Tokens.Single().Value, result),
        };

    /// <summary>Several members that are to be added.</summary>
    public static Option<NewMemberArgument[]> Newcomers(string description) =>
        new("--add")
        {
            Description = description,
            HelpName = NewMemberForm,
            CustomParser = result => [.. result.Tokens.Select(token => ParseNewcomer(token.Value, result))],
        };

    /// <summary>An existing member, by name or id.</summary>
    public static ClusterMember Find(IReadOnlyList<ClusterMember> members, string word)
    {
        ClusterMember[] named = [.. members.Where(member => member.Name == word)];
        if (named.Length > 1)
        {
            throw new CommandException(
                ExitCode.Usage,
                $"{named.Length} members have the name '{word}'.",
                $"Name it by its id: {string.Join(" or ", named.Select(member => Hex(member.Id)))}"
            );
        }

        return named is [var only] ? only
            : ulong.TryParse(word, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var id)
            && members.FirstOrDefault(member => member.Id == id) is { } numbered
                ? numbered
            : throw new CommandException(
                ExitCode.NotFound,
                $"There is no member '{word}'.",
                $"The members are {string.Join(", ", members.Select(NameOf))}."
            );
    }

    /// <summary>The name of a member for people. A member that was never started has only its id.</summary>
    public static string NameOf(ClusterMember member) => member.Name.Length > 0 ? member.Name : Hex(member.Id);

    public static string Hex(ulong id) => id.ToString("x", CultureInfo.InvariantCulture);

    private static NewMemberArgument ParseNewcomer(string text, ArgumentResult result)
    {
        var equals = text.IndexOf('=', StringComparison.Ordinal);
        if (equals <= 0)
        {
            result.AddError($"'{text}' is not a new member: write {NewMemberForm}, such as n4=http://10.0.0.4:2380");
            return null!;
        }

        var urls = new List<string>();
        foreach (var one in text[(equals + 1)..].Split(','))
        {
            if (PeerAddress.Parse(one, out var url) is { } problem)
            {
                result.AddError(problem);
            }
            else
            {
                urls.Add(url);
            }
        }

        return new(text[..equals], urls);
    }
}

/// <summary>
/// A new member as it was written: the name to start it with, and the addresses for the other members.
/// </summary>
internal sealed record NewMemberArgument(string Name, IReadOnlyList<string> PeerUrls);
