using Concord.Mvcc;
using Concord.Registry.Records;

namespace Concord.Registry.Views;

public static class ServiceVersion
{
    /// <summary>
    /// Changes with the records of a service: a write raises the revision, a removal lowers the count.
    /// </summary>
    public static (long Count, long Revision) Of(KeySpaceView view, string service) =>
        view.Range(new(RegistryKeys.Instances(service)), out var found) == StoreError.None && found!.Count > 0
            ? (found.Count, found.Items.Max(static item => item.ModRevision))
            : default;
}
