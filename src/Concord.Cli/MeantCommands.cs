using System.CommandLine;
using Concord.Configuration.Model;

namespace Concord.Cli;

/// <summary>Finds what a person may have meant by a word that is no command of its group.</summary>
internal static class MeantCommands
{
    private const int TyposMax = 2;
    private const int SuggestionsMax = 3;

    /// <summary>Words that mean the same in other tools, and in different groups of this one.</summary>
    private static readonly string[][] Synonyms =
    [
        ["put", "set", "write", "edit"],
        ["add", "create", "new"],
        ["delete", "del", "remove", "rm"],
        ["list", "ls"],
        ["get", "read", "cat"],
        ["show", "describe"],
        ["history", "log"],
        ["revert", "undo"],
        ["on", "enable"],
        ["off", "disable"],
        ["abort", "cancel"],
    ];

    /// <summary>
    /// The commands of the whole program with the fewest typos, where a synonym has none. Among these, those that are
    /// nearest to the group win.
    /// </summary>
    public static IEnumerable<Command> Of(Command root, Command parent, string word)
    {
        var synonyms = Array.Find(Synonyms, one => one.Contains(word)) ?? [];
        var ranked =
            from command in Below(root)
            let typos = synonyms.Contains(command.Name) ? 0 : NearestName.Distance(command.Name, word)
            where typos <= Math.Min(TyposMax, word.Length / 2)
            group command by (typos, IsElsewhere: !parent.Subcommands.Contains(command), command.Name != word) into same
            orderby same.Key
            select same;
        return ranked.FirstOrDefault()?.Take(SuggestionsMax) ?? [];
    }

    private static IEnumerable<Command> Below(Command parent) =>
        parent.Subcommands.Concat(parent.Subcommands.SelectMany(Below));
}
