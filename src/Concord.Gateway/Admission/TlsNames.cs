namespace Concord.Gateway.Admission;

/// <summary>
/// Counts the open requests for each instance and name of TLS. The HTTP client takes that name from the Host header,
/// and keeps separate connections for each one. So with 'preserveHost', users decide how many connections there are.
/// An instance with HTTP/2 and without TLS has one name.
/// </summary>
internal sealed class TlsNames
{
    private static readonly HttpRequestOptionsKey<string> Key = new("Concord.TlsName");

    private readonly Lock _gate = new();
    private readonly Dictionary<string, int> _open = [];

    /// <summary>The instance and the name as one text. Null for HTTP/1 without TLS.</summary>
    public static string? Of(HttpRequestMessage request) =>
        request.Options.TryGetValue(Key, out var name) ? name : null;

    /// <summary>Protects the connections that the request may use, until the result is disposed.</summary>
    /// <returns>Null for HTTP/1 without TLS.</returns>
    public IDisposable? Begin(string instance, HttpRequestMessage request)
    {
        var hasTls = instance.StartsWith("https:", StringComparison.Ordinal);
        if (!hasTls && request is not { Version.Major: 2, VersionPolicy: HttpVersionPolicy.RequestVersionExact })
        {
            return null;
        }

        var host =
            hasTls && request.Headers.Host is { } header ? new HostString(header).Host : new Uri(instance).IdnHost;
        var name = $"{instance} {host.Trim('[', ']')}";
        request.Options.Set(Key, name);
        Add(name, 1);
        return new Request(this, name);
    }

    public int RequestsOf(string name)
    {
        lock (_gate)
        {
            return _open.GetValueOrDefault(name);
        }
    }

    private void Add(string name, int requests)
    {
        lock (_gate)
        {
            if ((_open[name] = _open.GetValueOrDefault(name) + requests) == 0)
            {
                _open.Remove(name);
            }
        }
    }

    private sealed class Request(TlsNames all, string name) : IDisposable
    {
        public void Dispose() => all.Add(name, -1);
    }
}
