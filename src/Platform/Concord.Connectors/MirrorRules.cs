namespace Concord.Connectors;

/// <summary>Decides whether a mirror may be added. Each refusal is a <see cref="MirrorException"/>.</summary>
public static class MirrorRules
{
    public static void RequireValid(MirrorRecord record)
    {
        if (MirrorStores.Problem(record.Url, record.Key) is { } problem)
        {
            throw new MirrorException(
                "URL is not the address of a supported store.",
                $"{char.ToUpperInvariant(problem[0])}{problem[1..]}."
            );
        }

        if (record.Document is not null && !MirrorStores.HoldDocuments(record.Url))
        {
            throw new MirrorException(
                "--document is for zookeeper:// only.",
                "Leave it out: Redis and etcd store each setting separately."
            );
        }

        if (record.Document is not (null or "json" or "yaml" or "properties"))
        {
            throw new MirrorException("The format of the document is unknown.", "Use json, yaml or properties.");
        }
    }

    /// <summary>Two mirrors in, above or below one key would undo each other's writes.</summary>
    public static void RequireFree(
        string name,
        MirrorRecord record,
        IEnumerable<(string Name, MirrorRecord Record)> present
    )
    {
        foreach (var (otherName, other) in present.OrderBy(one => one.Name != name))
        {
            if (otherName != name && MirrorStores.Overlap(other, record))
            {
                throw new MirrorException(
                    $"The mirror '{otherName}' writes there already.",
                    "Choose a --store-key that is neither above nor below that of the other mirror, "
                        + "or remove that mirror."
                );
            }

            var isSame =
                (other.Application, other.Environment) == (record.Application, record.Environment)
                && MirrorStores.AreInOnePlace(other, record);
            if (otherName == name && !isSame)
            {
                throw new MirrorException(
                    $"There is a mirror '{name}' already, "
                        + $"of {other.Application}/{other.Environment} in '{other.Key}' "
                        + $"at {MirrorStores.Show(other.Url)}.",
                    "Choose another --name, or remove that one."
                );
            }
        }
    }
}
