namespace Concord.Mvcc.Spilling;

/// <summary>The target of a link to a spilled version.</summary>
internal interface ISpilledVersions
{
    /// <summary>The version at an address, or none if its run was freed.</summary>
    /// <param name="replacedAt">The revision of the next version of the same key, or any later one.</param>
    VersionRef Find(uint address, long replacedAt);
}

/// <summary>
/// The runs of a key space, oldest first. The key space shares them with its views. A spilled version has an address:
/// the number of its run and its place there. References would take more memory and cost the garbage collector time.
/// </summary>
public sealed class SpilledHistory : ISpilledVersions
{
    internal const uint NoAddress = 0;

    /// <summary>Places begin at 1, so that no version has <see cref="NoAddress"/>.</summary>
    internal const int RunSizeMax = (1 << PlaceBits) - 1;

    /// <summary>The numbers of runs repeat after so many.</summary>
    internal const int RunsMax = 1 << (32 - PlaceBits);

    /// <summary>With longer runs, the lists of a spill would be large objects for the garbage collector.</summary>
    private const int PlaceBits = 13;

    private volatile State _state = new([], 0, long.MinValue);

    internal SpilledHistory() { }

    internal bool IsFull => _state.Runs.Length == RunsMax;

    /// <summary>Versions up to this revision may be missing from the change log of an old view.</summary>
    internal long FreedRevision => _state.FreedRevision;

    /// <summary>Reads all runs into the memory for good, and frees their bytes. Any thread may do that.</summary>
    public void Keep() => Array.ForEach(_state.Runs, static run => run.Keep());

    /// <inheritdoc cref="SpillRun.DropKept"/>
    public void DropKept() => Array.ForEach(_state.Runs, static run => run.DropKept());

    VersionRef ISpilledVersions.Find(uint address, long replacedAt) => Find(address, replacedAt);

    internal VersionRef Find(uint address, long replacedAt)
    {
        var state = _state;
        var number = (address - state.FirstAddress) >> PlaceBits;

        // A reader may keep a link for so long that a later run has the same number.
        return address != NoAddress && number < state.Runs.Length && state.Runs[number].FirstRevision <= replacedAt
            ? new(state.Runs[number], (int)(address & RunSizeMax) - 1)
            : default;
    }

    /// <summary>Returns the address of the first version of the run.</summary>
    internal uint Add(SpillRun run)
    {
        var state = _state;
        _state = state with { Runs = [.. state.Runs, run] };
        return state.FirstAddress + ((uint)state.Runs.Length << PlaceBits) + 1;
    }

    /// <summary>Frees the runs whose versions were all replaced before a revision.</summary>
    internal void FreeBefore(long revision)
    {
        while (_state is { Runs: [var run, ..] } state && run.LastRevision < revision)
        {
            _state = new(state.Runs[1..], state.FirstAddress + (1 << PlaceBits), run.LastRevision);
            run.Free();
        }
    }

    private sealed record State(SpillRun[] Runs, uint FirstAddress, long FreedRevision);
}
