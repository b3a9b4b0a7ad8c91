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

    private readonly LeaseKeepAliveRequest _lease = new();
    private TaskCompletionSource _expiry = new();
    private Task _heartbeats = Task.CompletedTask;
    private bool _hasKey;
    private long _revision;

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

    /// <summary>Like etcd's client, it keeps the connection and the watch when a lease fails.</summary>
    protected override async Task StayRegisteredAsync(Http2Connection connection, Task subscription)
    {
        while (!subscription.IsCompleted)
        {
            try
            {
                await RegisterAsync(connection);
                IsUp = true;
                await Task.WhenAny(subscription, _heartbeats, _expiry.Task);
                IsUp = false;
            }
            catch (GrpcException) when (!subscription.IsCompleted)
            {
                await Task.Delay(TimeSpan.FromSeconds(TtlSeconds / 3.0 * Random.Shared.NextDouble()));
            }
        }
    }

    private async Task RegisterAsync(Http2Connection connection)
    {
        if (_lease.ID == 0 || _expiry.Task.IsCompleted)
        {
            var grant = new LeaseGrantRequest { TTL = TtlSeconds };
            _lease.ID = (await CallAsync(connection, EtcdMethods.LeaseGrant, grant, LeaseGrantResponse.Parser)).ID;
            (_expiry, _hasKey) = (new(), false);
        }

        // Heartbeats come first, because under load the put can take longer than the time to live.
        if (_heartbeats.IsCompleted)
        {
            var stream = await OpenAsync(connection, EtcdMethods.LeaseKeepAlive, _lease, OnRenewal);
            _heartbeats = SendHeartbeatsAsync(stream, _lease);
        }

        if (!_hasKey)
        {
            var put = new PutRequest
            {
                Key = CopyFromUtf8($"instances/{Name}"),
                Value = CopyFromUtf8("http://127.0.0.1:8080"),
                Lease = _lease.ID,
            };
            await CallAsync(connection, EtcdMethods.Put, put, PutResponse.Parser);
            _hasKey = true;
        }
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
        var renewal = LeaseKeepAliveResponse.Parser.ParseFrom(message);
        if (renewal.TTL <= 0 && renewal.ID == _lease.ID && _expiry.TrySetResult() && _hasKey)
        {
            Removals++;
        }
    }
}
