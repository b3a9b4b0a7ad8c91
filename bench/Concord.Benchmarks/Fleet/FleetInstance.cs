using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Concord.Benchmarks.Http2;

namespace Concord.Benchmarks.Fleet;

/// <summary>The members that a fleet connects to, and the password of its user if they need one.</summary>
internal sealed record FleetTarget(DnsEndPoint[] Members, string? Password);

/// <summary>A service with one connection. It follows its settings, stays registered, and reconnects.</summary>
internal abstract class FleetInstance(FleetTarget target)
{
    private static readonly SemaphoreSlim Starting = new(1);

    /// <summary>The client's side of a handshake costs most. With more, they would time out in the generator.</summary>
    private static readonly SemaphoreSlim Handshakes = new(64);

    public bool IsUp { get; protected set; }

    public int Member { get; private set; } = Random.Shared.Next(target.Members.Length);

    public int Counter { get; private set; }

    public long ChangedAt { get; private set; }

    /// <summary>How often the server removed the registration although the instance was alive.</summary>
    public int Removals { get; protected set; }

    public int Disconnections { get; private set; }

    public string LastError { get; private set; } = "";

    protected string Name { get; } = $"pod-{Guid.NewGuid():n}"[..20];

    protected FleetTarget Target => target;

    /// <summary>Writes settings as the operator. Returns the timestamp at which the change was sent.</summary>
    public abstract Task<long> PublishAsync(Dictionary<string, string> settings, CancellationToken cancellation);

    public async Task RunAsync(CancellationToken cancellation)
    {
        for (var failures = 0; ; failures++)
        {
            // Real instances have processors of their own. Here, new attempts must not make the running ones time out.
            await Starting.WaitAsync(cancellation);
            await Task.Yield();
            Starting.Release();

            var serving = ServeAsync(target.Members[Member], cancellation);
            await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (serving.Exception?.InnerException is { } error)
            {
                LastError = error
                    is GrpcException
                        or SocketException
                        or IOException
                        or HttpRequestException
                        or TimeoutException
                    ? error.Message
                    : throw error;
            }

            Disconnections++;
            (failures, IsUp) = (IsUp ? 0 : failures, false);
            Member = Random.Shared.Next(target.Members.Length);

            // The backoff of a registration in Concord's client.
            var seconds = Math.Min(0.2 * Math.Pow(2, failures), 3.3) * Random.Shared.NextDouble();
            await Task.Delay(TimeSpan.FromSeconds(seconds), cancellation);
        }
    }

    /// <summary>The time limit begins when the generator has room for a handshake.</summary>
    protected static async Task<T> DialAsync<T>(
        DnsEndPoint member,
        TimeSpan limit,
        Func<CancellationToken, Task<T>> connect
    )
    {
        var permits = member is TlsEndPoint ? Handshakes : null;
        await (permits?.WaitAsync() ?? Task.CompletedTask);
        try
        {
            using var timeout = new CancellationTokenSource(limit);
            return await connect(timeout.Token);
        }
        finally
        {
            permits?.Release();
        }
    }

    /// <summary>Runs until the connection fails.</summary>
    protected abstract Task ServeAsync(DnsEndPoint member, CancellationToken cancellation);

    protected void Receive(int counter) => (ChangedAt, Counter) = (Stopwatch.GetTimestamp(), counter);
}
