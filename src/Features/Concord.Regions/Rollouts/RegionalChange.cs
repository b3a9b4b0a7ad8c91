using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Protocol.V1;

namespace Concord.Regions.Rollouts;

/// <summary>What each region rolls out. It never changes.</summary>
/// <param name="Clearance">That of exactly this change in the first region.</param>
internal sealed record RegionalChange(
    string Author,
    string Message,
    RolloutPlan Plan,
    Clearance? Clearance,
    IReadOnlyList<ChangedScope> Scopes,
    IReadOnlyList<ChangedDocument> Documents
);

/// <param name="Shared">The name of its release for all regions.</param>
/// <param name="Version">The version of that release at the start; 0 if there was none.</param>
internal sealed record ChangedScope(string Application, string Environment, string Shared, long Version)
{
    public static ChangedScope Of(ConfigState state, Scope scope)
    {
        var shared = SharedReleases.SharedName(state, scope.Application, scope.Environment);
        return new(
            scope.Application,
            scope.Environment,
            shared,
            KnownValues.Get(state.Store, RegionKeys.Releases + shared).Version
        );
    }

    public Scope In(ConfigState state) => new(Application, state.Spelled(Application, Environment));

    /// <summary>The release for all regions that was made since the start, or null.</summary>
    public SharedRelease? Successor(KeySpaceView view) =>
        KnownValues.Get(view, RegionKeys.Releases + Shared) is var value && value.Version > Version
            ? SharedRelease.Decode(value.Data.Span)
            : null;

    /// <summary>An earlier release for all regions is still to come here, and would overwrite the change.</summary>
    public bool IsBehind(KeySpaceView view) => KnownValues.Number(view, RegionKeys.Followed + Shared) < Version;
}

internal sealed record ChangedDocument(string Path, SharedDocument? Before, SharedDocument? After)
{
    public static ChangedDocument Of(DocumentChange change)
    {
        return new(change.Path.Text, Shared(change.Before), Shared(change.After));

        SharedDocument? Shared(ConfigDocument? one) => one is null ? null : SharedReleases.Shared(change.Path, one);
    }

    public DocumentChange ToChange()
    {
        return new(ConfigPath.Parse(Path), 0, Local(Before), Local(After));

        static ConfigDocument? Local(SharedDocument? one) => one is null ? null : SharedReleases.Document(one);
    }
}
