using System.Text.Json.Serialization;

namespace Concord.Configuration.Model;

/// <summary>
/// What a change does to the running fleet, as one caller may see it. The message <c>Impact</c> of the API describes
/// the members.
/// </summary>
public sealed record ChangeImpact
{
    public static ChangeImpact None { get; } = new();

    public int Instances { get; init; }

    public IReadOnlyList<LockOut> LockOuts { get; init; } = [];

    public int RestartInstances { get; init; }

    public IReadOnlyList<RestartKey> RestartKeys { get; init; } = [];

    public bool MoreRestartKeys { get; init; }

    public int UnknownUsage { get; init; }

    public Tally Programs { get; init; } = Tally.None;

    public int PacedPrograms { get; init; }

    public Tally Workloads { get; init; } = Tally.None;

    /// <summary>Each is the only instance of its environment. The API has them only in the lines.</summary>
    [JsonIgnore]
    public Tally SoleWorkloads { get; init; } = Tally.None;

    /// <summary>Set if a required rollout would find no canary. The API has it only in the lines.</summary>
    [JsonIgnore]
    public Vacancy? Vacancy { get; init; }

    public Tally FlagsOn { get; init; } = Tally.None;

    public IReadOnlyList<KilledFlag> KilledFlags { get; init; } = [];

    public Tally RestoredSecrets { get; init; } = Tally.None;

    public Tally KeptSecrets { get; init; } = Tally.None;

    public Tally KeptFlags { get; init; } = Tally.None;

    public Tally DeletedFor { get; init; } = Tally.None;

    public Tally StoppedMirrors { get; init; } = Tally.None;

    public IReadOnlyList<string> Unconfirmed { get; init; } = [];

    public Tally WithoutCanary { get; init; } = Tally.None;

    [JsonPropertyName("pinned")]
    public Tally OnFixedRelease { get; init; } = Tally.None;

    // The answers of instances. They are null where nobody is ever asked, and in webhooks, which are stored.
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Tally? Accepted { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Tally? Rejected { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<Rejection>? Rejections { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Tally? AlreadyRejecting { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Tally? NotAsked { get; init; }

    public IReadOnlyList<string> Silent { get; init; } = [];

    public bool Incomplete { get; init; }

    public IReadOnlyList<ImpactLine> Lines { get; init; } = [];

    /// <summary>For the <c>warnings</c> of responses, which released programs read.</summary>
    [JsonIgnore]
    public IEnumerable<string> Warnings =>
        Lines.Where(static one => one.IsWarning).Select(static one => $"{one.Text} {one.Remedy}".TrimEnd());

    /// <summary>Only the counts, and no lines.</summary>
    internal ChangeImpact WithoutNames() =>
        this with
        {
            LockOuts = [.. LockOuts.Select(static one => one.WithoutNames())],
            RestartKeys = [],
            MoreRestartKeys = RestartInstances > 0,
            Programs = Programs.WithoutNames(),
            Workloads = Workloads.WithoutNames(),
            SoleWorkloads = SoleWorkloads.WithoutNames(),
            FlagsOn = FlagsOn.WithoutNames(),
            KilledFlags = [.. KilledFlags.Select(static one => one with { Name = "" })],
            RestoredSecrets = RestoredSecrets.WithoutNames(),
            KeptSecrets = KeptSecrets.WithoutNames(),
            KeptFlags = KeptFlags.WithoutNames(),
            DeletedFor = DeletedFor.WithoutNames(),
            StoppedMirrors = StoppedMirrors.WithoutNames(),
            WithoutCanary = WithoutCanary.WithoutNames(),
            OnFixedRelease = OnFixedRelease.WithoutNames(),
            Lines = [],
        };
}

/// <param name="Names">The first names that the caller may see.</param>
public sealed record Tally(int Count, IReadOnlyList<string> Names)
{
    internal const int NamesMax = 10;

    public static Tally None { get; } = new(0, []);

    /// <summary>Each name counts once.</summary>
    internal static Tally Of(IEnumerable<(string Name, bool IsVisible)> items)
    {
        var (all, visible) = (new HashSet<string>(), new HashSet<string>());
        foreach (var (name, isVisible) in items)
        {
            all.Add(name);
            if (isVisible)
            {
                visible.Add(name);
            }
        }

        return new(all.Count, [.. visible.Order(StringComparer.Ordinal).Take(NamesMax)]);
    }

    internal Tally WithoutNames() => this with { Names = [] };
}

/// <summary>Those who lack the same rights for their views.</summary>
/// <param name="IsNew">False if they are locked out already.</param>
public sealed record LockOut(
    IReadOnlyList<MissingGrant> Missing,
    bool IsNew,
    Tally Instances,
    Tally Users,
    Tally Roles,
    Tally Applications
)
{
    internal LockOut WithoutNames() =>
        new(
            [.. Missing.Select(static one => one with { Scope = "" }).Distinct()],
            IsNew,
            Instances.WithoutNames(),
            Users.WithoutNames(),
            Roles.WithoutNames(),
            Applications.WithoutNames()
        );
}

/// <param name="Scope">APP/ENV. Empty if the caller may not know it.</param>
public sealed record MissingGrant(string Right, string Scope, bool IsImported);

/// <summary>Each text is empty if the caller may not know it.</summary>
/// <param name="Scope">APP/ENV.</param>
public sealed record Rejection(string Scope, string Instance, string Reason)
{
    internal const string HiddenReason = "(hidden: it may quote a secret of an earlier release)";
}

public sealed record RestartKey(string Key, int Instances);

/// <param name="Name">Empty if the caller may not know it.</param>
/// <param name="Release">The release that has turned it off.</param>
public sealed record KilledFlag(string Name, long Release);

/// <param name="Text">The same for every way of making the change.</param>
/// <param name="Remedy">It may depend on the request. Empty if there is none.</param>
public sealed record ImpactLine(string Kind, bool IsWarning, string Text, string Remedy = "");
