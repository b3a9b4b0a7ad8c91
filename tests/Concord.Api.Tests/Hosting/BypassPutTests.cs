using System.Buffers;
using System.Text;
using Concord.Api.Errors;
using Concord.Api.Etcd;
using Concord.Http.Grpc;
using Concord.Mvcc;
using Concord.Protocol.Etcd;
using Concord.Store;
using Concord.Tests.Etcd;
using Concord.Tests.Store;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using static Concord.Tests.Etcd.EtcdServer;
using static Concord.Tests.Hosting.StrictHttp2Client;

namespace Concord.Tests.Hosting;

/// <summary>A put that bypasses the web server writes its own answer and converts the errors of the store.</summary>
public sealed class BypassPutTests(EtcdServer server) : IClassFixture<EtcdServer>
{
    private static readonly PutRequest Put = new() { Key = Bytes("a"), Value = Bytes("1") };

    [Fact]
    public async Task The_answer_is_that_of_Kestrel_with_the_revision_of_the_put()
    {
        using var client = await StrictHttp2Client.ConnectAsync(new(server.Url));

        var first = await client.CallAsync(Block("Put"), Put);
        var second = await client.CallAsync(Block("Put"), Put);

        var expected = PutResponse.Parser.ParseFrom(first.Data.Skip(LeanCall.PrefixBytes).ToArray());
        expected.Header.Revision = (await server.Kv.RangeAsync(new() { Key = Put.Key })).Kvs[0].ModRevision;
        Assert.Equal((false, true), (first.HasBypassed, second.HasBypassed));
        Assert.Equal(Framed(expected), second.Data);
    }

    [Theory]
    [InlineData(0, 0, 0, 0)]
    [InlineData(1, 127, 128, 16_384)]
    [InlineData(ulong.MaxValue, ulong.MaxValue, long.MaxValue, ulong.MaxValue)]
    public void A_header_has_the_bytes_of_the_generated_message(ulong cluster, ulong member, long revision, ulong term)
    {
        var message = new ResponseHeader
        {
            ClusterId = cluster,
            MemberId = member,
            Revision = revision,
            RaftTerm = term,
        };
        var (header, output) = (AnswerHeader.Of(message), new ArrayBufferWriter<byte>());

        AnswerHeader.Write(header, (int)AnswerHeader.Size(header), output);

        Assert.Equal(new PutResponse { Header = message }.ToByteArray(), output.WrittenSpan);
        Assert.Equal(output.WrittenCount, AnswerHeader.Size(header));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_failure_of_the_store_is_answered_and_frees_the_place(bool isThrownAtOnce)
    {
        using var store = new FailingStore(isThrownAtOnce);
        var calls = new KvService(new(TestAdmission.Create(), store, new(new())));
        var bypass = new EtcdBypass(calls, null!, store, null!, atOnceMax: 1, int.MaxValue, NullLogger.Instance);
        foreach (var failure in Enum.GetValues<StoreFailure>())
        {
            var (wire, count) = (new BypassTests.Wire(), new GrpcCallCount());
            await wire.LearnAsync();
            store.Failure = new(failure, "refused");
            var status = EtcdErrors.From(store.Failure).Status;

            Assert.True(bypass.For("Put", count)(null).TryBegin(Put.ToByteArray(), wire.Output, 3));
            wire.Output.EndBatch();

            await ExpectAsync(wire, status.Detail);
            Assert.Equal((1, 1), (count.CountStarted(), count.CountHandled(status.StatusCode)));
        }
    }

    [Fact]
    public async Task An_answer_is_sent_while_another_call_stays_open()
    {
        var wire = new BypassTests.Wire();
        await wire.LearnAsync();
        Assert.False(wire.Call(3) || wire.Call(5) || wire.Call(7));

        wire.Output.Refuse(3, new(Grpc.Core.StatusCode.Aborted, "refused"));
        await ExpectAsync(wire, "refused");
        wire.Output.Answer<PutRequest, MessageWriter<PutRequest>>(5, Put, Put.CalculateSize());
        await ExpectAsync(wire, "grpc-status\u00010");
    }

    /// <summary>Fails unless the client receives bytes that end with the text.</summary>
    private static async Task ExpectAsync(BypassTests.Wire wire, string end)
    {
        for (var text = ""; !text.EndsWith(end, StringComparison.Ordinal); )
        {
            var read = await wire.ToClient.Reader.ReadAsync().AsTask().WaitAsync(Patience);
            text += Encoding.ASCII.GetString(read.Buffer);
            wire.ToClient.Reader.AdvanceTo(read.Buffer.End);
        }
    }

    private sealed class FailingStore(bool isThrownAtOnce) : BareStore(TimeProvider.System)
    {
        public StoreException Failure { get; set; } = StoreFailures.Stopped();

        public override ValueTask<CommandResult> ProposeAsync(Command command, CancellationToken cancellation) =>
            isThrownAtOnce ? throw Failure : FailLaterAsync();

        private async ValueTask<CommandResult> FailLaterAsync()
        {
            await Task.Yield();
            throw Failure;
        }
    }
}
