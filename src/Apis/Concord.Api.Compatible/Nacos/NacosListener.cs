using Concord.Mvcc.Auth;

namespace Concord.Api.Compatible.Nacos;

/// <summary>
/// What a subscription knows of its data id. A client listens again before and after each read, and these calls are
/// answered from here. Thread-safe.
/// </summary>
internal sealed class NacosListener(Caller? caller)
{
    /// <summary>Null while the name cannot be read.</summary>
    private volatile Digests? _digests;

    /// <param name="replaced">The MD5 that the client may still have.</param>
    public void Know(string md5, string replaced) => _digests = new(md5, replaced);

    public void Forget() => _digests = null;

    /// <summary>Null if only a new read can tell.</summary>
    public bool? HasChanged(Caller? asking, string held) =>
        _digests is not { } known || asking != caller ? null
        : held == known.Md5 ? false
        : held == known.Replaced ? true
        : null;

    private sealed record Digests(string Md5, string Replaced);
}
