using System.IO.Pipelines;
using Concord.Admission;
using Concord.Http.Calls;
using Concord.Tests.Client;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.Tests.Hosting;

/// <summary>A short message can become large when it is parsed, so it waits as bytes until its call can run.</summary>
public sealed class WaitingMessageTests : IDisposable
{
    private static readonly byte[] Plain = [0, 0, 0, 0, 1, 7];
    private static readonly byte[] Compressed = [1, 0, 0, 0, 1, 7];

    private readonly DefaultHttpContext _http = new();
    private readonly Pipe _body = new();
    private readonly FairScheduler _turns = TestAdmission.Scheduler(1);
    private readonly RequestMemory _share = new(new(1 << 20), "client");

    public void Dispose() => _share.Dispose();

    [Theory]
    [InlineData(MethodType.Unary, true)]
    [InlineData(MethodType.ServerStreaming, true)]
    [InlineData(MethodType.DuplexStreaming, false)]
    public async Task A_single_message_waits_for_the_end_of_its_request(MethodType type, bool waits)
    {
        await _body.Writer.WriteAsync(Plain);

        var read = ReadAsync(type);

        Assert.Equal(waits, !read.IsCompleted);
        await _body.Writer.CompleteAsync();
        Assert.Equal(Plain.Length, (await read.WaitAsync(Wait.Bound)).Buffer.Length);
    }

    [Fact]
    public async Task Data_after_a_single_message_is_refused_before_the_request_ends()
    {
        await _body.Writer.WriteAsync((byte[])[.. Plain, 0]);

        await Assert.ThrowsAsync<RpcException>(() => ReadAsync(MethodType.Unary).WaitAsync(Wait.Bound));
    }

    [Fact]
    public async Task A_compressed_message_has_a_place_while_it_is_parsed()
    {
        await _turns.OccupyAsync("other", default);
        await _body.Writer.WriteAsync(Compressed);

        var read = ReadAsync(MethodType.DuplexStreaming);

        Assert.True(_turns.HasWaitingBesides("other"));
        _turns.Vacate();
        var message = await read.WaitAsync(Wait.Bound);
        var next = _turns.OccupyAsync("other", default);
        Assert.False(next.IsCompleted);
        _http.Request.BodyReader.AdvanceTo(message.Buffer.End);
        await next.WaitAsync(Wait.Bound);
    }

    private Task<ReadResult> ReadAsync(MethodType type)
    {
        var text = Marshallers.StringMarshaller;
        var method = new Method<string, string>(type, "Service", "Method", text, text);
        _http.SetEndpoint(new(null, new(new GrpcMethodMetadata(typeof(object), method)), null));
        _http.Features.Set<IRequestBodyPipeFeature>(new Body(_body.Reader));
        _share.Count(_http, isGrpc: true, _turns);
        return _http.Request.BodyReader.ReadAsync().AsTask();
    }

    private sealed record Body(PipeReader Reader) : IRequestBodyPipeFeature;
}
