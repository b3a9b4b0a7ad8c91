using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using Concord.Admission;
using Concord.Gateway.Admission;
using Concord.Tests.Client;
using Concord.Transport.Streams;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Gateway;

public sealed class OverloadTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly ManualWorkers _workers = new();

    private AdmissionControl Admission =>
        field ??= new(_time, static message => new IOException(message)) { Workers = _workers };

    [Fact]
    public void The_memory_of_the_process_is_measured()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only Linux reports it.");
        var memory = ResidentMemory.OfProcess(_time);
        Assert.InRange(memory.Collect(isFull: true), 4 << 20, memory.Most);
    }

    [Fact]
    public void Unused_memory_closes_nobody_and_each_shortage_is_noticed_at_the_same_size()
    {
        var (resident, alive, shortages) = (800L, 500L, 0);
        var memory = new ResidentMemory(1000, () => resident, () => resident = alive, _time);
        using var guard = new HeapGuard(memory, _ => (alive, shortages) = (100, shortages + 1));
        guard.Check();
        Assert.Equal(0, shortages);

        for (var round = 1; round <= 3; round++)
        {
            resident = alive = 800;
            guard.Check();
            _time.Advance(ResidentMemory.ClosingTime);
            guard.Check();
            guard.Check();
            Assert.Equal((round, 100L), (shortages, resident));
        }
    }

    [Theory]
    [InlineData(2, 75)]
    [InlineData(0, 90)]
    public void Other_users_stay_while_closed_connections_can_free_their_memory(int seconds, int percent)
    {
        var limits = new GatewayLimits(
            Admission,
            Capacity.Of(1 << 30, null),
            new(Admission, 1),
            _time,
            NullLogger<GatewayLimits>.Instance
        );
        foreach (var address in (int[])[1, 1, 1, 2])
        {
            limits.Connections.TryAdmit(new AdmittedRequest(new IPEndPoint(address, 1), static () => { }));
        }

        limits.MakeRoom(3, 4);
        limits.MakeRoom(3, 4);
        Assert.Equal(3, limits.Connections.Refused);

        _time.Advance(TimeSpan.FromSeconds(seconds));
        limits.MakeRoom(percent, 100);
        Assert.Equal(4, limits.Connections.Refused);
    }

    [Fact]
    public Task Only_a_few_connections_with_many_frames_wait_in_the_thread_pool() =>
        AssertTakeTurnsAsync(
            new FollowedConnections(Admission, new(1 << 20, _time), static _ => { }).Wrap(static connection =>
                connection.Transport.Input.CopyToAsync(Stream.Null)
            )
        );

    [Fact]
    public Task Only_a_few_new_connections_wait_in_the_thread_pool()
    {
        var limits = new GatewayLimits(
            Admission,
            Capacity.Of(1 << 30, null),
            new(Admission, 1),
            _time,
            NullLogger<GatewayLimits>.Instance
        );
        return AssertTakeTurnsAsync(limits.BeginInTurn(static _ => Task.CompletedTask));
    }

    [Fact]
    public Task Only_a_few_connections_with_much_input_wait_in_the_thread_pool()
    {
        var turns = Admission.Scheduler(WorkClass.ConnectionInput);
        return AssertTakeTurnsAsync(async connection =>
        {
            using var copy = new MemoryStream();
            await new InputInTurns(connection.Transport, turns, "").CopyToAsync(copy);
            Assert.Equal(20_000, copy.Length);
        });
    }

    [Fact]
    public Task Only_a_few_connections_with_many_TLS_records_wait_in_the_thread_pool()
    {
        // Five zeros are an empty record.
        var limits = new GatewayLimits(
            Admission,
            Capacity.Of(1 << 30, null),
            new(Admission, 1),
            _time,
            NullLogger<GatewayLimits>.Instance
        );
        return AssertTakeTurnsAsync(
            limits.BeforeTls(static connection => connection.Transport.Input.CopyToAsync(Stream.Null), takesTurns: true)
        );
    }

    private async Task AssertTakeTurnsAsync(ConnectionDelegate serve)
    {
        var permits = WorkClass.ConnectionInput.Concurrency;
        var all = Task.WhenAll(Enumerable.Range(0, 3 * permits).Select(_ => ServeAsync()));

        Assert.Equal(permits, _workers.Backlog);
        await Task.Run(() =>
            SpinWait.SpinUntil(
                () =>
                {
                    _workers.RunAll();
                    return all.IsCompleted;
                },
                Wait.Bound
            )
        );
        await all;

        async Task ServeAsync()
        {
            // Nine zeros are an empty frame.
            var frames = PipeReader.Create(new ReadOnlySequence<byte>(new byte[20_000]));
            await using var connection = new DefaultConnectionContext
            {
                Transport = new Transport(frames, PipeWriter.Create(Stream.Null)),
            };
            await serve(connection);
        }
    }

    private sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
