using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Concord.Benchmarks.Http2;

namespace Concord.Benchmarks.Fleet;

/// <summary>Polls, reports and stays registered, with the requests and timeouts of the clients in other languages.</summary>
internal sealed partial class PollInstance(FleetTarget target) : FleetInstance(target)
{
    private const int TtlSeconds = 15;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(TtlSeconds / 3.0);
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);
    private static readonly Stopwatch Clock = Stopwatch.StartNew();

    private readonly string _name = $"pod-{Guid.NewGuid():n}"[..20];
    private string? _token;
    private string _position = "0";
    private string _version = "";
    private string _report = "{}";
    private long _generation;
    private TimeSpan _due;
    private TimeSpan _patience;

    /// <summary>The counter is the first setting, so the start of an answer is enough.</summary>
    [GeneratedRegex(
        """^ *\{"id":"(?<id>[^"]+)","version":"(?<version>[^"]+)","release":(?<release>\d+)"""
            + """(.*?"(counter|value)":"?(?<counter>\d+))?"""
    )]
    private static partial Regex Answer { get; }

    public override Task<long> PublishAsync(Dictionary<string, string> settings, CancellationToken cancellation) =>
        new ConcordInstance(Target).PublishAsync(settings, cancellation);

    protected override async Task ServeAsync(DnsEndPoint member, CancellationToken cancellation)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false })
        {
            BaseAddress = new($"{(member is TlsEndPoint ? "https" : "http")}://{member.Host}:{member.Port}"),
            Timeout = Timeout.InfiniteTimeSpan,
        };
        await SignInAsync(http, cancellation);
        if (_version.Length == 0)
        {
            await PollAsync(http, TimeSpan.Zero, cancellation);
        }

        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var registered = StayRegisteredAsync(http, ending.Token);
        var following = FollowAsync(http, ending.Token);
        await Task.WhenAny(registered, following);
        await ending.CancelAsync();
        await Task.WhenAll(registered, following);
    }

    private async Task SignInAsync(HttpClient http, CancellationToken cancellation)
    {
        if (Target.Password is { } password && _token is null)
        {
            var user = $$"""{"name":"service","password":"{{password}}"}""";
            var answer = await CallAsync(http, HttpMethod.Post, "/v3/auth/authenticate", user, Limit, cancellation);
            _token = answer.GetProperty("token").GetString();
        }

        http.DefaultRequestHeaders.Authorization = _token is null ? null : new("Bearer", _token);
    }

    private async Task FollowAsync(HttpClient http, CancellationToken cancellation)
    {
        while (true)
        {
            await PollAsync(http, Limit, cancellation);
        }
    }

    private async Task PollAsync(HttpClient http, TimeSpan wait, CancellationToken cancellation)
    {
        var path =
            $"/v1/apps/fleet/prod/effective/poll?values=typed&instance={_name}&host={_name}&workload={_name}&pid=7"
            + $"&from={_position}&base={_version}&wait={wait.TotalSeconds}";
        if (_generation != 0)
        {
            var dueIn = (int)Math.Max(0, (_due - Clock.Elapsed).TotalMilliseconds);
            path += $"&renew=fleet/{_name}&generation={_generation}&renewIn={dueIn}ms";
            _patience = Interval / 2;
        }

        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(wait + Limit);
        using var request = new HttpRequestMessage(HttpMethod.Post, path)
        {
            Content = new StringContent(_report, null, "application/json"),
        };
        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit.Token);
        await using var body = await response.EnsureSuccessStatusCode().Content.ReadAsStreamAsync(limit.Token);
        var start = new byte[256];
        while (await body.ReadAsync(start.AsMemory(0, 1), limit.Token) == 1 && start[0] == ' ')
        {
            (_due, IsUp) = (Clock.Elapsed + Interval, true);
        }

        var length = 1 + await body.ReadAtLeastAsync(start.AsMemory(1), start.Length - 1, false, limit.Token);
        await body.CopyToAsync(Stream.Null, 16 << 10, limit.Token);
        Take(Answer.Match(Encoding.UTF8.GetString(start, 0, length)).Groups);
    }

    private void Take(GroupCollection answer)
    {
        _position = answer["id"].Success ? answer["id"].Value : throw new IOException("The answer has no id.");
        if (answer["counter"].Success)
        {
            _version = answer["version"].Value;
            _report = $$$"""{"applied":{"version":"{{{_version}}}","release":{{{answer["release"]}}}}}""";
            Receive(int.Parse(answer["counter"].ValueSpan, CultureInfo.InvariantCulture));
        }
    }

    /// <summary>A failure here leaves the poll alone.</summary>
    private async Task StayRegisteredAsync(HttpClient http, CancellationToken cancellation)
    {
        while (true)
        {
            if (_due + _patience - Clock.Elapsed is { Ticks: > 0 } left)
            {
                await Task.Delay(left + TimeSpan.FromMilliseconds(1), cancellation);
                continue;
            }

            try
            {
                await RenewAsync(http, cancellation);
                (_due, _patience, IsUp) = (Clock.Elapsed + Interval, TimeSpan.Zero, true);
            }
            catch (HttpRequestException e) when (e.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Conflict)
            {
                (_generation, Removals) = (0, Removals + 1);
            }
            catch (Exception e) when (e is HttpRequestException or IOException or OperationCanceledException)
            {
                await Task.Delay(Interval * Random.Shared.NextDouble(), cancellation);
            }
        }
    }

    private async Task RenewAsync(HttpClient http, CancellationToken cancellation)
    {
        var path = $"/v1/services/fleet/instances/{_name}";
        if (_generation != 0)
        {
            await CallAsync(
                http,
                HttpMethod.Post,
                $"{path}/renew?generation={_generation}",
                "",
                Interval,
                cancellation
            );
            return;
        }

        var endpoint = new
        {
            scheme = "http",
            host = _name,
            port = 80,
        };
        var instance = new
        {
            environment = "prod",
            endpoints = new[] { endpoint },
            ttlSeconds = TtlSeconds,
        };
        var lease = await CallAsync(
            http,
            HttpMethod.Put,
            path,
            JsonSerializer.Serialize(instance),
            Limit,
            cancellation
        );
        _generation = lease.GetProperty("generation").GetInt64();
    }

    /// <summary>Its connection ends with it, as in the clients for Python and Node.</summary>
    private static async Task<JsonElement> CallAsync(
        HttpClient http,
        HttpMethod method,
        string path,
        string body,
        TimeSpan time,
        CancellationToken cancellation
    )
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(time);
        using var request = new HttpRequestMessage(method, path)
        {
            Content = new StringContent(body, null, "application/json"),
        };
        request.Headers.ConnectionClose = true;
        using var response = await http.SendAsync(request, limit.Token);
        return await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>(limit.Token);
    }
}
