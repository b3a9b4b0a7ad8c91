namespace Concord.Client.Configs;

/// <summary>What to take back. With neither of the two releases, it is the newest change of the targets.</summary>
public sealed record UndoOptions
{
    /// <summary>With a release, empty means everything that would change.</summary>
    public IReadOnlyList<ReleaseTarget> Targets { get; init; } = [];

    /// <summary>The targets return to their state after this release.</summary>
    public long? ToRelease { get; init; }

    /// <summary>Only the keys of this release are taken back. Those that were changed again stay.</summary>
    public long? Revert { get; init; }

    /// <summary>For <see cref="Revert"/>: only these keys or groups. A list counts as one value.</summary>
    public IReadOnlyList<string> Keys { get; init; } = [];

    /// <summary>Not even a secret that was removed since comes back. Present ones stay by default.</summary>
    public bool KeepSecrets { get; init; }

    /// <summary>Feature flags do not change at all. By default, none is switched on.</summary>
    public bool KeepFlags { get; init; }

    /// <summary>Saves drafts instead of publishing. The result then reads like that of a dry run.</summary>
    public bool AsDrafts { get; init; }
}

/// <summary>The result of <see cref="HistoryClient.UndoAsync"/>.</summary>
public sealed record UndoResult
{
    public required PublishResult Release { get; init; }

    /// <summary>The release that a rollback returns to. Null for a revert.</summary>
    public long? RollbackTo { get; init; }

    /// <summary>A secret gets an older value, or is removed.</summary>
    public bool RestoresSecrets { get; init; }

    public bool SwitchesFlagsOn { get; init; }
}
