using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using Concord.Admission;
using Concord.Api.Etcd;
using Concord.Api.Etcd.Json;
using Concord.Http.Grpc;
using Concord.Protocol.Etcd;
using Concord.Settings;
using Concord.Tests.Auth;
using Concord.Tests.Client;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Concord.Tests.Hosting;

/// <summary>
/// All memory that a client makes the server hold is counted: incomplete messages, headers and unread answers. The
/// client alone decides how long it is held, and may have thousands of calls.
/// </summary>
public sealed class CountedCallTests
{
    private const int ValueBytes = 1_000_000;

    private static readonly ByteString Key = ByteString.CopyFromUtf8("large");

    private readonly CancellationToken _cancellation = TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false, "Range")]
    [InlineData(false, "Txn")]
    [InlineData(true, "Range")]
    [InlineData(true, "Txn")]
    public async Task An_answer_that_the_client_does_not_take_counts(bool isAccessChecked, string method)
    {
        await using var server = await StartAsync(isAccessChecked);
        var memory = server.Server.Services.GetRequiredService<MemoryBudget>();
        (string, string)[] headers = isAccessChecked ? [("token", await server.TokenAsync("root", "root"))] : [];
        var range = new RangeRequest { Key = Key };
        var request =
            method == "Range"
                ? range.ToByteArray()
                : new TxnRequest { Success = { new RequestOp { RequestRange = range } } }.ToByteArray();
        using (var client = await RawHttp2Client.ConnectAsync(server.Server.ClientUrls[0], window: 0))
        {
            await client.CallAsync($"/etcdserverpb.KV/{method}", request, request.Length, headers);
            await Wait.UntilAsync(() => memory.Used >= LeanCall.PartBytes, "what waits of the answer is counted");
        }

        await Wait.UntilAsync(() => memory.Used == 0, "the client has gone, and nothing is counted");

        Fill(memory, ValueBytes / 2);
        using var late = await RawHttp2Client.ConnectAsync(server.Server.ClientUrls[0], window: 0);
        await late.WaitForResetAsync(
            await late.CallAsync($"/etcdserverpb.KV/{method}", request, request.Length, headers)
        );
    }

    [Theory]
    [InlineData("/v3lockpb.Lock/Lock")]
    [InlineData("/v3electionpb.Election/Campaign")]
    [InlineData("/v3electionpb.Election/Observe")]
    public async Task A_call_that_waits_counts_with_the_copies_of_its_name(string path)
    {
        await using var server = await StartAsync(isAccessChecked: false);
        var memory = server.Server.Services.GetRequiredService<MemoryBudget>();
        var name = ByteString.CopyFrom(new byte[10_000]);
        await server
            .Kv(server.Anonymous)
            .PutAsync(new() { Key = ByteString.CopyFrom([.. name.Span, .. "/1"u8]) }, cancellationToken: _cancellation);
        using var client = await RawHttp2Client.ConnectAsync(server.Server.ClientUrls[0], window: 0);

        // The name is the first field of all three requests.
        var request = new LeaderRequest { Name = name }.ToByteArray();
        await client.CallAsync(path, request, request.Length);

        await Wait.UntilAsync(() => memory.Used >= 8 * name.Length, "the copies are counted");
    }

    [Fact]
    public async Task An_unread_stream_has_no_time_limit_that_would_close_its_connection()
    {
        await using var server = await AuthServer.StartAsync();

        var kestrel = server.Server.Services.GetRequiredService<IOptions<KestrelServerOptions>>().Value;

        Assert.Null(kestrel.Limits.MinResponseDataRate);
    }

    [Fact]
    public async Task Lists_of_leases_and_of_their_keys_count_with_their_objects()
    {
        const int Count = 1_000;
        await using var server = await StartAsync(isAccessChecked: false);
        var (leases, kv) = (new Lease.LeaseClient(server.Anonymous), server.Kv(server.Anonymous));
        await leases.LeaseGrantAsync(new() { ID = -1, TTL = 6000 }, cancellationToken: _cancellation);
        await Task.WhenAll(
            Enumerable
                .Range(1, Count)
                .Select(async i =>
                {
                    await leases.LeaseGrantAsync(new() { ID = i, TTL = 6000 }, cancellationToken: _cancellation);
                    var put = new PutRequest { Key = ByteString.CopyFromUtf8($"{i}"), Lease = -1 };
                    await kv.PutAsync(put, cancellationToken: _cancellation);
                })
        );

        // There is room for a call and its message.
        await FillAsync(server, left: 50_000);

        await leases.LeaseTimeToLiveAsync(new() { ID = -1 }, cancellationToken: _cancellation);
        await RefusedAsync(() => leases.LeaseLeasesAsync(new(), cancellationToken: _cancellation).ResponseAsync);
        await RefusedAsync(() =>
            leases.LeaseTimeToLiveAsync(new() { ID = -1, Keys = true }, cancellationToken: _cancellation).ResponseAsync
        );

        async Task RefusedAsync(Func<Task> call)
        {
            var memory = server.Server.Services.GetRequiredService<MemoryBudget>();
            await Wait.UntilAsync(() => memory.Limit - memory.Used > 25_000, "the call before has ended");
            Assert.Equal(StatusCode.ResourceExhausted, (await Assert.ThrowsAsync<RpcException>(call)).StatusCode);
        }
    }

    /// <summary>Its client may send further requests and read no answers, also on routes that do no work.</summary>
    [Theory]
    [InlineData("/version", HttpStatusCode.TooManyRequests)]
    [InlineData("/", HttpStatusCode.TooManyRequests)]
    [InlineData("/livez", HttpStatusCode.OK)]
    public async Task A_call_over_http_1_counts_with_the_buffers_of_its_connection(string path, HttpStatusCode status)
    {
        await using var server = await StartAsync(isAccessChecked: false);
        using var http = new HttpClient { BaseAddress = new(server.Url) };

        // There is room for a call without them.
        await FillAsync(server, left: 60_000);
        using var answer = await http.GetAsync(path, _cancellation);

        Assert.Equal(status, answer.StatusCode);
    }

    [Fact]
    public async Task A_part_of_a_message_counts_also_where_nobody_is_asked()
    {
        await using var server = await StartAsync(isAccessChecked: false);
        var memory = server.Server.Services.GetRequiredService<MemoryBudget>();
        using var client = await RawHttp2Client.ConnectAsync(server.Server.ClientUrls[0], window: 0);
        for (var i = 0; i < KvFastPath.AtOnceMax + 76; i++)
        {
            await client.CallAsync("/etcdserverpb.KV/Put", new byte[10], ValueBytes);
        }

        await Wait.UntilAsync(() => memory.Used >= 50 * MemoryBudget.BytesPerCall, "many that wait are counted");
    }

    /// <summary>
    /// A refused form comes back in a page, which may be several times as long. Anybody may send a form.
    /// </summary>
    [Fact]
    public async Task A_form_counts_for_the_page_that_it_comes_back_in()
    {
        await using var server = await StartAsync(isAccessChecked: true);
        await FillAsync(server, left: 8 * ValueBytes);
        using var http = new HttpClient { BaseAddress = server.Server.ClientUrls[0] };

        Assert.Equal(HttpStatusCode.Unauthorized, await SendAsync(ValueBytes / 10));
        Assert.Equal(HttpStatusCode.UnprocessableEntity, await SendAsync(ValueBytes));

        async Task<HttpStatusCode> SendAsync(int bytes)
        {
            using var form = new FormUrlEncodedContent([new("text", new('x', bytes))]);
            using var answer = await http.PostAsync("console/apps/orders/prod/key", form, _cancellation);
            return answer.StatusCode;
        }
    }

    /// <summary>The answer of a transaction is made in one piece, and is counted before it is made.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_transaction_that_reads_much_is_refused_while_there_is_no_room(bool isAccessChecked)
    {
        await using var server = await StartAsync(isAccessChecked);
        var kv = server.Kv(isAccessChecked ? await server.AsAsync("root") : server.Anonymous);
        var range = new RangeRequest { Key = Key, RangeEnd = ByteString.CopyFromUtf8("larger") };
        var request = new TxnRequest
        {
            Success =
            {
                new RequestOp { RequestPut = new() { Key = ByteString.CopyFromUtf8("other") } },
                new RequestOp { RequestRange = range },
            },
        };
        Assert.True((await kv.TxnAsync(request, cancellationToken: _cancellation)).Succeeded);

        var memory = server.Server.Services.GetRequiredService<MemoryBudget>();
        await Wait.UntilAsync(() => memory.Used == 0, "the answer was taken, and nothing is counted");
        Fill(memory, ValueBytes / 2);

        var error = await Assert.ThrowsAsync<RpcException>(() =>
            kv.TxnAsync(request, cancellationToken: _cancellation).ResponseAsync
        );
        Assert.Equal(StatusCode.ResourceExhausted, error.StatusCode);
    }

    [Fact]
    public async Task A_compressed_request_counts_with_its_real_size_while_its_call_lasts()
    {
        await using var server = await StartAsync(isAccessChecked: true);
        using var call = new Grpc.Health.V1.Health.HealthClient(server.Anonymous).Watch(
            new() { Service = new('x', 3 * ValueBytes / 2) },
            new Metadata { { "grpc-internal-encoding-request", "gzip" } },
            cancellationToken: _cancellation
        );

        Assert.True(await call.ResponseStream.MoveNext(_cancellation));
        Assert.True(server.Server.Services.GetRequiredService<MemoryBudget>().Used > 3 * ValueBytes / 2);
    }

    [Fact]
    public async Task A_range_that_is_answered_in_one_piece_is_refused_while_there_is_no_room()
    {
        await using var server = await StartAsync(isAccessChecked: false);
        await FillAsync(server, ValueBytes / 2);

        var error = await Assert.ThrowsAsync<RpcException>(() =>
            server
                .Kv(server.Anonymous)
                .RangeAsync(
                    new() { Key = Key },
                    new Metadata { { "grpc-internal-encoding-request", "gzip" } },
                    cancellationToken: _cancellation
                )
                .ResponseAsync
        );
        Assert.Equal(StatusCode.ResourceExhausted, error.StatusCode);
    }

    [Fact]
    public async Task A_compressed_request_in_a_stream_is_refused_while_there_is_no_room()
    {
        await using var server = await StartAsync(isAccessChecked: true);
        await FillAsync(server, ValueBytes / 2);
        using var call = new Watch.WatchClient(server.Anonymous).Watch(
            new Metadata { { "grpc-internal-encoding-request", "gzip" } },
            cancellationToken: _cancellation
        );

        var error = await Assert.ThrowsAsync<RpcException>(async () =>
        {
            await call.RequestStream.WriteAsync(
                new() { CreateRequest = new() { Key = ByteString.CopyFrom(new byte[ValueBytes]) } },
                _cancellation
            );
            await call.ResponseStream.MoveNext(_cancellation);
        });
        Assert.Equal(StatusCode.ResourceExhausted, error.StatusCode);
    }

    [Fact]
    public async Task The_lists_from_which_long_answers_are_written_count()
    {
        await using var server = await StartAsync(isAccessChecked: false);
        var kv = server.Kv(server.Anonymous);
        var (start, end) = (ByteString.CopyFromUtf8("m"), ByteString.CopyFromUtf8("n"));
        var puts = Enumerable
            .Range(0, 20_000)
            .Select(static i => new RequestOp { RequestPut = new() { Key = ByteString.CopyFromUtf8($"m{i}") } });
        await Task.WhenAll(
            puts.Chunk(128)
                .Select(some =>
                    kv.TxnAsync(new TxnRequest { Success = { some } }, cancellationToken: _cancellation).ResponseAsync
                )
        );
        await FillAsync(server, 150_000);

        var range = new RangeRequest { Key = start, RangeEnd = end };
        await RefusedAsync(kv.RangeAsync(range, cancellationToken: _cancellation).ResponseAsync);
        using var stream = kv.RangeStream(range, cancellationToken: _cancellation);
        await RefusedAsync(stream.ResponseStream.MoveNext(_cancellation));

        using var watch = new Watch.WatchClient(server.Anonymous).Watch(cancellationToken: _cancellation);
        await watch.RequestStream.WriteAsync(
            new()
            {
                CreateRequest = new()
                {
                    Key = start,
                    RangeEnd = end,
                    PrevKv = true,
                },
            },
            _cancellation
        );
        Assert.True(await watch.ResponseStream.MoveNext(_cancellation));
        await kv.DeleteRangeAsync(new() { Key = start, RangeEnd = end }, cancellationToken: _cancellation);

        // Clients resume a watch after this status.
        await RefusedAsync(watch.ResponseStream.MoveNext(_cancellation), StatusCode.Unavailable);

        static async Task RefusedAsync(Task call, StatusCode code = StatusCode.ResourceExhausted) =>
            Assert.Equal(code, (await Assert.ThrowsAsync<RpcException>(() => call)).StatusCode);
    }

    [Theory]
    [InlineData(2000, true)]
    [InlineData(8000, false)]
    public async Task Only_a_long_list_from_the_history_needs_room(int keys, bool arrives)
    {
        await using var server = await StartAsync(isAccessChecked: false);
        var kv = server.Kv(server.Anonymous);
        var (start, end) = (ByteString.CopyFromUtf8("m"), ByteString.CopyFromUtf8("n"));
        var puts = Enumerable
            .Range(0, keys)
            .Select(static i => new RequestOp { RequestPut = new() { Key = ByteString.CopyFromUtf8($"m{i}") } });
        await Task.WhenAll(
            puts.Chunk(128)
                .Select(some =>
                    kv.TxnAsync(new TxnRequest { Success = { some } }, cancellationToken: _cancellation).ResponseAsync
                )
        );
        var deleted = await kv.DeleteRangeAsync(
            new() { Key = start, RangeEnd = end },
            cancellationToken: _cancellation
        );
        var request = new WatchCreateRequest
        {
            Key = start,
            RangeEnd = end,
            StartRevision = deleted.Header.Revision,
        };
        await FillAsync(server, 100_000);

        // A watch that begins before the deletion is handed out would get it as a new event.
        var watches = server.Server.Replica.Watches;
        await Wait.UntilAsync(() => watches.Position >= request.StartRevision, "the deletion is history");

        using var watch = new Watch.WatchClient(server.Anonymous).Watch(cancellationToken: _cancellation);
        await watch.RequestStream.WriteAsync(new() { CreateRequest = request }, _cancellation);
        var error = await Record.ExceptionAsync(async () =>
        {
            while (await watch.ResponseStream.MoveNext(_cancellation) && watch.ResponseStream.Current.Created) { }

            Assert.Equal(keys, watch.ResponseStream.Current.Events.Count);
        });

        Assert.Equal(arrives, error is null);
        Assert.True(error is null or RpcException { StatusCode: StatusCode.Unavailable });
    }

    [Fact]
    public async Task The_keys_of_a_watch_count()
    {
        await using var server = await StartAsync(isAccessChecked: false);
        await FillAsync(server, ValueBytes);
        using var call = new Watch.WatchClient(server.Anonymous).Watch(cancellationToken: _cancellation);
        for (var i = 0; i < 100; i++)
        {
            await call.RequestStream.WriteAsync(
                new() { CreateRequest = new() { Key = ByteString.CopyFrom(new byte[ValueBytes / 100]) } },
                _cancellation
            );
            Assert.True(await call.ResponseStream.MoveNext(_cancellation));
        }

        Assert.Contains("too many requests", call.ResponseStream.Current.CancelReason, StringComparison.Ordinal);
    }

    /// <summary>
    /// Anybody may send JSON, because the server checks the user only after it has parsed the request.
    /// </summary>
    [Fact]
    public async Task Json_counts_for_the_objects_that_are_made_of_it()
    {
        await using var server = await StartAsync(isAccessChecked: true);
        await FillAsync(server, ValueBytes);
        using var http = new HttpClient { BaseAddress = server.Server.ClientUrls[0] };
        using var body = new StringContent($$"""{"compare":[{{string.Join(',', Enumerable.Repeat("{}", 10_000))}}]}""");

        using var answer = await http.PostAsync("v3/kv/txn", body, _cancellation);

        Assert.Equal(HttpStatusCode.TooManyRequests, answer.StatusCode);
    }

    [Theory]
    [InlineData("v3/watch", """{"create_request":{"key":"bGFyZ2U=","start_revision":1}}""")]
    [InlineData("v3/kv/txn", """{"success":[{"request_range":{"key":"bA==","range_end":"bQ=="}}]}""")]
    public async Task An_answer_counts_for_the_json_that_is_made_of_it(string path, string request)
    {
        await using var server = await StartAsync(isAccessChecked: false);
        await FillAsync(server, 3 * ValueBytes);
        using var http = new HttpClient { BaseAddress = server.Server.ClientUrls[0] };
        using var body = new StringContent(request);

        using var answer = await http.PostAsync(path, body, _cancellation);

        Assert.Contains(
            "too many requests",
            await answer.Content.ReadAsStringAsync(_cancellation),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_put_that_does_not_fit_is_refused()
    {
        await using var server = await StartAsync(isAccessChecked: false);
        await FillAsync(server, ValueBytes / 2);

        var error = await Assert.ThrowsAsync<RpcException>(() =>
            server
                .Kv(server.Anonymous)
                .PutAsync(
                    new() { Key = Key, Value = ByteString.CopyFrom(new byte[ValueBytes]) },
                    cancellationToken: _cancellation
                )
                .ResponseAsync
        );
        Assert.Equal(StatusCode.ResourceExhausted, error.StatusCode);
    }

    [Fact]
    public void The_fields_of_nested_messages_count_and_the_content_of_values_does_not()
    {
        var many = new TxnRequest { Compare = { Enumerable.Repeat(new Compare { Version = -1 }, 500) } };
        var nested = new TxnRequest { Success = { new RequestOp { RequestTxn = many } } };
        var put = new PutRequest { Value = many.ToByteString() };

        Assert.True(MessageFields.Exceed(new(nested.ToByteArray()), nested, 1001));
        Assert.False(MessageFields.Exceed(new(nested.ToByteArray()), nested, 1002));
        Assert.False(MessageFields.Exceed(new(put.ToByteArray()), put, 1));
    }

    [Fact]
    public void Unknown_fields_are_not_kept()
    {
        var known = new CampaignRequest { Name = Key };
        byte[] unknown = [15 << 3, 1];

        var parsed = MessageFields.ParserOfKnown(known).ParseFrom([.. known.ToByteArray(), .. unknown]);

        Assert.Equal(known, parsed);
    }

    [Fact]
    public void A_request_counts_with_its_fields()
    {
        var many = new Concord.Protocol.V1.WatchEventsRequest { Names = { Enumerable.Repeat("a", 1000) } };

        var parsed = MessageFields.Parse(MessageFields.ParserOfKnown(many), new(many.ToByteArray()));

        Assert.True(MessageFields.BytesOf(parsed) > 32 * many.Names.Count);
    }

    [Fact]
    public async Task Json_values_that_are_not_objects_are_refused_before_they_are_made()
    {
        var http = new Microsoft.AspNetCore.Http.DefaultHttpContext();
        http.Request.Body = new MemoryStream("0 0 0 "u8.ToArray());
        var cancellation = TestContext.Current.CancellationToken;
        await using var requests = new HttpExchange(http).RequestsAsync(cancellation).GetAsyncEnumerator(cancellation);

        await Assert.ThrowsAsync<System.Text.Json.JsonException>(async () => await requests.MoveNextAsync());
    }

    [Fact]
    public async Task Long_headers_count()
    {
        await using var server = await StartAsync(isAccessChecked: true);
        var memory = server.Server.Services.GetRequiredService<MemoryBudget>();
        using var client = await RawHttp2Client.ConnectAsync(server.Server.ClientUrls[0], window: 0);
        await client.CallAsync("/etcdserverpb.Watch/Watch", default, 10, ("long", new('x', 14_000)));

        await Wait.UntilAsync(() => memory.Used >= MemoryBudget.BytesPerCall + 28_000, "the headers are counted");
    }

    /// <summary>
    /// Anybody may ask for the metrics, and they are long. Clients at other addresses still get them. The same address
    /// still gets health checks and the port for metrics, because a supervisor may share it.
    /// </summary>
    [ResourceTest]
    [LinuxOnly("a second loopback address")]
    [Fact]
    public async Task Metrics_that_nobody_takes_have_a_limit()
    {
        await using var server = await StartAsync(isAccessChecked: true, new Uri("http://127.0.0.1:0"));
        var url = server.Server.ClientUrls[0];
        using var greedy = await RawHttp2Client.ConnectAsync(url, window: 0);
        for (var i = 0; i < 600; i++)
        {
            await greedy.GetAsync("/metrics");
        }

        using var neighbour = new HttpClient();
        await Wait.UntilAsync(
            async () => !await IsAnsweredAsync(neighbour, new(url, "metrics")),
            "the address has its share"
        );
        Assert.True(await IsAnsweredAsync(neighbour, new(url, "livez")));
        Assert.True(await IsAnsweredAsync(neighbour, new(server.Server.MetricsUrls[0], "metrics")));
        using var other = new HttpClient(new SocketsHttpHandler { ConnectCallback = ConnectFromElsewhereAsync });
        using var last = await other.GetAsync(new Uri(url, "metrics"), _cancellation);
        Assert.Equal(HttpStatusCode.OK, last.StatusCode);

        // In a crowded room, a connection gets no further answers that it could leave unread.
        Assert.True(last.Headers.ConnectionClose);

        async Task<bool> IsAnsweredAsync(HttpClient client, Uri page)
        {
            try
            {
                using var answer = await client.GetAsync(page, _cancellation);
                return answer.IsSuccessStatusCode;
            }
            catch (HttpRequestException)
            {
                // There was room for the call, but not for its answer.
                return false;
            }
        }
    }

    /// <summary>
    /// Anybody may open a web socket, because the server checks the user only when the first message is complete.
    /// </summary>
    [Fact]
    public async Task A_part_of_a_web_sockets_message_counts()
    {
        await using var server = await StartAsync(isAccessChecked: true);
        await FillAsync(server, ValueBytes / 2);
        using var socket = new ClientWebSocket();
        await socket.ConnectAsync(new($"ws://{server.Server.ClientUrls[0].Authority}/v3/watch"), _cancellation);
        await socket.SendAsync(new byte[ValueBytes], WebSocketMessageType.Text, endOfMessage: false, _cancellation);

        var answer = new byte[1000];
        var read = await socket.ReceiveAsync(answer, _cancellation);
        Assert.Contains("too many requests", Encoding.UTF8.GetString(answer, 0, read.Count), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_stream_of_JSON_requests_has_its_limits_for_each_message()
    {
        const int LengthMax = 100_000;
        await using var server = await StartAsync(isAccessChecked: false);
        var kestrel = server.Server.Services.GetRequiredService<IOptions<KestrelServerOptions>>().Value;
        kestrel.Limits.MaxRequestBodySize = LengthMax;
        await FillAsync(server, 2 * ValueBytes);
        var url = server.Server.ClientUrls[0];
        using var client = new TcpClient();
        await client.ConnectAsync(url.Host, url.Port, _cancellation);
        using var answers = new StreamReader(client.GetStream());
        await SendAsync(
            $"POST /v3/lease/keepalive HTTP/1.1\r\nHost: {url.Authority}\r\nTransfer-Encoding: chunked\r\n\r\n"
        );

        for (var i = 0; i < 50; i++)
        {
            Assert.Contains("\"result\"", await AskAsync(LengthMax / 10), StringComparison.Ordinal);
        }

        Assert.Contains($"more than {LengthMax} bytes", await AskAsync(LengthMax), StringComparison.Ordinal);

        async Task<string?> AskAsync(int padding)
        {
            var message = $$"""{"ID":7,"unknown":"{{new string('x', padding)}}"}""";
            await SendAsync($"{message.Length:x}\r\n{message}\r\n");
            string? line;
            do
            {
                line = await answers.ReadLineAsync(_cancellation);
            } while (line?.StartsWith('{') == false);

            return line;
        }

        ValueTask SendAsync(string text) => client.GetStream().WriteAsync(Encoding.UTF8.GetBytes(text), _cancellation);
    }

    /// <summary>One stream may have any number of watches.</summary>
    [Fact]
    public async Task Watches_count_for_the_address_of_their_client()
    {
        await using var server = await StartAsync(isAccessChecked: false);
        await FillAsync(server, 4 * MemoryBudget.BytesPerCall);
        using var call = new Watch.WatchClient(server.Anonymous).Watch(cancellationToken: _cancellation);
        var created = -1L;
        do
        {
            created++;
            await call.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Key } }, _cancellation);
            Assert.True(await call.ResponseStream.MoveNext(_cancellation));
        } while (!call.ResponseStream.Current.Canceled);

        Assert.InRange(created * ResourceLimits.WatchBytes, 1, 2 * MemoryBudget.BytesPerCall);
    }

    private static async Task<AuthServer> StartAsync(bool isAccessChecked, params Uri[] metricsUrls)
    {
        ServerOptions Configure(ServerOptions options) => options with { ListenMetricsUrls = metricsUrls };
        var server = await (isAccessChecked ? AuthServer.EnabledAsync(Configure) : AuthServer.StartAsync(Configure));
        await server
            .Kv(isAccessChecked ? await server.AsAsync("root") : server.Anonymous)
            .PutAsync(new() { Key = Key, Value = ByteString.CopyFrom(new byte[ValueBytes]) });

        // A call counts for a moment after its answer. A test must not take that for the count of its own call.
        var memory = server.Server.Services.GetRequiredService<MemoryBudget>();
        await Wait.UntilAsync(() => memory.Used == 0, "earlier calls have ended");
        return server;
    }

    private static async ValueTask<Stream> ConnectFromElsewhereAsync(
        SocketsHttpConnectionContext context,
        CancellationToken cancellation
    )
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Parse("127.0.0.2"), 0));
        await socket.ConnectAsync(context.DnsEndPoint, cancellation);
        return new NetworkStream(socket, ownsSocket: true);
    }

    private static async Task FillAsync(AuthServer server, long left)
    {
        var memory = server.Server.Services.GetRequiredService<MemoryBudget>();
        await Wait.UntilAsync(() => memory.Used == 0, "earlier calls have ended");
        Fill(memory, left);
    }

    /// <summary>
    /// Uses up all memory except for this amount. No address gets more than half of the remaining memory.
    /// </summary>
    private static void Fill(MemoryBudget memory, long left)
    {
        for (var i = 0; memory.Limit - memory.Used > left; i++)
        {
            Assert.True(memory.TryTake($"{i}", (memory.Limit - memory.Used) / 2));
        }
    }
}
