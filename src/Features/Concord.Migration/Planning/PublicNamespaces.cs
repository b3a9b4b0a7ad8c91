using System.Text.RegularExpressions;
using Concord.Documents.Foreign;
using Concord.Migration.Input;
using Concord.Migration.Model;

namespace Concord.Migration.Planning;

/// <summary>Finds the namespaces of Apollo that look public, although neither the export nor a name says so.</summary>
internal static partial class PublicNamespaces
{
    private const string MayLackKeys =
        "The export does not say whether this namespace is public. If it is, other applications lack its owner's keys. "
        + $"Use the administrator's export, or give the owner's name 'public: true' in {NameList.Application}/apollo.";

    /// <param name="names">Those of this export and of its earlier parts.</param>
    public static IEnumerable<Difference> Undecided(SourceSet source, ForeignIndex names)
    {
        var applications = names
            .StartingWith(ForeignSystems.Apollo, "")
            .Select(static one => one.Name.Split('/'))
            .ToLookup(static parts => $"{parts[0]}/{parts[3]}", static parts => parts[1], Names.Comparer);
        return source
            .Sections.Where(static one => one.File.MayBePublic)
            .Select(static one => one.File.Name.Split('/'))
            .Where(parts => LooksPublic(parts[0], parts[3]))
            .Select(static parts => new Difference($"{parts[0]}/{parts[1]}/{parts[3]}", "", null, null, MayLackKeys))
            .Distinct();

        bool LooksPublic(string environment, string space) =>
            names.OwnerOfPublic(environment, space) is null
            && (
                applications[$"{environment}/{space}"].Distinct(Names.Comparer).Skip(1).Any()
                || DepartmentPrefix().IsMatch(Contents.StemOf(space))
            );
    }

    /// <summary>By default, the portal starts the name of a public namespace with the id of its department.</summary>
    [GeneratedRegex(@"\A[A-Z][A-Z0-9_-]*\.")]
    private static partial Regex DepartmentPrefix();
}
