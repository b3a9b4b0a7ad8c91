using System.CommandLine;

namespace Concord.Cli;

/// <summary>The headings below which the help lists the commands of a large group.</summary>
internal static class HelpSections
{
    /// <summary>For commands that no section names. A test demands that there are none.</summary>
    public const string Other = "Other";

    private const string Everyday = "Everyday";
    private const string Operating = "Operating";
    private const string Advanced = "Advanced";

    private static readonly Section[] OfRoot =
    [
        new(
            Everyday,
            "login logout whoami context config flag secrets review rollout service run dev validate plan apply pull"
        ),
        new(
            Operating,
            "init doctor status ready version cluster snapshot auth user role session token trust policy audit "
                + "webhook sync migrate"
        ),
        new(Advanced, "schema render mirror kv lock elect engine region global members event keyring completion"),
    ];

    private static readonly Section[] OfConfig =
    [
        new(Everyday, "list get explain put unset drafts diff discard publish history show changes rollback revert"),
        new(Operating, "activity instances retry watch search compare promote used-by usage share unshare shares"),
        new(Advanced, "clone env-keys delete restore import export prune pin unpin pins"),
    ];

    /// <summary>The commands by heading. Empty for a group that is short enough for one list.</summary>
    public static IEnumerable<IGrouping<string, Command>> Of(Command parent)
    {
        var sections = parent switch
        {
            ConcordCommand => OfRoot,
            { Name: "config" } => OfConfig,
            _ => null,
        };
        return sections is null
            ? []
            : from command in parent.Subcommands
            let section = Array.Find(sections, one => one.Has(command))
            orderby section is null ? sections.Length : Array.IndexOf(sections, section)
            group command by section?.Heading ?? Other;
    }

    private sealed record Section(string Heading, string Names)
    {
        public bool Has(Command command) => Names.Split(' ').Contains(command.Name);
    }
}
