using System.Text;
using Concord.Admission;
using Concord.Http.Http2;
using Concord.Protocol.V1;
using Concord.Tests.Auth;
using Concord.Tests.Client;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using static Concord.Tests.Hosting.StrictHttp2Client;
using ConfigsClient = Concord.Protocol.V1.Configs.ConfigsClient;

namespace Concord.Tests.Configs;

/// <summary>A short request can get a large answer, such as a conflict with three whole documents in it.</summary>
public sealed class LargeConfigAnswerTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private static PublishRequest Publish =>
        new()
        {
            Targets =
            {
                new Target { Application = "shop", Environment = "prod" },
            },
        };

    [Theory]
    [InlineData(1, 10_000, false)]
    [InlineData(1, 500_000, true)]
    [InlineData(100, 1_000, true)]
    public async Task A_client_of_gRPC_can_read_the_conflict(int keys, int characters, bool isCut)
    {
        await using var server = await CollidingAsync(keys, characters);

        var error = await Assert.ThrowsAsync<RpcException>(async () =>
            await new ConfigsClient(server.Anonymous).PublishAsync(Publish, cancellationToken: Cancellation)
        );

        Assert.Equal(StatusCode.Aborted, error.StatusCode);
        var collisions = ErrorDetail.Parser.ParseFrom(error.Trailers.GetValueBytes(ConcordHeaders.Error)).Collisions;
        Assert.Equal(keys, collisions.Count);
        Assert.Equal(isCut, collisions[0].Theirs.Length < characters);
        Assert.Distinct([collisions[0].Before, collisions[0].Theirs, collisions[0].Yours]);
    }

    [Fact]
    public async Task An_error_of_gRPC_quotes_only_the_beginning_of_a_long_name()
    {
        await using var server = await AuthServer.StartAsync();
        var request = new PutDraftRequest
        {
            Id = new()
            {
                Application = "shop",
                Environment = "prod",
                Name = "application",
            },
            Document = new() { Format = Format.Yaml, Content = "a: *" + new string('x', 400_000) },
        };

        var error = await Assert.ThrowsAsync<RpcException>(async () =>
            await new ConfigsClient(server.Anonymous).PutDraftAsync(request, cancellationToken: Cancellation)
        );

        Assert.StartsWith("There is no anchor 'xxx", error.Status.Detail, StringComparison.Ordinal);
        Assert.InRange(error.Status.Detail.Length, 1, 10_000);
    }

    [Fact]
    public async Task Errors_of_gRPC_count_while_their_client_does_not_read()
    {
        const int Calls = 500;
        await using var server = await CollidingAsync(1, 10_000);
        var memory = server.Server.Services.GetRequiredService<AdmissionControl>().Budget(MemoryPool.Streams);
        using var client = await ConnectAsync(new(server.Url));

        // The answers have 20 MB together, which is far more than the buffers of the socket take.
        for (var i = 0; i < Calls; i++)
        {
            client.Write(Block([0x04, .. Text("/concord.v1.Configs/Publish")]), Publish);
        }

        await client.SendAsync();
        await Wait.UntilAsync(() => memory.Used > 2 * Calls * HeldStreams.StreamBytes, "the errors are counted");
    }

    [Fact]
    public async Task A_conflict_of_REST_counts_with_all_its_values()
    {
        await using var server = await CollidingAsync(1, 500_000);
        var memory = server.Server.Services.GetRequiredService<MemoryBudget>();
        using var client = await ConnectAsync(new(server.Url), streamWindow: 0);

        var call = client.Begin([
            0x83,
            0x86,
            0x04,
            .. Text("/v1/releases"),
            0x01,
            .. Text("localhost"),
            0x00,
            .. Text("content-type"),
            .. Text("application/json"),
        ]);
        var body = Encoding.UTF8.GetBytes("""{"targets": [{"application": "shop", "environment": "prod"}]}""");
        client.Write(FrameType.Data, FrameOptions.EndStream, call.Stream, body);
        await client.ReadUntilAsync(() => call.Headers.Count > 0);

        Assert.InRange(memory.Used, 3 * 500_000 * sizeof(char), long.MaxValue);
    }

    [Fact]
    public async Task An_explanation_counts_the_labels_that_each_value_repeats()
    {
        await using var server = await AuthServer.StartAsync();
        var configs = new ConfigsClient(server.Anonymous);
        var labels = Enumerable.Range(0, 16).ToDictionary(static i => $"l{i}", static _ => "1");
        var content = string.Concat(Enumerable.Range(0, 2_000).Select(static key => $"k{key}=v\n"));
        var draft = new PutDraftRequest
        {
            Id = new()
            {
                Application = "shop",
                Environment = "prod",
                Selector = { labels },
            },
            Document = new() { Format = Format.Properties, Content = content },
        };
        await configs.PutDraftAsync(draft, cancellationToken: Cancellation);
        await configs.PublishAsync(Publish, cancellationToken: Cancellation);
        var request = new ExplainRequest
        {
            View = new()
            {
                Application = "shop",
                Environment = "prod",
                Labels = { labels },
            },
        };
        Assert.Equal(2_000, (await configs.ExplainAsync(request, cancellationToken: Cancellation)).Entries.Count);

        // The answer has less than 1 MB, but its objects have 8 MB.
        var memory = server.Server.Services.GetRequiredService<MemoryBudget>();
        memory.Give("others", (4 << 20) - memory.Limit);

        var error = await Assert.ThrowsAsync<RpcException>(async () =>
            await configs.ExplainAsync(request, cancellationToken: Cancellation)
        );
        Assert.Equal(StatusCode.ResourceExhausted, error.StatusCode);
    }

    /// <summary>A rollback collides with the draft. The values differ only in their last character.</summary>
    private static async Task<AuthServer> CollidingAsync(int keys, int characters)
    {
        var server = await AuthServer.StartAsync();
        var configs = new ConfigsClient(server.Anonymous);
        for (var version = 1; version <= 3; version++)
        {
            var lines = Enumerable.Range(0, keys).Select(key => $"k{key}={new string('v', characters)}{version}\n");
            var draft = new PutDraftRequest
            {
                Id = new() { Application = "shop", Environment = "prod" },
                Document = new() { Format = Format.Properties, Content = string.Concat(lines) },
            };
            await configs.PutDraftAsync(draft, cancellationToken: Cancellation);
            await (
                version < 3
                    ? configs.PublishAsync(Publish, cancellationToken: Cancellation)
                    : configs.RollbackAsync(new() { ToRelease = 1 }, cancellationToken: Cancellation)
            );
        }

        return server;
    }
}
