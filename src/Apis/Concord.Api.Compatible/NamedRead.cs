using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Foreign;

namespace Concord.Api.Compatible;

/// <summary>A view that the reader of a name is an instance of.</summary>
/// <param name="Version">That of the view, without types and parts.</param>
internal sealed record FollowedView(ConfigQuery Query, ResumePoint Point, string Version, long Release);

/// <summary>The result of one read by name. It keeps no view and no request alive, so a group can share it.</summary>
internal sealed record NamedRead<T>(T Answer, FollowedView[] Views, ReadSources Sources, CanaryState Canaries)
{
    /// <summary>An answer of more views is a listing, whose reader is no instance of them.</summary>
    private const int FollowedViewsMax = 16;

    /// <summary>The query of a view, and its selection during a rollout, roughly.</summary>
    private const int ViewBytes = 2048;

    public long HeldBytes { get; private init; }

    public SecretsOfView[] Secrets { get; private init; } = [];

    public static NamedRead<T> Of(IForeignName<T> name, Reading reading)
    {
        var answer = name.Read(reading);
        var followed = reading
            .Views.Where(static one => one.View.Layers is { IsComplete: true, Layers.Count: > 0 })
            .Where(one => !reading.IsShared(one.Query))
            .ToList();
        FollowedView[] views =
            followed.Count > FollowedViewsMax
                ? []
                :
                [
                    .. from one in followed
                    let query = one.Query with
                    {
                        Parts = reading.PartsOf(one.View),
                    }
                    let point = new ResumePoint(one.View.Revision, query.VersionOf(one.View))
                    select new FollowedView(query, point, one.View.Version, one.View.Release),
                ];
        var sources = new ReadSources(reading, name.DependsOn, followsAll: views.Length == reading.Views.Count);
        return new(answer, views, sources, reading.Canaries)
        {
            Secrets = [.. reading.Secrets],
            HeldBytes = ((long)ViewBytes * reading.Views.Count) + ((name as IFollowedName<T>)?.BytesOf(answer) ?? 0),
        };
    }
}

/// <summary>What can change the result of a read.</summary>
/// <param name="followsAll">The reader is an instance of each view that it has read.</param>
internal sealed class ReadSources(Reading reading, Func<string, bool>? dependsOn, bool followsAll)
{
    private readonly long _revision = reading.Published.Revision;
    private readonly string[] _applications =
    [
        .. reading
            .Views.SelectMany(static one => one.View.Layers.Scopes)
            .Select(static one => one.Application)
            .Append(NameList.Application)
            .Distinct(),
    ];

    /// <param name="isPolling">The reader's polls end when it becomes a canary, or stops being one.</param>
    public bool AreTouchedBy(ConfigChange change, bool isPolling) =>
        change.IsReset
        || (
            change.Revision > _revision
            && (
                change.Applications.Any(DependsOn)
                || (!(isPolling && followsAll) && change.RolloutApplications.Any(DependsOn))
            )
        );

    private bool DependsOn(string application) =>
        _applications.Contains(application) || dependsOn?.Invoke(application) == true;
}
