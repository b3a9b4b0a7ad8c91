using System.Diagnostics.Metrics;
using Concord.Api.Etcd;
using Concord.Protocol.Etcd;
using Concord.Replica;
using Concord.Server.Hosting;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Etcd;

/// <summary>
/// Answers that are longer than a buffer are written in parts. They must have the same bytes as in one part.
/// </summary>
public sealed class LongAnswerTests(LongAnswerTests.FilledServer server) : IClassFixture<LongAnswerTests.FilledServer>
{
    private static readonly JsonFormatter Json = new(JsonFormatter.Settings.Default.WithPreserveProtoFieldNames(true));

    public static TheoryData<string, string> Requests =>
        new()
        {
            { "everything", "{}" },
            { "a page", """{"limit":"3"}""" },
            { "the newest first", """{"sort_target":"MOD","sort_order":"DESCEND"}""" },
            { "names", """{"keys_only":true}""" },
            { "a number", """{"count_only":true}""" },
            { "nothing", """{"min_mod_revision":"1000000"}""" },
        };

    [Theory]
    [MemberData(nameof(Requests))]
    public async Task Json_that_is_written_as_it_is_read_is_that_of_the_whole_answer(string what, string request)
    {
        Assert.NotEmpty(what);
        var range = JsonParser.Default.Parse<RangeRequest>(request);
        (range.Key, range.RangeEnd) = (EtcdServer.Bytes("long/"), EtcdServer.Bytes("long0"));
        var whole = await server.Kv.RangeAsync(range, cancellationToken: TestContext.Current.CancellationToken);

        using var http = new HttpClient();
        using var answer = await http.PostAsync(
            server.Url + "v3/kv/range",
            new StringContent(Json.Format(range)),
            TestContext.Current.CancellationToken
        );

        Assert.Equal(Json.Format(whole), await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
    }

    /// <summary>For example dotnet-counters. JSON calls use a connection without an address.</summary>
    [Fact]
    public async Task A_listener_for_connection_metrics_does_not_break_connections()
    {
        using var listener = new MeterListener();
        listener.InstrumentPublished = static (instrument, self) =>
        {
            if (instrument.Name == "kestrel.active_connections")
            {
                self.EnableMeasurementEvents(instrument);
            }
        };
        listener.Start();
        await using var measured = await ConcordServer.StartAsync(
            new()
            {
                ListenClientUrls = [new("http://127.0.0.1:0")],
                LogLevel = Microsoft.Extensions.Logging.LogLevel.Error,
            }
        );

        using var http = new HttpClient { Timeout = EtcdServer.Patience };
        using var answer = await http.PostAsync(
            new Uri(measured.ClientUrls[0], "v3/maintenance/status"),
            new StringContent("{}"),
            TestContext.Current.CancellationToken
        );
        Assert.True(answer.IsSuccessStatusCode);
    }

    [Fact]
    public async Task A_range_with_a_deadline_is_written_part_by_part_too()
    {
        var request = new RangeRequest { Key = EtcdServer.Bytes("long/"), RangeEnd = EtcdServer.Bytes("long0") };
        var without = await server.Kv.RangeAsync(request);
        var with = await server.Kv.RangeAsync(request, deadline: DateTime.UtcNow + EtcdServer.Patience);

        Assert.Equal(FilledServer.Keys, with.Kvs.Count);
        Assert.Equal(without, with);
        var plain = new DefaultHttpContext().Request;
        (plain.Protocol, plain.ContentType, plain.Headers.GrpcTimeout) = ("HTTP/2", "application/grpc", "5S");
        var methods = server.Services.GetRequiredService<KvFastPath>().Methods;
        Assert.Equal((true, false), (methods["Range"].Takes(plain), methods["Put"].Takes(plain)));
    }

    [Fact]
    public async Task A_transaction_that_reads_too_much_is_refused_with_the_way_out()
    {
        var store = new EtcdStore(
            TestAdmission.Create(),
            server.Services.GetRequiredService<LocalReplica>(),
            new(new()) { AnswerBytesMax = 100_000 }
        );
        var range = new RangeRequest { Key = EtcdServer.Bytes("long/"), RangeEnd = EtcdServer.Bytes("long0") };
        var request = new TxnRequest { Success = { new RequestOp { RequestRange = range } } };

        var error = await Assert.ThrowsAsync<RpcException>(() =>
            new KvService(store)
                .TxnAsync(request, new DefaultHttpContext(), TestContext.Current.CancellationToken)
                .AsTask()
        );
        Assert.Equal(StatusCode.ResourceExhausted, error.StatusCode);
        Assert.Contains("more than 100000 bytes", error.Status.Detail, StringComparison.Ordinal);

        range.KeysOnly = true;
        var answer = await new KvService(store).TxnAsync(
            request,
            new DefaultHttpContext(),
            TestContext.Current.CancellationToken
        );
        Assert.Equal(FilledServer.Keys, answer.Responses[0].ResponseRange.Kvs.Count);
    }

    [Fact]
    public async Task All_ranges_of_a_write_without_nesting_may_overlap()
    {
        var answer = await server.Kv.TxnAsync(PutAndRead("flat/", 1, Enumerable.Repeat(("flat/", "flat0"), 127)));

        Assert.Equal(127, answer.Responses.Count(static one => one.ResponseRange?.Kvs.Count == 1));
    }

    [Fact]
    public async Task Thousands_of_nested_ranges_may_not_list_the_same_new_keys()
    {
        var error = await Assert.ThrowsAsync<RpcException>(() =>
            server.Kv.TxnAsync(Nested(static _ => ("overlap/", "overlap0"))).ResponseAsync
        );
        Assert.Contains("overlap", error.Status.Detail, StringComparison.Ordinal);
        Assert.Empty((await server.Kv.RangeAsync(new() { Key = EtcdServer.Bytes("overlap/0/0") })).Kvs);

        Assert.True(
            (await server.Kv.TxnAsync(Nested(static i => ($"overlap/{i:0000}", $"overlap/{i + 1:0000}")))).Succeeded
        );

        static TxnRequest Nested(Func<int, (string, string)> range) =>
            new()
            {
                Success =
                {
                    Enumerable
                        .Range(0, 50)
                        .Select(i => new RequestOp
                        {
                            RequestTxn = PutAndRead($"overlap/{i}/", 1, Enumerable.Range(50 * i, 50).Select(range)),
                        }),
                },
            };
    }

    [Theory]
    [InlineData(UnseenWrites.FewOverlaps, 100_000, 8 << 20, null)]
    [InlineData(100, 1, 10_000, null)]
    [InlineData(100, 1, 8 << 20, "too many requests")]
    [InlineData(100, 100_000, 0, "overlap")]
    public void Many_ranges_may_overlap_only_while_few_keys_are_being_written(
        int ranges,
        int puts,
        long pendingBytes,
        string? refusal
    )
    {
        var range = new Concord.Mvcc.RangeOperation(Concord.Mvcc.KeyRange.All);
        var put = new Concord.Mvcc.PutOperation("k"u8.ToArray(), default);
        var transaction = new Concord.Mvcc.TransactionOperation(
            [],
            [.. Enumerable.Repeat(put, puts), .. Enumerable.Repeat(range, ranges)],
            []
        );

        var error = Record.Exception(() =>
            UnseenWrites.RequireFewOverlaps(transaction, 1, pendingBytes, new(new()) { AnswerBytesMax = 16 << 20 })
        );

        Assert.Equal(refusal is null, error is null);
        Assert.Contains(refusal ?? "", error?.Message ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Thousands_of_comparisons_may_not_examine_the_same_keys()
    {
        var compare = new Compare { Key = EtcdServer.Bytes("compared/"), RangeEnd = EtcdServer.Bytes("compared0") };
        var nested = new RequestOp { RequestTxn = new() { Compare = { Enumerable.Repeat(compare, 50) } } };

        var error = await Assert.ThrowsAsync<RpcException>(() =>
            server.Kv.TxnAsync(new() { Success = { Enumerable.Repeat(nested, 50) } }).ResponseAsync
        );
        Assert.Contains("overlap", error.Status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_answer_that_new_keys_make_far_too_large_is_not_made()
    {
        var store = new EtcdStore(
            TestAdmission.Create(),
            server.Services.GetRequiredService<LocalReplica>(),
            new(new()) { AnswerBytesMax = 10_000 }
        );
        var request = PutAndRead("grown/", 100, Enumerable.Repeat(("grown/", "grown0"), UnseenWrites.FewOverlaps));

        var error = await Assert.ThrowsAsync<RpcException>(() =>
            new KvService(store)
                .TxnAsync(request, new DefaultHttpContext(), TestContext.Current.CancellationToken)
                .AsTask()
        );
        Assert.Contains("was applied", error.Status.Detail, StringComparison.Ordinal);
    }

    private static TxnRequest PutAndRead(string prefix, int puts, IEnumerable<(string Start, string End)> ranges) =>
        new()
        {
            Success =
            {
                Enumerable
                    .Range(0, puts)
                    .Select(i => new RequestOp { RequestPut = new() { Key = EtcdServer.Bytes(prefix + i) } }),
                ranges.Select(static range => new RequestOp
                {
                    RequestRange = new()
                    {
                        Key = EtcdServer.Bytes(range.Start),
                        RangeEnd = EtcdServer.Bytes(range.End),
                    },
                }),
            },
        };

    [Fact]
    public async Task A_delete_that_returns_too_much_is_refused_and_deletes_nothing()
    {
        var store = new EtcdStore(
            TestAdmission.Create(),
            server.Services.GetRequiredService<LocalReplica>(),
            new(new()) { AnswerBytesMax = 100_000 }
        );
        var request = new DeleteRangeRequest
        {
            Key = EtcdServer.Bytes("long/"),
            RangeEnd = EtcdServer.Bytes("long0"),
            PrevKv = true,
        };

        var error = await Assert.ThrowsAsync<RpcException>(() =>
            new KvService(store)
                .DeleteRangeAsync(request, new DefaultHttpContext(), TestContext.Current.CancellationToken)
                .AsTask()
        );

        Assert.Contains("leave the previous pairs out", error.Status.Detail, StringComparison.Ordinal);
        Assert.Equal(FilledServer.Keys, (await server.ListAsync("long/")).Kvs.Count);
    }

    /// <summary>
    /// Every member applies a transaction, and applies it again after each restart. So one that reads too much must not
    /// get into the log.
    /// </summary>
    [Theory]
    [InlineData("a put and many reads of everything", "more than 2000000 bytes")]
    [InlineData("nested reads of everything", "more than 2000000 bytes")]
    [InlineData("many reads of what it has put", "more than 2000000 bytes")]
    [InlineData("deletes that return everything", "more than 2000000 bytes")]
    [InlineData("many reads that return little", "more than 1000 keys")]
    [InlineData("many comparisons", "more than 1000 keys")]
    [InlineData("many reads of an earlier revision", "more than 1000 keys")]
    public async Task A_transaction_that_would_hold_up_all_members_is_refused_before_they_have_it(
        string what,
        string reason
    )
    {
        var replica = server.Services.GetRequiredService<LocalReplica>();
        var store = new EtcdStore(
            TestAdmission.Create(),
            replica,
            new(new()) { AnswerBytesMax = 2_000_000, KeysReadMax = 1000 }
        );
        var (from, to) = (EtcdServer.Bytes("long/"), EtcdServer.Bytes("long0"));
        var put = new RequestOp
        {
            RequestPut = new() { Key = EtcdServer.Bytes("new"), Value = ByteString.CopyFrom(new byte[100_000]) },
        };
        static RequestOp Reads(RangeRequest range) => new() { RequestRange = range };
        static RequestOp Nested(RequestOp one) =>
            new() { RequestTxn = new() { Success = { Enumerable.Repeat(one, 10) } } };
        var request = new TxnRequest();
        switch (what)
        {
            case "a put and many reads of everything":
                request.Success.Add([put, .. Enumerable.Repeat(Reads(new() { Key = from, RangeEnd = to }), 3)]);
                break;
            case "nested reads of everything":
                request.Failure.Add(Nested(Reads(new() { Key = from, RangeEnd = to })));
                break;
            case "many reads of what it has put":
                request.Success.Add([put, Nested(Nested(Reads(new() { Key = EtcdServer.Bytes("new") })))]);
                break;
            case "deletes that return everything":
                var delete = new DeleteRangeRequest
                {
                    Key = from,
                    RangeEnd = to,
                    PrevKv = true,
                };
                request.Success.Add(Enumerable.Repeat(new RequestOp { RequestDeleteRange = delete }, 3));
                break;
            case "many reads that return little":
                request.Success.Add([
                    put,
                    .. Enumerable.Repeat(
                        Reads(
                            new()
                            {
                                Key = from,
                                RangeEnd = to,
                                Limit = 1,
                                MinModRevision = 1_000_000,
                            }
                        ),
                        30
                    ),
                ]);
                break;
            case "many comparisons":
                request.Success.Add(put);
                request.Compare.Add(
                    Enumerable.Repeat(
                        new Compare
                        {
                            Key = from,
                            RangeEnd = to,
                            Target = Compare.Types.CompareTarget.Create,
                            Result = Compare.Types.CompareResult.Greater,
                        },
                        30
                    )
                );
                break;
            default:
                request.Success.Add([
                    put,
                    Nested(
                        Nested(
                            Nested(
                                Reads(
                                    new()
                                    {
                                        Key = to,
                                        RangeEnd = EtcdServer.Bytes("m"),
                                        Revision = 2,
                                    }
                                )
                            )
                        )
                    ),
                ]);
                break;
        }

        var applied = replica.Status.AppliedIndex;
        var error = await Assert.ThrowsAsync<RpcException>(() =>
            new KvService(store)
                .TxnAsync(request, new DefaultHttpContext(), TestContext.Current.CancellationToken)
                .AsTask()
        );

        Assert.Equal(StatusCode.ResourceExhausted, error.StatusCode);
        Assert.Contains(reason, error.Status.Detail, StringComparison.Ordinal);
        Assert.Equal(applied, replica.Status.AppliedIndex);
    }

    [Fact]
    public async Task A_transaction_that_reads_all_keys_and_writes_is_made()
    {
        var request = new TxnRequest
        {
            Success =
            {
                new RequestOp { RequestPut = new() { Key = EtcdServer.Bytes("seen") } },
                new RequestOp
                {
                    RequestRange = new() { Key = EtcdServer.Bytes("long/"), RangeEnd = EtcdServer.Bytes("long0") },
                },
            },
        };

        var answer = await server.Kv.TxnAsync(request, cancellationToken: TestContext.Current.CancellationToken);

        Assert.Equal(FilledServer.Keys, answer.Responses[1].ResponseRange.Kvs.Count);
    }

    public sealed class FilledServer : EtcdServer, IAsyncLifetime
    {
        public const int Keys = 40;

        async ValueTask IAsyncLifetime.InitializeAsync()
        {
            await InitializeAsync();
            for (var i = 0; i < Keys; i++)
            {
                await PutAsync($"long/{i:00}", new string((char)('a' + (i % 26)), 20_000));
            }
        }
    }
}
