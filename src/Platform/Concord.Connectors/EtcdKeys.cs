using Concord.Protocol.Etcd;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.Connectors;

/// <summary>
/// A mirror in etcd. Each setting is a key under a prefix. The key <c>concord/mirrors/PREFIX</c> names their release by
/// its revision and source. One transaction writes only the differences, if nothing has changed since the read.
/// </summary>
public sealed class EtcdKeys : IMirrorStore
{
    /// <summary>The timeout of one step. A slower store counts as unavailable.</summary>
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The hash of a <see cref="ByteString"/> has no seed, so others could choose keys that take minutes to add. The
    /// hash of a text has one.
    /// </summary>
    private static readonly EqualityComparer<ByteString> KeyComparer = EqualityComparer<ByteString>.Create(
        static (one, other) => one == other,
        static key => key.ToBase64().GetHashCode(StringComparison.Ordinal)
    );

    private readonly EtcdAddress _address;

    /// <summary>The limit for answers belongs to a channel, so each limit has its own channels.</summary>
    private readonly Dictionary<ReadLimit, EtcdMembers> _members = [];
    private readonly ByteString _prefix;
    private readonly ByteString _end;
    private readonly ByteString _mark;

    /// <summary>
    /// The keys from the last read, the revision of etcd at that time, and the revision of the key that names the
    /// release.
    /// </summary>
    private Dictionary<ByteString, ByteString> _found = [];
    private long _read;
    private long _marked;

    /// <param name="prefix">A slash is appended if there is none.</param>
    public EtcdKeys(EtcdAddress address, string prefix)
    {
        ArgumentNullException.ThrowIfNull(address);
        ArgumentException.ThrowIfNullOrEmpty(prefix);
        var whole = prefix.EndsWith('/') ? prefix : prefix + "/";
        _address = address;
        _prefix = ByteString.CopyFromUtf8(whole);

        // The first key after all keys with this prefix: '0' follows '/'.
        _end = ByteString.CopyFromUtf8(whole[..^1] + "0");
        _mark = ByteString.CopyFromUtf8("concord/mirrors/" + whole);
    }

    public ReadLimit Limit { get; set; } = ReadLimit.Full;

    public Task<IReadOnlyDictionary<string, string>> ReadValuesAsync(CancellationToken cancellation) =>
        RunAsync<IReadOnlyDictionary<string, string>>(
            async (keys, options) =>
            {
                var found = await ListAsync(keys, options).ConfigureAwait(false);
                if (found.Kvs.Count > 0)
                {
                    return Values(found.Kvs);
                }

                // Some services keep one key with a whole document.
                var document = await keys.RangeAsync(new() { Key = ByteString.CopyFrom(_prefix.Span[..^1]) }, options);
                return document.Kvs.ToDictionary(static _ => "", static pair => pair.Value.ToStringUtf8());
            },
            isRead: true,
            cancellation
        );

    public Task<MirroredSettings?> ReadAsync(CancellationToken cancellation) =>
        RunAsync(
            async (keys, options) =>
            {
                // Both reads use the same revision. A single transaction would be simpler, but a full etcd 3.4 refuses
                // every transaction.
                var settings = await ListAsync(keys, options).ConfigureAwait(false);
                EngineData.RefuseInEtcd(settings.Kvs.Select(static pair => pair.Key.ToStringUtf8()));
                var mark = (
                    await keys.RangeAsync(new() { Key = _mark, Revision = settings.Header.Revision }, options)
                ).Kvs;
                _found = settings.Kvs.ToDictionary(static pair => pair.Key, static pair => pair.Value, KeyComparer);
                (_read, _marked) = (settings.Header.Revision, mark.Count == 0 ? 0 : mark[0].ModRevision);
                return _found.Count == 0 && mark.Count == 0
                    ? null
                    : MirroredSettings.Of(mark.Count == 0 ? "" : mark[0].Value.ToStringUtf8(), Values(settings.Kvs));
            },
            isRead: true,
            cancellation
        );

    public Task<bool> TryReplaceAsync(MirroredSettings settings, CancellationToken cancellation) =>
        RunAsync(
            async (keys, options) =>
            {
                var request = new TxnRequest();
                request.Compare.Add(
                    new Compare
                    {
                        Key = _mark,
                        Target = Compare.Types.CompareTarget.Mod,
                        Result = Compare.Types.CompareResult.Equal,
                        ModRevision = _marked,
                    }
                );
                request.Compare.Add(
                    new Compare
                    {
                        Key = _prefix,
                        RangeEnd = _end,
                        Target = Compare.Types.CompareTarget.Mod,
                        Result = Compare.Types.CompareResult.Less,
                        ModRevision = _read + 1,
                    }
                );
                var wanted = settings.Values.ToDictionary(
                    pair => ByteString.CopyFromUtf8(_prefix.ToStringUtf8() + pair.Key),
                    static pair => ByteString.CopyFromUtf8(pair.Value),
                    KeyComparer
                );
                request.Success.Add(
                    wanted
                        .Where(pair => !_found.TryGetValue(pair.Key, out var there) || !there.Equals(pair.Value))
                        .Select(static pair => Put(pair.Key, pair.Value))
                );
                request.Success.Add(
                    _found
                        .Keys.Where(key => !wanted.ContainsKey(key))
                        .Select(static key => new RequestOp { RequestDeleteRange = new() { Key = key } })
                );
                request.Success.Add(Put(_mark, ByteString.CopyFromUtf8(settings.Mark)));
                return (await keys.TxnAsync(request, options)).Succeeded;
            },
            isRead: false,
            cancellation
        );

