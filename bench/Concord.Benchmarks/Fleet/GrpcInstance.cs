using System.Collections.Concurrent;
using System.Net;
using Concord.Benchmarks.Http2;
using Concord.Benchmarks.Load;
using Concord.Protocol.Etcd;
using Google.Protobuf;

namespace Concord.Benchmarks.Fleet;

/// <summary>
/// What the instances for Concord and for etcd share: the connection, the sign-in and the heartbeats.
/// </summary>
internal abstract class GrpcInstance(FleetTarget target) : FleetInstance(target)
{
    protected const int TtlSeconds = 10;

    private const int Unauthenticated = 16;

    /// <summary>All instances get the same first message, and parsing it for each would slow the server down.</summary>
    private static readonly ConcurrentDictionary<int, (byte[] Bytes, IMessage Message)> Parsed = [];

    private string? _token;

    /// <summary>How long the client waits for a TLS handshake, and for a response.</summary>
    protected abstract (TimeSpan Handshake, TimeSpan Response) Timeouts { get; }

    public static T ParseShared<T>(ReadOnlySpan<byte> bytes, MessageParser<T> parser)
        where T : IMessage<T>
    {
        if (!Parsed.TryGetValue(bytes.Length, out var known) || !bytes.SequenceEqual(known.Bytes))
        {
            Parsed[bytes.Length] = known = (bytes.ToArray(), parser.ParseFrom(bytes));
        }

        return (T)known.Message;
    }

    protected static async Task SendHeartbeatsAsync(StreamCall stream, IMessage heartbeat)
    {
        var period = TimeSpan.FromSeconds(TtlSeconds / 3.0);
        await using var timer = new Timer(_ => stream.Send(heartbeat), null, period, period);
        await stream.End;
    }

    protected sealed override async Task ServeAsync(DnsEndPoint member, CancellationToken cancellation)
    {
        await using var connection = await ConnectAsync(ListenerOf(member));
        _token = await SignInAsync(connection, "service", _token);
        var watch = await SubscribeAsync(connection);
        await StayRegisteredAsync(connection, watch.End).WaitAsync(cancellation);
    }

    protected virtual DnsEndPoint ListenerOf(DnsEndPoint member) => member;

    protected abstract Task<StreamCall> SubscribeAsync(Http2Connection connection);

    /// <summary>Sets <see cref="FleetInstance.IsUp"/>, and ends with the subscription at the latest.</summary>
    protected abstract Task StayRegisteredAsync(Http2Connection connection, Task subscription);

    protected async Task<Http2Connection> ConnectAsOperatorAsync(CancellationToken cancellation)
    {
        var connection = await Http2Connection.ConnectAsync(Target.Members[0], isOneOfMany: false, cancellation);
        await SignInAsync(connection, "root", null);
        return connection;
    }

    protected Task<T> CallAsync<T>(Http2Connection connection, string path, IMessage request, MessageParser<T> parser)
        where T : class, IMessage<T> =>
        new UnaryCall<T>(connection, path, parser).CallAsync(request).AsTask().WaitAsync(Timeouts.Response);

    /// <summary>
    /// Opens a stream, and waits for its first response. An error of the handler closes the connection.
    /// </summary>
    protected async Task<StreamCall> OpenAsync(
        Http2Connection connection,
        string path,
        IMessage request,
        Action<StreamCall, ReadOnlySpan<byte>> handle
    )
    {
        var answered = new TaskCompletionSource();
        StreamCall? stream = null;
        stream = new(connection, path, message =>
        {
            handle(stream!, message);
            answered.TrySetResult();
        });
        stream.Start(request);
        if (await Task.WhenAny(answered.Task, stream.End).WaitAsync(Timeouts.Response) == stream.End)
        {
            var status = await stream.End;
            _token = status.Code == Unauthenticated ? null : _token;
            throw new GrpcException(status);
        }

        return stream;
    }

    private Task<Http2Connection> ConnectAsync(DnsEndPoint member) =>
        DialAsync(member, member is TlsEndPoint ? Timeouts.Handshake : Timeouts.Response, timeout =>
            Http2Connection.ConnectAsync(member, isOneOfMany: true, timeout)
        );

    private async Task<string?> SignInAsync(Http2Connection connection, string user, string? token)
    {
        if (Target.Password is { } password)
        {
            var request = new AuthenticateRequest { Name = user, Password = password };
            token ??= (
                await CallAsync(connection, EtcdMethods.Authenticate, request, AuthenticateResponse.Parser)
            ).Token;
            connection.UseToken(token, hasDeadlines: false);
        }

        return token;
    }
}
