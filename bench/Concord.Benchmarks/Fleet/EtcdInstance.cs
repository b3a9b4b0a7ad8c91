using System.Diagnostics;
using System.Globalization;
using Concord.Benchmarks.Http2;
using Concord.Benchmarks.Load;
using Concord.Protocol.Etcd;
using Google.Protobuf;
using static Google.Protobuf.ByteString;

namespace Concord.Benchmarks.Fleet;

/// <summary>Reads and watches a prefix, and keeps a key on a lease. Like etcd's client, it has no timeouts.</summary>
internal sealed class EtcdInstance(FleetTarget target) : GrpcInstance(target)
{
    private static readonly ByteString Prefix = CopyFromUtf8("fleet/");
    private static readonly ByteString PrefixEnd = CopyFromUtf8("fleet0");

    /// <summary>Skips the keys of a range, as the instances for Concord skip their settings.</summary>
    private static readonly MessageParser<CompactionResponse> HeaderOnly =
        CompactionResponse.Parser.WithDiscardUnknownFields(true);

    private long _revision;
    private long _lease;

    protected override (TimeSpan Handshake, TimeSpan Response) Timeouts =>
        (Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

    public override async Task<long> PublishAsync(Dictionary<string, string> settings, CancellationToken cancellation)
    {
        await using var connection = await ConnectAsOperatorAsync(cancellation);
        var sent = Stopwatch.GetTimestamp();
        foreach (var (key, value) in settings)
        {
            var put = new PutRequest { Key = CopyFromUtf8($"fleet/{key}"), Value = CopyFromUtf8(value) };
            await CallAsync(connection, EtcdMethods.Put, put, PutResponse.Parser);
        }

        return sent;
    }

    protected override async Task<StreamCall> SubscribeAsync(Http2Connection connection)
    {
        if (_revision == 0)
        {
            var range = new RangeRequest { Key = Prefix, RangeEnd = PrefixEnd };
            _revision = (await CallAsync(connection, EtcdMethods.Range, range, HeaderOnly)).Header.Revision;
        }

        var watch = new WatchCreateRequest
        {
            Key = Prefix,
            RangeEnd = PrefixEnd,
            StartRevision = _revision + 1,
        };
        return await OpenAsync(connection, EtcdMethods.Watch, new WatchRequest { CreateRequest = watch }, OnEvents);
    }

    protected override async Task<StreamCall> RegisterAsync(Http2Connection connection)
    {
        var lease =
            _lease != 0
                ? _lease
                : (
                    await CallAsync(
                        connection,
                        EtcdMethods.LeaseGrant,
                        new LeaseGrantRequest { TTL = TtlSeconds },
                        LeaseGrantResponse.Parser
                    )
                ).ID;
        var heartbeat = new LeaseKeepAliveRequest { ID = lease };
        var stream = await OpenAsync(connection, EtcdMethods.LeaseKeepAlive, heartbeat, OnRenewal);

        // Under load, the put can take longer than the time to live.
        _ = SendHeartbeatsAsync(stream, heartbeat);
        if (_lease == 0)
        {
            var put = new PutRequest
            {
                Key = CopyFromUtf8($"instances/{Name}"),
                Value = CopyFromUtf8("http://127.0.0.1:8080"),
                Lease = lease,
            };
            await CallAsync(connection, EtcdMethods.Put, put, PutResponse.Parser);
            _lease = lease;
        }

        return stream;
    }

    private void OnEvents(StreamCall stream, ReadOnlySpan<byte> message)
    {
        var response = ParseShared(message, WatchResponse.Parser);
        foreach (
            var change in response.Canceled ? throw new InvalidDataException(response.CancelReason) : response.Events
        )
        {
            _revision = change.Kv.ModRevision;
            Receive(int.Parse(change.Kv.Value.Span, CultureInfo.InvariantCulture));
        }
    }

    private void OnRenewal(StreamCall stream, ReadOnlySpan<byte> message)
    {
        if (LeaseKeepAliveResponse.Parser.ParseFrom(message).TTL <= 0)
        {
            (_lease, Removals) = (0, Removals + (_lease == 0 ? 0 : 1));
            throw new InvalidDataException("The lease has expired.");
        }
    }
}
