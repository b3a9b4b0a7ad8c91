using Concord.Resp;

namespace Concord.Connectors;

/// <summary>
/// A mirror in Redis. The settings are in a hash. A second key, such as <c>{orders}:concord</c>, names their release by
/// its revision and source. Both are written in one transaction, which Redis runs only if nobody has changed them since
/// they were read.
/// </summary>
public sealed class RedisHash : IMirrorStore
{
    private readonly RedisAddress _address;
    private readonly string _key;

    /// <summary>Its name has the key in braces, so that a Redis cluster keeps both keys on the same node.</summary>
    private readonly string _mark;

    private readonly RedisConnection _connection;

    /// <summary>For imports, which send no other commands than services do.</summary>
    private readonly RedisConnection _reader;

    /// <summary>The connection of the last read. WATCH holds only there, and only for one transaction.</summary>
    private RespClient? _watching;

    public RedisHash(RedisAddress address, string key)
    {
        ArgumentNullException.ThrowIfNull(address);
        ArgumentNullException.ThrowIfNull(key);
        _address = address;
        _key = key;
        _mark = key.Contains('{', StringComparison.Ordinal) ? $"{key}:concord" : $"{{{key}}}:concord";
        _connection = new(address);
        _reader = new(address, learnsPeers: false);
    }

    public ReadLimit Limit { get; set; } = ReadLimit.Full;

    public Task<IReadOnlyDictionary<string, string>> ReadValuesAsync(CancellationToken cancellation) =>
        _reader.ReadAsync<IReadOnlyDictionary<string, string>>(
            async (client, stop) =>
            {
                Restrict(client);
                var found = await client.AskAsync(["HGETALL", _key], stop).ConfigureAwait(false);
                if (!found.IsError || !found.Text.StartsWith("WRONGTYPE", StringComparison.Ordinal))
                {
                    return Values(Require(found, isForMirror: false));
                }

                // Some services keep a whole document as one text.
                var document = Require(
                    await client.AskAsync(["GET", _key], stop).ConfigureAwait(false),
                    isForMirror: false
                );
                return new Dictionary<string, string> { [""] = document.Text };
            },
            cancellation
        );

    public Task<MirroredSettings?> ReadAsync(CancellationToken cancellation) =>
        _connection.ReadAsync(
            async (client, stop) =>
            {
                EngineData.RefuseInRedis(_key);
                Restrict(client);

                // The eviction policy is checked each time, because operators can change it while Redis runs.
                await RedisLogin.RequireKeepingAsync(_address, client, stop).ConfigureAwait(false);

                // The transaction will fail if the keys change after this point.
                Require(await client.AskAsync(["UNWATCH"], stop).ConfigureAwait(false));
                Require(await client.AskAsync(["WATCH", _key, _mark], stop).ConfigureAwait(false));
                _watching = client;
                var mark = Require(await client.AskAsync(["GET", _mark], stop).ConfigureAwait(false));
                var fields = Require(await client.AskAsync(["HGETALL", _key], stop).ConfigureAwait(false));
                if (fields.Items.Count == 0 && mark.Kind == RespKind.Null)
                {
                    return null;
                }

                return MirroredSettings.Of(mark.Text, Values(fields));
            },
            cancellation
        );

    public Task<bool> TryReplaceAsync(MirroredSettings settings, CancellationToken cancellation) =>
        _connection.RunAsync(
            async (_, stop) =>
            {
                if (_watching is not { IsClosed: false } client)
                {
                    return false;
                }

                _watching = null;
                List<IReadOnlyList<string>> commands =
                [
                    ["MULTI"],
                    ["DEL", _key],
                ];
                if (settings.Values.Count > 0)
                {
                    commands.Add([
                        "HSET",
                        _key,
                        .. settings.Values.SelectMany(static pair => (string[])[pair.Key, pair.Value]),
                    ]);
                }

                commands.Add(["SET", _mark, settings.Mark]);
                commands.Add(["EXEC"]);
                return Require(await client.AskAllAsync(commands, stop).ConfigureAwait(false)).Kind != RespKind.Null;
            },
            cancellation
        );

    /// <summary>The connection keeps a buffer as large as its last answer.</summary>
    public ValueTask ForgetAsync() => DisposeAsync();

    public async ValueTask DisposeAsync()
    {
        _watching = null;
        await _connection.DisposeAsync().ConfigureAwait(false);
        await _reader.DisposeAsync().ConfigureAwait(false);
    }

    private void Restrict(RespClient client)
    {
        client.AnswerBytesMax = Limit.Bytes;
        client.ItemsMax = 2 * Limit.Settings;
        client.TooLarge = () => Limit.Exceeded(_key);
    }

    private static Dictionary<string, string> Values(RespValue fields)
    {
        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        for (var i = 0; i + 1 < fields.Items.Count; i += 2)
        {
            values[fields.Items[i].Text] = fields.Items[i + 1].Text;
        }

        return values;
    }

    /// <param name="isForMirror">
    /// True for a mirror, which needs more permissions than the services that only read.
    /// </param>
    private RespValue Require(RespValue answer, bool isForMirror = true) =>
        answer.IsError
            ? throw RedisLogin.Refusal(
                _address,
                answer,
                isForMirror ? $"read and write '{_key}' and '{_mark}', with WATCH and MULTI" : $"read '{_key}'"
            )
            : answer;
}
