using System.Text;

namespace Concord.ZooKeeper;

/// <summary>
/// A session with a server, as long as its connection lasts. Calls may be made at the same time; the server answers
/// them in their order. Nodes that do not exist are null, other refusals are exceptions.
/// </summary>
/// <remarks>
/// After an exception other than <see cref="ZooKeeperException"/> or a cancellation, the session cannot be used.
/// Dispose it and open a new one.
/// </remarks>
public sealed class ZooKeeperClient : IAsyncDisposable
{
    /// <summary>A server throttles clients that have more than a few hundred requests in flight.</summary>
    public const int CallsMax = 128;

    /// <summary>The memory of a decoded text without its characters.</summary>
    private const int TextBytes = 32;

    private readonly ZooKeeperSession _session;
    private readonly SemaphoreSlim _places = new(CallsMax);

    private ZooKeeperClient(ZooKeeperSession session) => _session = session;

    /// <param name="stream">Connected to a server. The client owns it from now on.</param>
    /// <param name="timeout">
    /// The server ends the session after this time without a message. It may choose another time.
    /// </param>
    /// <param name="digest">
    /// USER:PASSWORD; null for no user. A server accepts any password here. A wrong one is only noticed when a node is
    /// read or written.
    /// </param>
    /// <exception cref="ZooKeeperProtocolException">The server at this address is not a ZooKeeper.</exception>
    /// <exception cref="IOException">The connection was closed: by a server without a majority, for
    /// example.</exception>
    public static async Task<ZooKeeperClient> OpenAsync(
        Stream stream,
        TimeSpan timeout,
        string? digest,
        CancellationToken cancellation
    ) =>
        new(
            await ZooKeeperSession
                .OpenAsync(stream, timeout, digest is null ? null : Encoding.UTF8.GetBytes(digest), cancellation)
                .ConfigureAwait(false)
        );

    /// <summary>
    /// Limits all further answers together, including the objects of their lists. Beyond that, calls fail with a
    /// <see cref="ZooKeeperLimitException"/>.
    /// </summary>
    public void LimitAnswers(long bytes) => _session.LimitAnswers(bytes);

    /// <summary>Completes when this server has all earlier writes. Later reads then see them.</summary>
    public async Task SyncAsync(string path, CancellationToken cancellation)
    {
        var answer = await CallAsync(RequestType.Sync, writer => writer.Text(path), cancellation).ConfigureAwait(false);
        if (answer.Error != ZooKeeperError.None)
        {
            throw new ZooKeeperException(answer.Error, path);
        }
    }

    public Task<NodeStat?> ExistsAsync(string path, CancellationToken cancellation) =>
        ReadAsync<NodeStat?>(RequestType.Exists, path, static reader => reader.Stat(), cancellation);

    public Task<ZooKeeperNode?> GetAsync(string path, CancellationToken cancellation) =>
        ReadAsync<ZooKeeperNode?>(
            RequestType.GetData,
            path,
            static reader => new(reader.Bytes(), reader.Stat()),
            cancellation
        );

    /// <summary>The names of the nodes directly below, without order.</summary>
    public Task<IReadOnlyList<string>?> GetChildrenAsync(string path, CancellationToken cancellation) =>
        ReadAsync<IReadOnlyList<string>?>(
            RequestType.GetChildren2,
            path,
            reader =>
            {
                var names = NewList<string>(reader.Count(sizeof(int)), TextBytes);
                for (var i = 0; i < names.Length; i++)
                {
                    names[i] = reader.Text();
                }

                return names;
            },
            cancellation
        );

    /// <summary>The ACL of a node. A user who may not change it gets "x" for each password.</summary>
    public Task<IReadOnlyList<AccessRule>?> GetRulesAsync(string path, CancellationToken cancellation) =>
        ReadAsync<IReadOnlyList<AccessRule>?>(
            RequestType.GetAcl,
            path,
            reader =>
            {
                var rules = NewList<AccessRule>(reader.Count(3 * sizeof(int)), 3 * TextBytes);
                for (var i = 0; i < rules.Length; i++)
                {
                    rules[i] = new(reader.Int(), reader.Text(), reader.Text());
                }

                return rules;
            },
            cancellation
        );

    /// <summary>Makes all changes or none.</summary>
    /// <returns>Null if the changes were made. Otherwise the change that failed, and the reason.</returns>
    public async Task<ZooKeeperException?> CommitAsync(
        IReadOnlyList<NodeChange> changes,
        CancellationToken cancellation
    )
    {
        ArgumentNullException.ThrowIfNull(changes);
        var answer = await CallAsync(
                RequestType.Multi,
                writer =>
                {
                    foreach (var change in changes)
                    {
                        WritePart(writer, change.Type);
                        change.Write(writer);
                    }

                    WritePart(writer, RequestType.None);
                },
                cancellation
            )
            .ConfigureAwait(false);

        return answer.Error == ZooKeeperError.None
            ? FirstRefusal(answer.Body.Span, changes)
            : new(answer.Error, changes[0].Path);
    }

    public async ValueTask DisposeAsync()
    {
        await _session.DisposeAsync().ConfigureAwait(false);
        _places.Dispose();
    }

    private T[] NewList<T>(int count, long bytesEach)
    {
        _session.Count(count * bytesEach);
        return new T[count];
    }

    private static void WritePart(JuteWriter writer, RequestType type)
    {
        writer.Int((int)type);
        writer.Flag(type == RequestType.None);
        writer.Int(-1);
    }

    /// <summary>A refused transaction has an error for each of its parts. Only one of them is the cause.</summary>
    private static ZooKeeperException? FirstRefusal(ReadOnlySpan<byte> body, IReadOnlyList<NodeChange> changes)
    {
        var reader = new JuteReader(body);
        foreach (var change in changes)
        {
            var type = (RequestType)reader.Int();
            reader.Flag();
            reader.Int();
            switch (type)
            {
                case RequestType.None
                    when (ZooKeeperError)reader.Int()
                        is var error
                            and not (ZooKeeperError.None or ZooKeeperError.RuntimeInconsistency):
                    return new(error, change.Path);
                case RequestType.Create:
                    reader.Text();
                    break;
                case RequestType.SetData:
                    reader.Stat();
                    break;
            }
        }

        return null;
    }

    private delegate T Reading<out T>(JuteReader reader);

    private async Task<T?> ReadAsync<T>(RequestType type, string path, Reading<T> read, CancellationToken cancellation)
    {
        var answer = await CallAsync(
                type,
                writer =>
                {
                    writer.Text(path);
                    if (type != RequestType.GetAcl)
                    {
                        // Whether a watch is wanted.
                        writer.Flag(false);
                    }
                },
                cancellation
            )
            .ConfigureAwait(false);

        return answer.Error switch
        {
            ZooKeeperError.None => read(new(answer.Body.Span)),
            ZooKeeperError.NoNode => default,
            var error => throw new ZooKeeperException(error, path),
        };
    }

    private async Task<ZooKeeperAnswer> CallAsync(
        RequestType type,
        Action<JuteWriter> write,
        CancellationToken cancellation
    )
    {
        await _places.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            return await _session.AskAsync(type, write).WaitAsync(cancellation).ConfigureAwait(false);
        }
        finally
        {
            _places.Release();
        }
    }
}
