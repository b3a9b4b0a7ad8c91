using Concord.Mvcc;

namespace Concord.Configuration.Storage;

/// <summary>
/// Keeps the records of the last read of one list decoded, because the next read finds most of them again.
/// </summary>
internal sealed class LastDecoded
{
    /// <summary>
    /// It is replaced as a whole, so readers need no lock, and a record that has left the list is dropped.
    /// </summary>
    private volatile Dictionary<KeyVersion, object> _last = [];

    public List<T> Decode<T>(IEnumerable<KeyVersion> items, Func<KeyVersion, T> decode)
        where T : class
    {
        var last = _last;
        var read = items.Select(item => (item, Record: last.GetValueOrDefault(item) ?? decode(item))).ToList();
        _last = read.ToDictionary();
        return read.ConvertAll(static one => (T)one.Record);
    }
}
