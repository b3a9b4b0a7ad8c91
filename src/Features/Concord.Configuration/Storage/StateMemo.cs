using Concord.Admission;

namespace Concord.Configuration.Storage;

/// <summary>
/// Small results that follow from one <see cref="ConfigState"/>. Each stage of a shared release asks for those of
/// every importer.
/// </summary>
internal sealed class StateMemo
{
    /// <summary>What a caller may store in one entry.</summary>
    public const int EntryBytes = 4096;

    private static readonly long EntriesMax = Math.Min(32_000, ProcessLimits.MemoryBytes / 64 / EntryBytes);

    private readonly Dictionary<object, object> _known = [];

    public T? Find<T>(object key)
        where T : class => (T?)_known.GetValueOrDefault(key);

    public void Keep(object key, object result)
    {
        if (_known.Count >= EntriesMax)
        {
            _known.Clear();
        }

        _known[key] = result;
    }
}
