using System.Diagnostics;
using System.Security.Authentication;
using Concord.Admission;
using Concord.Connectors;
using Concord.Mvcc;
using Concord.Protocol;
using Concord.Protocol.Etcd;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using EtcdCompare = Concord.Protocol.Etcd.Compare;

namespace Concord.Regions;

/// <summary>Another region, reached through the API of etcd at one of its servers.</summary>
internal sealed class RemoteRegion : IRegionStore
{
    /// <summary>The timeout for one server. After it, the next server is asked.</summary>
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(2);

    /// <summary>The timeout for all servers together. A lost region must not keep the others waiting.</summary>
    private static readonly TimeSpan TotalTimeLimit = TimeSpan.FromSeconds(4);

    /// <summary>
    /// The timeout for a list. It may have all values, which takes long between continents. With a short timeout, a new
    /// leader would never learn them, and a change of the regions would never end.
    /// </summary>
    private static readonly TimeSpan ListTimeLimit = TimeSpan.FromMinutes(10);

    /// <summary>
    /// A server that is lost during a list is noticed sooner. It is pinged after this time of silence, and must answer
    /// within <see cref="PingTimeLimit"/>.
    /// </summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan PingTimeLimit = TimeSpan.FromSeconds(5);

    /// <summary>
    /// After a wrong password, nobody asks again for this time. The other cluster delays its answers to a user who
    /// sends wrong passwords.
    /// </summary>
    private static readonly TimeSpan WrongPasswordPause = TimeSpan.FromSeconds(30);

    private readonly Region _region;
    private readonly GrpcChannel[] _channels;
    private Metadata? _headers;
    private RegionException? _wrongPassword;
    private long _wrongPasswordTime;

    /// <summary>The server that has answered last.</summary>
    private int _server;

    public RemoteRegion(Region region, long? memoryBytes = null)
    {
        // The largest answer is a list of all values. They may take a third of this (GlobalValues.RequireRoom).
        var answerBytesMax = (int)Math.Min((memoryBytes ?? ProcessLimits.MemoryBytes) / 8, int.MaxValue);
        _region = region;
        _channels =
        [
            .. region.Urls.Select(url =>
                GrpcChannel.ForAddress(
                    url,
                    new()
                    {
                        MaxReceiveMessageSize = answerBytesMax,
                        // Like the client, it ignores the host's web proxy, which cannot pass HTTP/2 without TLS.
                        HttpHandler = new SocketsHttpHandler
                        {
                            UseProxy = false,
                            // A redirect would take the password and the values to a host that nobody has named.
                            AllowAutoRedirect = false,
                            SslOptions = OutgoingHttp.Tls(),
                            EnableMultipleHttp2Connections = true,
                            InitialHttp2StreamWindowSize = StoreSocket.WindowBytes,
                            ConnectTimeout = 2 * PingTimeLimit,
                            ConnectCallback = static (to, stop) =>
                                StoreSocket.ConnectAsync(to.DnsEndPoint, PingTimeLimit, stop),
                            KeepAlivePingDelay = SilenceMax,
                            KeepAlivePingTimeout = PingTimeLimit,
                            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
                        },
                        DisposeHttpClient = true,
                    }
                )
            ),
        ];
    }

    public async Task<RegionStepResult> RunAsync(RegionStep step, CancellationToken cancellation)
    {
        var request = new TxnRequest();
        request.Compare.AddRange(step.Conditions.Select(Comparison));
        foreach (var key in step.Read)
        {
            var read = new RequestOp { RequestRange = new() { Key = ByteString.CopyFromUtf8(key) } };
            request.Success.Add(read);
            request.Failure.Add(read);
        }

        request.Success.AddRange(
            step.Put.Select(static put => new RequestOp
            {
                RequestPut = new()
                {
                    Key = ByteString.CopyFromUtf8(put.Key),
                    Value = UnsafeByteOperations.UnsafeWrap(put.Value),
                },
            })
        );
        request.Success.AddRange(
            step.Delete.Select(static prefix => new RequestOp
            {
                RequestDeleteRange = new()
                {
                    Key = ByteString.CopyFromUtf8(prefix),
                    RangeEnd = ByteString.CopyFromUtf8(EndOf(prefix)),
                },
            })
        );
        var answer = await CallAsync((keys, options) => keys.TxnAsync(request, options), TimeLimit, cancellation)
            .ConfigureAwait(false);
        return new(
            answer.Succeeded,
            [
                .. answer
                    .Responses.Take(step.Read.Count)
                    .Select(static read =>
                        read.ResponseRange.Kvs.Count == 0 ? null : read.ResponseRange.Kvs[0].Value.ToByteArray()
                    ),
            ]
        );
    }

    public async Task<(IReadOnlyList<(string Key, byte[] Value)> Items, long Revision)> ListAsync(
        string prefix,
        long after,
        CancellationToken cancellation
    )
    {
        var request = new RangeRequest
        {
            Key = ByteString.CopyFromUtf8(prefix),
            RangeEnd = ByteString.CopyFromUtf8(EndOf(prefix)),
            MinModRevision = after + 1,
        };
        var answer = await CallAsync((keys, options) => keys.RangeAsync(request, options), ListTimeLimit, cancellation)
            .ConfigureAwait(false);
        return (
            [.. answer.Kvs.Select(static pair => (pair.Key.ToStringUtf8(), pair.Value.ToByteArray()))],
            answer.Header.Revision
        );
    }

