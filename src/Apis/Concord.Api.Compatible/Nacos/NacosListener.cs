using Concord.Mvcc.Auth;

namespace Concord.Api.Compatible.Nacos;

/// <summary>
/// What a subscription knows of its data id. A client listens again before and after each read, and these calls are
/// answered from here. Thread-safe.
/// </summary>
/// <param name="isReading">The client is told to read by the answer to the call that subscribes.</param>
internal sealed class NacosListener(Caller? caller, bool isReading)
{
    /// <summary>Null while the name cannot be read.</summary>
    private volatile Digests? _digests;
    private volatile bool _isReading = isReading;

    /// <summary>The client has listened since its last notice.</summary>
    private volatile bool _hasListened;

    /// <summary>
    /// Python's client forgets a notice that arrives during its read, and does not listen again after that read.
    /// </summary>
    public bool MayHaveMissedNotice => _isReading && !_hasListened;

    /// <summary>Call it before a notice is sent.</summary>
    public void ExpectListen() => _hasListened = false;

    /// <param name="replaced">The MD5 that the client may still have.</param>
    public void Know(string md5, string replaced) => _digests = new(md5, replaced);

    public void Forget() => _digests = null;

    /// <summary>Null if only a new read can tell.</summary>
    public bool? HasChanged(Caller? asking, string held)
    {
        var known = _digests;
        bool? hasChanged =
            known is null || asking != caller ? null
            : held == known.Md5 ? false
            : held == known.Replaced ? true
            : null;
        (_isReading, _hasListened) = (hasChanged == true, true);
        return hasChanged;
    }

    private sealed record Digests(string Md5, string Replaced);
}
