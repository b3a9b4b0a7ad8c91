using Concord.Mvcc;
using Concord.Registry.Records;

namespace Concord.Registry.Views;

/// <summary>Tells the keeper of a copy of the registry which instances it must read again.</summary>
public static class RegistryChanges
{
    /// <summary>Beyond so many changes of any keys, reading all instances is not slower.</summary>
    private const int ChangesMax = 50_000;

    /// <summary>
    /// The instances whose record or maintenance has changed after a revision. Null if any instance may have
    /// changed.
    /// </summary>
    public static HashSet<(string Service, string Id)>? Since(KeySpaceView view, long revision)
    {
        var (changes, names) = (new List<KeyVersion>(), new HashSet<(string, string)>());
        if (
            revision > view.Revision
            || view.ReadChanges(RegistryKeys.All, revision + 1, ChangesMax, changes, examinedMax: ChangesMax)
                <= view.Revision
        )
        {
            return null;
        }

        foreach (var change in changes.Where(static one => !RegistryKeys.IsTooLong(one)))
        {
            if (RegistryKeys.IsUnder(change, RegistryKeys.InstancesPrefix))
            {
                names.Add(RegistryKeys.NameOf(change, RegistryKeys.InstancesPrefix));
            }
            else if (RegistryKeys.IsUnder(change, RegistryKeys.InstanceMaintenancePrefix))
            {
                names.Add(RegistryKeys.NameOf(change, RegistryKeys.InstanceMaintenancePrefix));
            }
            else if (RegistryKeys.IsUnder(change, RegistryKeys.ZoneMaintenancePrefix))
            {
                return null;
            }
        }

        return names;
    }
}
