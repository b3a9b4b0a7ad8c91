using Concord.Documents.Foreign;
using Concord.Documents.Model;
using Concord.Migration.Model;

namespace Concord.Migration.Planning;

/// <summary>
/// Decides the details of foreign names that depend on what is published. A repeated migration must not change what
/// connected clients get.
/// </summary>
internal static class NameDetails
{
    public static void Decide(SourceSet source, TargetState state)
    {
        var published = state
            .NameLists()
            .Where(list => list.Key.Environment == source.System && !state.Unpublished.Contains(list.Key))
            .SelectMany(static list => list.Value)
            .ToLookup(static name => SpaceOf(name.Name));
        foreach (var space in source.Sections.GroupBy(static one => SpaceOf(one.File.Name)))
        {
            List<ForeignDocument> earlier = [.. published[space.Key]];
            List<SourceSection> sections = [.. space];
            if (source.System == ForeignSystems.Consul && earlier.TrueForAll(static name => name.IsStrict))
            {
                sections.ForEach(static one => one.File = one.File with { IsStrict = true });
                source.Note(space.Key, DatacentersOf(space.Key));
            }

            if (sections[0].File.InstanceEnvironment is { } environment)
            {
                // Connected providers would stay behind, while queries go elsewhere.
                if (earlier.Count > 0 && earlier.TrueForAll(static name => name.InstanceEnvironment is null))
                {
                    sections.ForEach(static one => one.File = one.File with { InstanceEnvironment = null });
                    source.Doubt(
                        space.Key,
                        "Its instances stay in the environment of this id, because it is published already, "
                            + "and providers may be connected. "
                            + $"To move them, restart all members with --nacos-names {space.Key}={environment}."
                    );
                }
                else
                {
                    source.Note(
                        space.Key,
                        $"After the publish, its instances are in the environment {environment} too."
                    );
                }
            }
        }
    }

    private static string SpaceOf(string name) => name.Split('/')[0];

    private static string DatacentersOf(string space) =>
        space == ConfigNames.DefaultEnvironment
            ? "Clients get these keys without 'dc', with dc=dc1, and with an environment of these applications. "
                + "Any other 'dc' gets 500. If clients send their datacenter's name, give it as --environment."
            : $"Clients get these keys with dc={space}, which has no other migrated keys. "
                + $"Without 'dc' or with dc=dc1, they need --compatible-environment {space} on the server.";
}