    public void Dispose()
    {
        foreach (var channel in _channels)
        {
            channel.Dispose();
        }
    }

    /// <summary>The first key after all keys with a prefix, which ends with an ASCII character.</summary>
    private static string EndOf(string prefix) => prefix[..^1] + (char)(prefix[^1] + 1);

    private static EtcdCompare Comparison(RegionCondition condition)
    {
        var compare = new EtcdCompare { Key = ByteString.CopyFromUtf8(condition.Key) };
        if (condition.Value is not { } value)
        {
            compare.Target = EtcdCompare.Types.CompareTarget.Version;
            compare.Version = 0;
            return compare;
        }

        compare.Target = EtcdCompare.Types.CompareTarget.Value;
        compare.Value = UnsafeByteOperations.UnsafeWrap(value);
        compare.Result = condition.Result switch
        {
            ComparisonResult.Less => EtcdCompare.Types.CompareResult.Less,
            ComparisonResult.Greater => EtcdCompare.Types.CompareResult.Greater,
            ComparisonResult.NotEqual => EtcdCompare.Types.CompareResult.NotEqual,
            _ => EtcdCompare.Types.CompareResult.Equal,
        };
        return compare;
    }

    private async Task<T> CallAsync<T>(
        Func<KV.KVClient, CallOptions, AsyncUnaryCall<T>> call,
        TimeSpan timeLimit,
        CancellationToken cancellation
    )
    {
        if (_wrongPassword is { } wrong && Stopwatch.GetElapsedTime(_wrongPasswordTime) < WrongPasswordPause)
        {
            throw new RegionException(wrong.Message, wrong);
        }

        var began = Stopwatch.GetTimestamp();

        // Each call tries the servers in its own order. Calls that fail at the same time would push each other back to
        // a dead server.
        var server = _server;
        for (var failures = 0; ; failures++)
        {
            var channel = _channels[server];
            try
            {
                var now = DateTime.UtcNow;
                if (_region.User.Length > 0 && _headers is null)
                {
                    var token = await new Concord.Protocol.Etcd.Auth.AuthClient(channel).AuthenticateAsync(
                        new() { Name = _region.User, Password = _region.Password },
                        deadline: now + TimeLimit,
                        cancellationToken: cancellation
                    );
                    _headers = new() { { EtcdHeaders.Token, token.Token } };
                }

                return await call(new(channel), new(_headers, now + timeLimit, cancellation));
            }
            catch (RpcException error)
            {
                // A token expires after some minutes, and when the process that issued it ends.
                _headers = null;
                cancellation.ThrowIfCancellationRequested();
                _server = server = (server + 1) % _channels.Length;
                // gRPC has the same text for an answer that is too large, but only a list can have such an answer.
                if (typeof(T) == typeof(TxnResponse) && IsTooLarge(error))
                {
                    throw new StepTooLargeException(Problem(error), error);
                }

                if (IsWrongPassword(error))
                {
                    _wrongPasswordTime = Stopwatch.GetTimestamp();
                    throw _wrongPassword = new RegionException(Problem(error), error);
                }

                if (
                    failures + 1 >= _channels.Length + (_region.User.Length > 0 ? 1 : 0)
                    || Stopwatch.GetElapsedTime(began) + TimeLimit > TotalTimeLimit
                )
                {
                    throw new RegionException(Problem(error), error);
                }
            }
        }
    }

    private static bool IsWrongPassword(RpcException error) =>
        error.Status.Detail.Contains("authentication failed", StringComparison.Ordinal);

    /// <summary>The second text comes from gRPC, for a message that is far above the limit.</summary>
    private static bool IsTooLarge(RpcException error) =>
        error.Status.Detail.Contains("request is too large", StringComparison.Ordinal)
        || error.Status.Detail.Contains("exceeds the maximum", StringComparison.Ordinal);

    private string Problem(RpcException error)
    {
        var cause = (error.Status.DebugException ?? error).GetBaseException();

        // An address may contain a password, and these messages are stored and shown.
        var urls = _region
            .Urls.Select(static url => new Uri(url).GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped))
            .ToList();
        return error switch
        {
            _ when IsWrongPassword(error) =>
                $"Region '{_region.Name}' refuses user '{_region.User}' with this password. Write the right one: "
                    + $"concord region add {_region.Name} {urls[0]} --region-user NAME:PASSWORD.",
            _ when error.Status.Detail.Contains("user name is empty", StringComparison.Ordinal) =>
                $"Region '{_region.Name}' checks access. "
                    + $"Name a user who has the root role there: --region-user NAME:PASSWORD.",
            { StatusCode: StatusCode.PermissionDenied } =>
                $"User '{_region.User}' of region '{_region.Name}' does not have the root role there.",
            { StatusCode: StatusCode.DeadlineExceeded } => $"Region '{_region.Name}' does not answer in time.",
            _ when cause is AuthenticationException =>
                $"The certificate of region '{_region.Name}' is not trusted here: {cause.Message.TrimEnd('.')}. "
                    + $"The servers of this region must know its authority (docs/operate/regions.md).",
            { StatusCode: StatusCode.Unavailable } or { Status.DebugException: not null } =>
                $"Region '{_region.Name}' does not answer at {string.Join(", ", urls)}: "
                    + $"{cause.Message.TrimEnd('.')}.",
            _ => $"Region '{_region.Name}' refuses: {error.Status.Detail.TrimEnd('.')}.",
        };
    }
}
