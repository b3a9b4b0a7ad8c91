using System.Text.RegularExpressions;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Input;
using Concord.Migration.Model;
using Concord.Migration.Serving;

namespace Concord.Migration.Planning;

/// <summary>Finds the namespaces of Apollo whose readers may lack the keys of a public one.</summary>
internal static partial class PublicNamespaces
{
    private const string MayLackKeys =
        "The export does not say whether this namespace is public. If it is, other applications lack its owner's keys. "
        + $"Use the administrator's export, or give the owner's name 'public: true' in {NameList.Application}/apollo.";

    /// <summary>Those that look public, although neither the export nor a name says so.</summary>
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

    /// <summary>An association becomes an import only if the same part of the export has the owner.</summary>
    public static IEnumerable<Difference> WithoutOwner(SourceSet source, ForeignIndex names, TargetState state)
    {
        var own = source.OwnNames.ToHashSet(Names.Comparer);
        return from name in names.StartingWith(ForeignSystems.Apollo, "")
            let parts = name.Name.Split('/')
            let shared = ApolloNames.Find(names, parts[0], parts[1], [parts[2]], parts[3]).Public
            where shared is { Format: ConfigFormat.Properties } && own.Contains(name.Name) != own.Contains(shared.Name)
            let path = name.Parts[0].Path.Main
            let present = state.Effective(path)
            from key in state.Effective(shared!.Parts[0].Path.Main).Keys
            where !present.ContainsKey(key)
            select new Difference(path.Text, key, null, null, $"It lacks this key of {shared}. Migrate both together.")
            {
                OnlyOwnClients = true,
            };
    }

    /// <summary>By default, the portal starts the name of a public namespace with the id of its department.</summary>
    [GeneratedRegex(@"\A[A-Z][A-Z0-9_-]*\.")]
    private static partial Regex DepartmentPrefix();
}
