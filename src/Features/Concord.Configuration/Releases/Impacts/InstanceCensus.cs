using Concord.Configuration.Resolution;
using Concord.Mvcc;
using Google.Protobuf;

namespace Concord.Configuration.Releases.Impacts;

/// <summary>The instances of the cluster: those that are connected, and those that were refused a moment ago.</summary>
/// <param name="Of">Lists those whose view passes a test. It checks no rights.</param>
/// <param name="Silent">Members whose instances are missing.</param>
public sealed record InstanceCensus(
    Func<Func<ViewKey, bool>, IEnumerable<CountedInstance>> Of,
    IReadOnlyList<string> Silent
)
{
    /// <summary>As <see cref="Of"/>, with only enough of each kind to ask them. Null for a small fleet.</summary>
    public Func<Func<ViewKey, bool>, IEnumerable<CountedInstance>>? Sample { get; init; }

    /// <summary>Completes when this member has sent a revision to its instances.</summary>
    public Func<long, Task> WhenDelivered { get; init; } = static _ => Task.CompletedTask;

    /// <summary>As <see cref="Of"/>, for the instances that have applied settings, and have gone lately.</summary>
    public Func<Func<ViewKey, bool>, IEnumerable<CountedInstance>> Gone { get; init; } = static _ => [];

    /// <summary>The latest start of a member. What it knew of instances before that is lost.</summary>
    public long StartedUnixMs { get; init; }

    /// <summary>Lists the mirrors in a state of the store.</summary>
    public Func<KeySpaceView, IEnumerable<MirroredView>> Mirrors { get; init; } = static _ => [];
}

/// <summary>A view that the server copies to another store.</summary>
public sealed record MirroredView(string Name, ViewKey View, bool WithSecrets);

/// <summary>Who starts an instance again whenever its settings change.</summary>
public enum Restarter
{
    None,
    Run,
    PacedRun,
    KubernetesSync,
}

/// <summary>One subscription. A process with flags has two.</summary>
/// <param name="View">With all labels of the instance.</param>
public sealed record CountedInstance(ViewKey View)
{
    public string Id { get; init; } = "";

    public string Host { get; init; } = "";

    public string User { get; init; } = "";

    /// <summary>For <see cref="Model.ReadKeys"/>.</summary>
    public ByteString? Usage { get; init; }

    /// <inheritdoc cref="ConfigQuery.Parts"/>
    public NamedParts Parts { get; init; } = NamedParts.None;

    public Restarter Restarter { get; init; }

    public bool CanBeCanary { get; init; } = true;

    /// <summary>When it connected, if it can be a canary as soon as it has reported. Otherwise 0.</summary>
    public long StartingSinceUnixMs { get; init; }

    public bool IsRefused { get; init; }

    /// <summary>It has read its view without subscribing to it.</summary>
    public bool OnlyReads { get; init; }

    /// <summary>Set only in <see cref="InstanceCensus.Gone"/>.</summary>
    public InstanceEnd? End { get; init; }

    /// <summary>Null if it cannot be asked about a change.</summary>
    public Respondent? Respondent { get; init; }
}

/// <param name="IsLost">It is lost or refused, so it may still be running.</param>
/// <param name="WasBrief">It has ended just after its start.</param>
public sealed record InstanceEnd(bool IsLost, long UnixMs, bool WasBrief);

/// <summary>A subscriber that answers questions.</summary>
/// <param name="Id">Its own id, which may differ from that of its process.</param>
/// <param name="Version">The same for the instances that validate alike, as far as Concord can tell.</param>
/// <param name="Rejection">Why it rejects its newest settings. Null if it does not.</param>
public sealed record Respondent(string Id, string Version, long AppliedRelease, string? Rejection);
