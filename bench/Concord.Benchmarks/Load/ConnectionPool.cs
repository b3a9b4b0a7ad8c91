using System.Net;
using Concord.Benchmarks.Http2;
using Concord.Protocol.Etcd;

namespace Concord.Benchmarks.Load;

/// <summary>The connections of a run. The clients are distributed evenly over them.</summary>
internal sealed class ConnectionPool : IAsyncDisposable
{
    /// <summary>If there are more connections than this, they get small buffers.</summary>
    private const int FewConnections = 64;

    private readonly List<Http2Connection> _connections = [];

    public int Count => _connections.Count;

    /// <summary>The calls of a user are not comparable with others, so their results get another name.</summary>
    public string ResultSuffix { get; private set; } = "";

    public Http2Connection this[int client] => _connections[client % _connections.Count];

    public static async Task<ConnectionPool> OpenAsync(
        DnsEndPoint endpoint,
        int connections,
        CancellationToken cancellation
    )
    {
        var pool = new ConnectionPool();
        try
        {
            while (pool.Count < connections)
            {
                pool._connections.Add(
                    await Http2Connection.ConnectAsync(endpoint, connections > FewConnections, cancellation)
                );
            }

            return pool;
        }
        catch
        {
            await pool.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Opens a pool for this number of simultaneous calls. 0 connections means as few as the server allows, but at
    /// least 8.
    /// </summary>
    /// <exception cref="ArgumentException">The server does not allow that many calls on so few connections.</exception>
    public static async Task<ConnectionPool> OpenForStreamsAsync(
        DnsEndPoint endpoint,
        int streams,
        int connections,
        CancellationToken cancellation
    )
    {
        const int ConnectionsDefault = 8;
        // One stream of each connection stays free for other calls.
        const int Spare = 1;
        long perConnection;
        await using (var first = await Http2Connection.ConnectAsync(endpoint, isOneOfMany: true, cancellation))
        {
            perConnection = Math.Max(1, first.MaxConcurrentStreams - Spare);
        }

        var needed = (int)((streams + perConnection - 1) / perConnection);
        if (connections != 0 && connections < needed)
        {
            throw new ArgumentException(
                $"The server allows {perConnection + Spare} streams per connection, "
                    + $"so {streams} streams need --connections {needed} or more, not {connections}."
            );
        }

        return await OpenAsync(
            endpoint,
            connections != 0 ? connections : Math.Max(needed, Math.Min(ConnectionsDefault, streams)),
            cancellation
        );
    }

    /// <summary>All later calls are made as this user.</summary>
    /// <param name="user">The name and the password, with a colon between them. Null for calls without a user.</param>
    public async Task SignInAsync(string? user)
    {
        if (user is null)
        {
            return;
        }

        var request = user.Split(':', 2) is [var name, var password]
            ? new AuthenticateRequest { Name = name, Password = password }
            : throw new ArgumentException("--user has no password. Write it as NAME:PASSWORD.");
        var call = new UnaryCall<AuthenticateResponse>(this[0], EtcdMethods.Authenticate, AuthenticateResponse.Parser);
        var token = (await call.CallAsync(request)).Token;
        _connections.ForEach(connection => connection.UseToken(token));
        ResultSuffix = "-as-user";
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var connection in _connections)
        {
            await connection.DisposeAsync();
        }
    }
}
