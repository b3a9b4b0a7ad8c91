using System.Net;
using System.Net.Sockets;
using Concord.Benchmarks.Http2;

namespace Concord.Benchmarks.Fleet;

/// <summary>
/// The connection that the instances of a host share, as behind an agent. After a failure, new streams go to the next
/// member, and those that still work stay.
/// </summary>
internal sealed class SharedHost(DnsEndPoint[] members, int firstMember)
{
    private readonly Lock _lock = new();
    private int _next = firstMember;
    private Link? _current;

    /// <summary>Opens a stream again whenever it ends, with the backoff of Concord's client.</summary>
    /// <param name="run">Runs the stream to its end.</param>
    public async Task KeepAsync(Func<Http2Connection, Task> run, CancellationToken cancellation)
    {
        for (var failures = 0; ; failures++)
        {
            var link = Enter(cancellation);
            try
            {
                await run(await link.Connection);
            }
            catch (Exception error) when (error is SocketException or IOException or GrpcException)
            {
                // The member is down. An instance that never comes back fails the run.
            }

            if (Leave(link) && link.Connection.IsCompletedSuccessfully)
            {
                await (await link.Connection).DisposeAsync();
            }

            var seconds = Math.Min(0.2 * Math.Pow(2, failures), 10) * Random.Shared.NextDouble();
            await Task.Delay(TimeSpan.FromSeconds(seconds), cancellation);
        }
    }

    private Link Enter(CancellationToken cancellation)
    {
        lock (_lock)
        {
            _current ??= new(
                Http2Connection.ConnectAsync(members[_next % members.Length], isOneOfMany: true, cancellation)
            );
            _current.Streams++;
            return _current;
        }
    }

    private bool Leave(Link link)
    {
        lock (_lock)
        {
            if (_current == link)
            {
                (_current, _next) = (null, _next + Random.Shared.Next(1, members.Length));
            }

            return --link.Streams == 0;
        }
    }

    private sealed class Link(Task<Http2Connection> connection)
    {
        public Task<Http2Connection> Connection => connection;

        public int Streams { get; set; }
    }
}
