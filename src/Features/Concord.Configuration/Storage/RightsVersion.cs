using Concord.Mvcc;

namespace Concord.Configuration.Storage;

/// <summary>Changes with all that <see cref="ConfigRights"/> depend on. It keeps none of that in memory.</summary>
public readonly record struct RightsVersion(long AuthChanges, long SharesRevision)
{
    public static RightsVersion Of(KeySpaceView store) => new(store.Auth.Changes, Shares.RevisionIn(store));
}
