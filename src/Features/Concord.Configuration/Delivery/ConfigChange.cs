using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Mvcc;

namespace Concord.Configuration.Delivery;

/// <summary>One item of the <see cref="ConfigFeed"/>: a release, a reset, or only progress of the store.</summary>
public sealed class ConfigChange
{
    private readonly HashSet<Scope> _scopes;

    internal ConfigChange(long revision, IReadOnlyList<KeyVersion> heads)
    {
        Revision = revision;
        RolloutApplications = [.. heads.Where(RolloutKeys.IsMarker).Select(RolloutKeys.ApplicationOf)];
        IsRetry = heads.Any(RetryMarkers.IsMarker);
        heads = [.. heads.Where(static head => !RolloutKeys.IsMarker(head) && !RetryMarkers.IsMarker(head))];
        Paths = [.. heads.Select(ConfigKeys.PathOfHead).OfType<ConfigPath>()];
        Applications = Paths.Select(static path => path.Application).ToHashSet();
        _scopes = [.. Paths.Select(static path => new Scope(path.Application, path.Environment))];
        IsDeletion = heads.Any(static head => head.IsTombstone);

        // A tool that copies keys may write the heads of several releases at once.
        var releases = heads.Select(ReleaseOf).Where(static release => release > 0).DefaultIfEmpty().ToList();
        Release = releases.Max();
        ReleaseBefore = releases.Min() > 1 && !IsDeletion ? releases.Min() - 1 : null;
    }

    /// <summary>The feed has reported every change up to this revision of the store.</summary>
    public long Revision { get; }

    /// <summary>Anything may have changed since the previous item.</summary>
    public bool IsReset { get; internal init; }

    /// <summary>The configurations that have changed.</summary>
    public IReadOnlyList<ConfigPath> Paths { get; }

    /// <summary>The applications of <see cref="Paths"/>.</summary>
    public IReadOnlySet<string> Applications { get; }

    /// <summary>0 if no release made the change: users who may write all keys can write anything.</summary>
    public long Release { get; }

    /// <summary>Null for the very first release, or if the earlier state is unknown.</summary>
    public long? ReleaseBefore { get; }

    /// <summary>Stored keys were deleted, with <c>etcdctl del</c> for example. Their content is unknown.</summary>
    public bool IsDeletion { get; }

    /// <summary>The canaries of some rollout have changed. Readers without an identity are not affected.</summary>
    public bool MovesRollout => RolloutApplications.Count > 0;

    /// <summary>The applications whose documents those rollouts change.</summary>
    public IReadOnlyList<string> RolloutApplications { get; } = [];

    /// <summary>Somebody has asked for a retry. No settings have changed.</summary>
    public bool IsRetry { get; }

    /// <summary>False if the settings of the view have certainly not changed.</summary>
    public bool Touches(ViewSelection view) => IsReset || view.Layers.Scopes.Overlaps(_scopes);

    /// <summary>The rights that a caller needs to learn how this change has touched a view.</summary>
    public ViewAccess AccessTo(ViewSelection view) =>
        view.Layers.Access.And(
            new(Paths.Where(path => view.Layers.Scopes.Contains(new(path.Application, path.Environment))))
        );

    private static long ReleaseOf(KeyVersion head) =>
        !head.IsTombstone && Records.DecodeHead(head.ValueSpan) is { } record ? record.Release : 0;
}
