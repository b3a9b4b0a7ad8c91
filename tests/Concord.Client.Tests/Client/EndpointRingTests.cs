using Concord.Client;
using Concord.Client.Connection;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Client;

/// <summary>Tests which server a client uses for its streams, and what it reports about a server that fails.</summary>
public sealed class EndpointRingTests
{
    private static readonly Uri[] Servers =
    [
        new("http://10.0.0.1:2379"),
        new("http://10.0.0.2:2379"),
        new("http://10.0.0.3:2379"),
    ];

    /// <summary>
    /// Every server is restarted once, as for a new version, and all clients of a fleet have the same list.
    /// </summary>
    [Fact]
    public void After_a_rolling_restart_the_streams_of_a_fleet_are_not_all_at_one_server()
    {
        var time = new FakeTimeProvider();
        var options = new ConcordClientOptions { Endpoints = Servers, TimeProvider = time };
        EndpointRing[] fleet = [.. Enumerable.Range(0, 300).Select(_ => new EndpointRing(options))];
        for (var restarted = 0; restarted < Servers.Length; restarted++)
        {
            foreach (var client in fleet.Where(client => client.CurrentIndex == restarted))
            {
                client.MoveOnFrom(restarted);
            }

            time.Advance(TimeSpan.FromMinutes(1));
        }

        // About 190 are expected. 240 is six standard deviations away.
        Assert.All(Enumerable.Range(0, Servers.Length), server =>
            Assert.InRange(fleet.Count(client => client.CurrentIndex == server), 0, 240)
        );
    }

    [Fact]
    public void The_errors_of_a_proxy_get_the_right_advice()
    {
        var downgraded = Translate(new(StatusCode.Internal, "Request protocol 'HTTP/1.1' is not supported."));
        var reset = Translate(new(StatusCode.Internal, "", new HttpProtocolException(2, "INTERNAL_ERROR", null)));

        Assert.Contains("HTTP/2", ((ConcordServerException)downgraded).Remedy, StringComparison.Ordinal);
        Assert.DoesNotContain("certificate", reset.Message, StringComparison.Ordinal);

        static Exception Translate(Status status) => CallErrors.From(new(status), new("https://proxy"), default);
    }

    /// <summary>
    /// The HTTP library has the same error text for a server that does not answer its pings and for a program with
    /// another protocol.
    /// </summary>
    [Fact]
    public void A_server_that_has_answered_before_is_not_taken_for_another_program()
    {
        var invoker = MemoryEndpoint.Invoker(TestClients.Options(Servers[0]), _ => []);
        var silent = new RpcException(
            new Status(StatusCode.Unavailable, "", new HttpProtocolException(1, "PROTOCOL_ERROR", null))
        );

        Assert.True(((ConcordUnavailableException)invoker.Translate(silent, 0, default)).IsForeign);
        invoker.Ring.Answered(0);
        var error = (ConcordUnavailableException)invoker.Translate(silent, 0, default);

        Assert.False(error.IsForeign);
        Assert.Equal("http://10.0.0.1:2379 does not answer any more", error.Message);
    }

    /// <summary>
    /// Hundreds of calls notice at the same moment that a server is gone. That counts as a single failure of the
    /// server.
    /// </summary>
    [Fact]
    public void A_failure_that_many_calls_see_counts_once()
    {
        var time = new FakeTimeProvider();
        var ring = new EndpointRing(
            new ConcordClientOptions
            {
                Endpoints = [new("http://a:1"), new("http://b:1")],
                SpreadOverEndpoints = false,
                TimeProvider = time,
            }
        );
        for (var call = 0; call < 500; call++)
        {
            ring.MoveOnFrom(0);
        }

        Assert.Equal(1, ring.CurrentIndex);

        time.Advance(TimeSpan.FromSeconds(1));
        ring.MoveOnFrom(1);
        Assert.Equal(0, ring.CurrentIndex);
    }
}
