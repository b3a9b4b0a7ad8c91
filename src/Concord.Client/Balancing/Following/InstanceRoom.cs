using Concord.Client.Registry;
using Concord.Client.Subscriptions;
using Google.Protobuf;
using V1 = Concord.Protocol.V1;

namespace Concord.Client.Balancing.Following;

/// <summary>
/// Limits the memory for the instances of all followed services. The servers may have more memory than this process,
/// and the owner of one service decides how large it is. A service can use at most as much as it leaves for the others.
/// Other rooms limit their tables and their rules in the same way. Thread-safe.
/// </summary>
internal sealed class InstanceRoom(long bytesMax)
{
    /// <summary>What each further pool of a service keeps for an instance, without its host name.</summary>
    private const int EndpointBytes = 500;

    /// <summary>A dozen usual instances always fit, so large services cannot stop small ones.</summary>
    private const int SmallBytes = 32 << 10;

    /// <summary>An instance without its texts, and what a pool keeps for it.</summary>
    private const int InstanceBytes = 1500;

    /// <summary>The object of a text, and its entry in a list or a table.</summary>
    private const int TextBytes = 48;

    private readonly Lock _gate = new();
    private readonly Dictionary<object, long> _held = [];
    private long _used;

    public static long BytesOf(ServiceView view) =>
        view.Instances.Sum(BytesOf) + view.Services.Sum(static one => one.Tags.Sum(BytesOf));

    /// <summary>Each pool has its own URL for an instance.</summary>
    public static long PoolBytesOf(ServiceView view) =>
        view.Instances.Sum(static one =>
            EndpointBytes + (sizeof(char) * (one.Endpoints.Max(static endpoint => (long?)endpoint.Host.Length) ?? 0))
        );

    /// <summary>The rules that are read from the settings are a second copy, and commas separate their lists.</summary>
    public static long BytesOf(SettingsSnapshot rules) =>
        rules.Settings.Sum(static one =>
            (2 * (BytesOf(one.Key) + BytesOf(one.Value))) + (TextBytes * one.Value.AsSpan().Count(','))
        )
        + rules.Nulls.Sum(BytesOf)
        + rules.Problems.Sum(BytesOf);

    /// <summary>Replaces the count of one owner. False if there is no room, and the former count stays.</summary>
    public bool TrySet(object owner, long bytes)
    {
        lock (_gate)
        {
            var held = _held.GetValueOrDefault(owner);
            var used = _used - held + bytes;
            if (bytes > Math.Max(held, SmallBytes) && bytes > bytesMax - used)
            {
                return false;
            }

            (_used, _held[owner]) = (used, bytes);
            if (bytes == 0)
            {
                _held.Remove(owner);
            }

            return true;
        }
    }

    /// <summary>
    /// Makes room for the instances of a message of a watch before it is parsed. They can take fifteen times the size
    /// of the message, and all services get their messages at once after a start.
    /// </summary>
    public bool TryAdmit(string service, byte[] message)
    {
        using var input = new CodedInputStream(message);
        var instances =
            WireFormat.GetTagFieldNumber(input.ReadTag()) == V1.WatchServicesResponse.FullFieldNumber
                ? V1.ListServiceInstancesResponse.InstancesFieldNumber
                : V1.WatchServicesResponse.Types.Delta.SetFieldNumber;
        input.ReadLength();
        var bytes = 0L;
        while (input.ReadTag() is not 0 and var tag)
        {
            if (WireFormat.GetTagFieldNumber(tag) == instances)
            {
                var one = new V1.ServiceInstance();
                input.ReadMessage(one);
                bytes += BytesOf(RegistryMapping.ToRecord(one));
            }
            else
            {
                input.SkipLastField();
            }
        }

        lock (_gate)
        {
            return TrySet(service, Math.Max(bytes, _held.GetValueOrDefault(service)));
        }
    }

    private static long BytesOf(ServiceInstance one) =>
        InstanceBytes
        + (sizeof(char) * (one.Id.Length + one.Zone.Length + one.Region.Length + one.Version.Length))
        + (sizeof(char) * (one.Reason.Length + one.Node.Length))
        + one.Endpoints.Sum(static endpoint =>
            BytesOf(endpoint.Name) + BytesOf(endpoint.Scheme) + BytesOf(endpoint.Host)
        )
        + one.Tags.Sum(BytesOf)
        + one.Metadata.Sum(static pair => BytesOf(pair.Key) + BytesOf(pair.Value));

    private static long BytesOf(string text) => TextBytes + (sizeof(char) * text.Length);
}
