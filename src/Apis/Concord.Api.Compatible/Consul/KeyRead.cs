namespace Concord.Api.Compatible.Consul;

/// <summary>A request for /v1/kv: which keys it selects, and the form of its answer.</summary>
internal sealed class KeyRead(ConsulQuery query)
{
    private readonly bool _namesOnly = query.Flag("keys");
    private readonly string _separator = query["separator"];

    public ConsulQuery Query => query;

    public string Key { get; } = query.Http.PathPart("key");

    public bool IsPrefix { get; } = query.Flag("keys") || query.Flag("recurse");

    /// <summary>Reads with equal questions make the same answer of the same entries.</summary>
    public object Question => (Key, IsPrefix, IsRaw, _namesOnly, _separator);

    private bool IsRaw => !IsPrefix && query.Flag("raw");

    public bool Selects(string key) => IsPrefix ? key.StartsWith(Key, StringComparison.Ordinal) : key == Key;

    /// <summary>Null if there are no entries.</summary>
    public byte[]? Encode(IReadOnlyList<KeyBody> entries) =>
        entries.Count == 0 ? null
        : IsRaw ? entries[0].Value.GetValueOrDefault().ToArray()
        : _namesOnly ? ConsulJson.Of(entries.Select(UpToSeparator).Distinct())
        : ConsulJson.Of(entries);

    public Task RespondAsync(long index, byte[]? body) =>
        ConsulQuery.RespondAsync(query.Http, index, body, IsRaw ? "text/plain" : ConsulApi.Json);

    private string UpToSeparator(KeyBody entry) =>
        _separator.Length > 0 && entry.Key.IndexOf(_separator, Key.Length, StringComparison.Ordinal) is >= 0 and var at
            ? entry.Key[..(at + _separator.Length)]
            : entry.Key;
}
