using System.Runtime.InteropServices;
using Concord.Mvcc;
using Concord.Mvcc.Spilling;

namespace Concord.Tests.Mvcc;

/// <summary>Spilled bytes in a list. It counts the reads.</summary>
internal sealed class SpilledBytes : ISpilledBytes
{
    public List<byte> Bytes { get; } = [];

    public bool IsFreed { get; private set; }

    public Action? Reading { get; set; }

    public int Reads { get; private set; }

    /// <summary>Spills all replaced versions and returns the runs.</summary>
    public static List<SpilledBytes> SpillAll(KeySpace space, int runBytes)
    {
        List<SpilledBytes> runs = [];
        while (space.BeginSpill(space.Revision, runBytes) is { } spill)
        {
            runs.Add(new());
            spill.Write(runs[^1]);
            spill.Complete();
        }

        return runs;
    }

    public void Append(ReadOnlySpan<byte> bytes) => Bytes.AddRange(bytes);

    public bool TryRead(Span<byte> buffer, int offset)
    {
        Reads++;
        Reading?.Invoke();
        CollectionsMarshal.AsSpan(Bytes).Slice(offset, buffer.Length).CopyTo(buffer);
        return !IsFreed;
    }

    public Exception ReportDamage() => new InvalidDataException();

    public void Free() => IsFreed = true;
}
