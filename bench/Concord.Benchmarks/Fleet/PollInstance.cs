using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;

namespace Concord.Benchmarks.Fleet;

/// <summary>
/// Polls, reports and registers with the requests and times of the clients for Go, Java, Python and Node. Its poll
/// renews the registration. It opens a second connection only if the server's confirmation is late. After a restart,
/// it is back only when its poll is, because the second connection brings no changes.
/// </summary>
internal sealed partial class PollInstance(FleetTarget target) : FleetInstance(target)
{
    private const int TtlSeconds = 15;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(TtlSeconds / 3);
    private static readonly TimeSpan Patience = Interval / 2;
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);
    private static readonly Stopwatch Clock = Stopwatch.StartNew();

    private string _position = "0";
    private string _version = "";
    private string _report = "{}";
    private string _generation = "";
    private TimeSpan _due;

    private string Registration => $"/v1/services/fleet/instances/{Name}";

    public override Task<long> PublishAsync(Dictionary<string, string> settings, CancellationToken cancellation) =>
        new ConcordInstance(Target).PublishAsync(settings, cancellation);

    protected override async Task ServeAsync(DnsEndPoint member, CancellationToken cancellation)
    {
        using var leaving = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var polling = PollAsync(member, leaving.Token);
        var renewing = RenewWhenLateAsync(member, leaving.Token);
        var first = await Task.WhenAny(polling, renewing);
        await leaving.CancelAsync();
        await Task.WhenAll(polling, renewing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
    }

    [GeneratedRegex("""^\{"id":"([^"]+)","version":"(\w+)","release":(\d+)""")]
    private static partial Regex AnswerFields();

    /// <summary>In whole settings, or in a patch.</summary>
    [GeneratedRegex("""["]counter"(?::|\],"value":)"?(\d+)""")]
    private static partial Regex CounterField();

    [GeneratedRegex("""["]generation":"?(\d+)""")]
    private static partial Regex GenerationField();

    private static string TextOf((HttpStatusCode Status, string Text) answer) =>
        (int)answer.Status < 300 ? answer.Text : throw new HttpRequestException($"{answer.Status}: {answer.Text}");

    private async Task PollAsync(DnsEndPoint member, CancellationToken leaving)
    {
        while (true)
        {
            using var connection = await ConnectAsync(member);
            await using var closing = leaving.Register(connection.Dispose);
            while (!connection.IsClosed)
            {
                await (_version != "" && _generation == "" ? RegisterAsync(connection) : PollOnceAsync(connection));
            }
        }
    }

    private async Task PollOnceAsync(Http1Connection connection)
    {
        var request =
            $"POST /v1/apps/fleet/prod/effective/poll?from={_position}&host={Name}&instance={Name}&pid=7&values=typed"
            + $"&workload={Name}&wait={(_version == "" ? 0 : Wait.Seconds)}";
        var dueIn = TimeSpan.FromTicks(Math.Max(0, (_due - Clock.Elapsed).Ticks));
        var scheduled = Clock.Elapsed + dueIn;
        if (_version != "")
        {
            request +=
                $"&base={_version}&renew=fleet%2F{Name}&generation={_generation}"
                + $"&renewIn={dueIn.TotalMilliseconds:f0}ms";
        }

        Take(TextOf(await connection.SendAsync(request, _report, Wait + Limit, Confirm)));
        IsUp = _generation != "";

        void Confirm() => (_due, IsUp) = (scheduled += Interval, true);
    }

    private void Take(string answer)
    {
        var fields = AnswerFields().Match(answer) is { Success: true } found
            ? found.Groups
            : throw new InvalidDataException($"Unexpected answer: {answer}");
        _position = fields[1].Value;
        if (CounterField().Match(answer) is { Success: true } counter)
        {
            var changed = _version == "" ? "" : $""","changed":["{FleetSettings.Counter}"]""";
            _version = fields[2].Value;
            _report = $$"""{"applied":{"version":"{{_version}}","release":{{fields[3].Value}} }{{changed}} }""";
            Receive(int.Parse(counter.Groups[1].ValueSpan, CultureInfo.InvariantCulture));
        }
    }

    private async Task RegisterAsync(Http1Connection connection)
    {
        var body = $$"""
            {"environment":"prod","endpoints":[{"scheme":"http","host":"127.0.0.1","port":8080}],"ttlSeconds":{{TtlSeconds}} }
            """;
        var answer = TextOf(await connection.SendAsync($"PUT {Registration}", body, Limit));
        (_due, _generation, IsUp) = (Clock.Elapsed + Interval, GenerationField().Match(answer).Groups[1].Value, true);
    }

    /// <summary>As in the clients, a renewal that fails is repeated, and does not end the poll.</summary>
    private async Task RenewWhenLateAsync(DnsEndPoint member, CancellationToken leaving)
    {
        // A poll that has just been sent gets its time to confirm.
        await Task.Delay(Patience, leaving);
        while (true)
        {
            await UntilLateAsync(leaving);
            try
            {
                await RenewOnOneConnectionAsync(member, leaving);
            }
            catch (Exception e)
                when (e is IOException or SocketException or HttpRequestException or OperationCanceledException)
            {
                await Task.Delay(Patience * Random.Shared.NextDouble(), leaving);
            }
        }
    }

    private async Task RenewOnOneConnectionAsync(DnsEndPoint member, CancellationToken leaving)
    {
        using var connection = await ConnectAsync(member);
        await using var closing = leaving.Register(connection.Dispose);
        while (!connection.IsClosed)
        {
            await UntilLateAsync(leaving);
            await RenewAsync(connection);
        }
    }

    private async Task UntilLateAsync(CancellationToken leaving)
    {
        while ((_generation == "" ? Interval : _due + Patience - Clock.Elapsed) is { TotalMilliseconds: > 1 } left)
        {
            await Task.Delay(left, leaving);
        }
    }

    private async Task RenewAsync(Http1Connection connection)
    {
        var answer = await connection.SendAsync($"POST {Registration}/renew?generation={_generation}", "", Interval);
        if (answer.Status is HttpStatusCode.NotFound or HttpStatusCode.Gone)
        {
            (_generation, Removals) = ("", Removals + 1);
        }

        _ = TextOf(answer);
        _due = Clock.Elapsed + Interval;
    }

    private Task<Http1Connection> ConnectAsync(DnsEndPoint member)
    {
        var authorization = Target.Password is { } password
            ? "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes($"service:{password}"))
            : null;
        return DialAsync(member, Limit, timeout => Http1Connection.ConnectAsync(member, authorization, timeout));
    }
}
