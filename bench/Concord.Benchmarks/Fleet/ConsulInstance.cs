using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text.Json;
using Concord.Benchmarks.Http2;

namespace Concord.Benchmarks.Fleet;

/// <summary>
/// Follows a prefix with blocking queries. It does not register: with Consul, an agent on each host does that.
/// </summary>
internal sealed class ConsulInstance(FleetTarget target, string folder = "fleet") : FleetInstance(target)
{
    public override async Task<long> PublishAsync(Dictionary<string, string> settings, CancellationToken cancellation)
    {
        using var http = Connect(Target.Members[0]);
        var sent = Stopwatch.GetTimestamp();
        foreach (var (key, value) in settings)
        {
            using var content = new StringContent(value);
            using var response = await http.PutAsync($"/v1/kv/{folder}/{key}", content, cancellation);
            response.EnsureSuccessStatusCode();
        }

        return sent;
    }

    protected override async Task ServeAsync(DnsEndPoint member, CancellationToken cancellation)
    {
        using var http = Connect(member);
        var start = new byte[512];
        for (var index = "0"; ; IsUp = true)
        {
            using var response = await http.GetAsync(
                $"/v1/kv/{folder}/?recurse&index={index}",
                HttpCompletionOption.ResponseHeadersRead,
                cancellation
            );
            index = response.EnsureSuccessStatusCode().Headers.GetValues("X-Consul-Index").Single();
            await using var body = await response.Content.ReadAsStreamAsync(cancellation);
            await body.ReadExactlyAsync(start, cancellation);
            await body.CopyToAsync(Stream.Null, 16 << 10, cancellation);
            Receive(CounterOf(start));
        }
    }

    /// <summary>The keys are sorted, so the counter is the first.</summary>
    private static int CounterOf(byte[] start)
    {
        var json = new Utf8JsonReader(start.AsSpan(1), isFinalBlock: false, default);
        return int.Parse(
            JsonElement.ParseValue(ref json).GetProperty("Value").GetBytesFromBase64(),
            CultureInfo.InvariantCulture
        );
    }

    private HttpClient Connect(DnsEndPoint member) =>
        new(new SocketsHttpHandler { UseProxy = false })
        {
            BaseAddress = new($"{(member is TlsEndPoint ? "https" : "http")}://{member.Host}:{member.Port}"),
            Timeout = Timeout.InfiniteTimeSpan,
            DefaultRequestHeaders = { { "X-Consul-Token", Target.Password ?? "" } },
        };
}