    public ValueTask ForgetAsync()
    {
        (_found, _read, _marked) = ([], 0, 0);
        return default;
    }

    public ValueTask DisposeAsync()
    {
        foreach (var members in _members.Values)
        {
            members.Dispose();
        }

        return default;
    }

    private async Task<RangeResponse> ListAsync(KV.KVClient keys, CallOptions options)
    {
        var request = new RangeRequest
        {
            Key = _prefix,
            RangeEnd = _end,
            Limit = Limit.Settings,
        };
        var found = await keys.RangeAsync(request, options);
        return found.More ? throw Limit.Exceeded(_prefix.ToStringUtf8()) : found;
    }

    private Dictionary<string, string> Values(IEnumerable<KeyValue> pairs)
    {
        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var pair in pairs)
        {
            // Two names that are not valid UTF-8 may decode to the same text.
            values[ByteString.CopyFrom(pair.Key.Span[_prefix.Length..]).ToStringUtf8()] = pair.Value.ToStringUtf8();
        }

        return values;
    }

    private static RequestOp Put(ByteString key, ByteString value) =>
        new()
        {
            RequestPut = new() { Key = key, Value = value },
        };

    /// <param name="isRead">The step may be repeated, so it goes to the next member if one is unreachable. After a
    /// write that was not answered, the keeper reads again.</param>
    private async Task<T> RunAsync<T>(
        Func<KV.KVClient, CallOptions, Task<T>> step,
        bool isRead,
        CancellationToken cancellation
    )
    {
        if (!_members.TryGetValue(Limit, out var members))
        {
            _members.Add(Limit, members = new(_address, TimeLimit, Limit));
        }

        try
        {
            return await members.RunAsync(step, isRead, cancellation).ConfigureAwait(false);
        }
        catch (RpcException error)
        {
            throw EtcdMembers.TlsFailure(error) ?? Explain(error);
        }
    }

    private MirrorException Explain(RpcException error) =>
        error.Status switch
        {
            { StatusCode: StatusCode.DeadlineExceeded } => new(
                $"{_address} did not answer within {TimeLimit.TotalSeconds:0} seconds.",
                "Check that it runs, that the servers can reach it, and that the port is right.",
                error
            )
            {
                IsTransient = true,
            },
            var status
                when status.DebugException is not null
                    || (
                        status.StatusCode == StatusCode.Unavailable
                        && !status.Detail.StartsWith("etcdserver", StringComparison.Ordinal)
                    ) => new(
                $"{_address} cannot be reached: no etcd answers there.",
                "Check that it runs, and that this is its client port (2379); etcds:// is for TLS.",
                error
            )
            {
                IsTransient = true,
            },
            var status => new($"{_address} refuses: {status.Detail}", RemedyOf(status), error)
            {
                IsTooLarge = IsAnswerTooLarge(status),
                IsTransient = status.StatusCode == StatusCode.Unavailable,
            },
        };

    private static bool IsAnswerTooLarge(Status status) =>
        status.Detail.Contains("maximum configured message size", StringComparison.Ordinal);

    private static string RemedyOf(Status status) =>
        status switch
        {
            { StatusCode: StatusCode.Unavailable } => "It has no leader, or is busy. Concord tries again by itself.",
            { StatusCode: StatusCode.Unimplemented } => "It needs version 3.3 or newer.",
            { Detail: var text } when text.Contains("too many operations", StringComparison.Ordinal) =>
                "A release changes more keys than one transaction allows: "
                    + "raise --max-txn-ops of etcd above the number of settings.",
            _ when IsAnswerTooLarge(status) =>
                "There is far more under this prefix than one configuration. Choose another --store-key.",
            { Detail: var text }
                when text.Contains("request is too large", StringComparison.Ordinal)
                    || text.Contains("larger than max", StringComparison.Ordinal) =>
                "A release changes more than one request may hold, and nothing was changed. "
                    + "Raise --max-request-bytes of etcd.",
            { Detail: var text } when text.Contains("space exceeded", StringComparison.Ordinal) =>
                "It is full, and nothing was changed. "
                    + "Compact and defragment it, or raise --quota-backend-bytes. Concord tries again by itself.",
            { StatusCode: StatusCode.Unauthenticated or StatusCode.InvalidArgument } =>
                "Check user and password in the address: etcd://USER:PASSWORD@HOST:PORT.",
            { StatusCode: StatusCode.PermissionDenied } => "Its user must be allowed to read the prefix. "
                + "A mirror also writes there, and to 'concord/mirrors/' for the revision.",
            _ => "See etcd's documentation for this answer.",
        };
}
