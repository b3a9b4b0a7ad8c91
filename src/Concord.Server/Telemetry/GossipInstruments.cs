using System.Diagnostics.Metrics;
using Concord.Gossip;
using Concord.Members;
using Concord.Server.Members;

namespace Concord.Server.Telemetry;

/// <summary>The metrics of the gossip port. Their names begin with concord. A server without gossip has none.</summary>
internal static class GossipInstruments
{
    public static void Add(Meter meter, ServerGossip gossip)
    {
        AddMembers(meter, gossip);
        AddTraffic(meter, gossip);
        AddProtocol(meter, gossip);
    }

    private static void AddMembers(Meter meter, ServerGossip gossip)
    {
        meter.CreateObservableGauge(
            "concord_gossip_members",
            () =>
                Enum.GetValues<MemberStatus>()
                    .Select(status => new Measurement<long>(
                        gossip.Member?.Members.Count(one => one.Status == status) ?? 0,
                        new KeyValuePair<string, object?>("status", Word(status))
                    )),
            description: "Servers and agents that this one knows, by state."
        );
        meter.CreateObservableGauge(
            "concord_gossip_health_score",
            () => (long)(gossip.Member?.HealthScore ?? 0),
            description: "The local health score of this server; 0 is healthy. A higher score slows down its probes."
        );
        meter.CreateObservableGauge(
            "concord_gossip_streams",
            () => (long)(gossip.Member?.OpenStreams ?? 0),
            description: "Incoming gossip connections that are open."
        );
    }

    private static void AddTraffic(Meter meter, ServerGossip gossip)
    {
        ByDirection(
            "concord_gossip_packets_total",
            "Gossip datagrams, by direction.",
            static traffic => traffic.PacketsReceived,
            static traffic => traffic.PacketsSent
        );
        ByDirection(
            "concord_gossip_packet_bytes_total",
            "Bytes of datagrams, without headers of UDP and IP.",
            static traffic => traffic.PacketBytesReceived,
            static traffic => traffic.PacketBytesSent
        );
        ByDirection(
            "concord_gossip_streams_total",
            "TCP connections for gossip, by direction.",
            static traffic => traffic.StreamsReceived,
            static traffic => traffic.StreamsSent
        );
        ByDirection(
            "concord_gossip_stream_bytes_total",
            "Bytes on the TCP connections for gossip, by direction.",
            static traffic => traffic.StreamBytesReceived,
            static traffic => traffic.StreamBytesSent
        );
        meter.CreateObservableCounter(
            "concord_gossip_refused_total",
            () =>
                Enum.GetValues<PacketRefusal>()
                    .Where(static why => why != PacketRefusal.None)
                    .Select(why => Of(gossip, traffic => traffic.Refused(why), "reason", Word(why))),
            description: "Received data that was not a valid message of this gossip group."
        );
        meter.CreateObservableCounter(
            "concord_gossip_dropped_total",
            () =>
                Enum.GetValues<GossipDrop>()
                    .Select(why => Of(gossip, traffic => traffic.Dropped(why), "reason", Word(why))),
            description: "Gossip messages that were not sent, not accepted or not answered."
        );

        void ByDirection(
            string name,
            string text,
            Func<GossipTraffic, long> received,
            Func<GossipTraffic, long> sent
        ) =>
            meter.CreateObservableCounter(
                name,
                () => new[] { Of(gossip, received, "direction", "received"), Of(gossip, sent, "direction", "sent") },
                description: text
            );
    }

    private static void AddProtocol(Meter meter, ServerGossip gossip)
    {
        Count(
            "concord_gossip_probes_total",
            "Probes that this server has sent to check whether other members are alive.",
            static counters => counters.Probes
        );
        Count(
            "concord_gossip_probes_indirect_total",
            "Probes that were repeated through other members.",
            static counters => counters.ProbesIndirect
        );
        Count("concord_gossip_probes_failed_total", "Probes that got no answer.", static counters =>
            counters.ProbesFailed
        );
        Count(
            "concord_gossip_push_pulls_total",
            "Exchanges of the whole gossip state with another member.",
            static counters => counters.PushPullsDone
        );
        Count(
            "concord_gossip_push_pulls_failed_total",
            "Exchanges of the whole gossip state with another member that failed.",
            static counters => counters.PushPullsFailed
        );

        void Count(string name, string text, Func<GossipCounters, long> value) =>
            meter.CreateObservableCounter(
                name,
                () => gossip.Member is { } member ? value(member.Counters) : 0,
                description: text
            );
    }

    private static Measurement<long> Of(
        ServerGossip gossip,
        Func<GossipTraffic, long> value,
        string label,
        string text
    ) => new(gossip.Member is { } member ? value(member.Traffic) : 0, new KeyValuePair<string, object?>(label, text));

    /// <summary>Converts TooLarge to too_large.</summary>
    private static string Word<T>(T value)
        where T : struct, Enum =>
        string.Concat(
            value
                .ToString()
                .Select(
                    static (letter, at) =>
                        char.IsUpper(letter) ? (at > 0 ? "_" : "") + char.ToLowerInvariant(letter) : letter.ToString()
                )
        );
}
