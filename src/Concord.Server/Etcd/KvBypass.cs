using Concord.Protocol.Etcd;
using Concord.Server.Http.Grpc;
using Concord.Server.Http.Http2;
using Concord.Store;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Grpc.Core;

namespace Concord.Server.Etcd;

/// <summary>
/// Answers the calls of <see cref="KvCalls"/> that bypass the web server (<see cref="Bypass"/>). It takes only calls
/// with short answers, because it writes an answer in one piece, and other calls of the connection wait meanwhile.
/// </summary>
/// <param name="atOnceMax">The most calls in progress. They do not count towards the memory of their address.</param>
internal sealed class KvBypass(KvCalls calls, IStore store, int atOnceMax, int receiveBytesMax, ILogger logger)
{
    /// <summary>The settings of a large service are within both limits.</summary>
    private const int KeysMax = 256;

    private const int BytesMax = 64 << 10;

    /// <summary>A compare-and-swap reads its key if it fails, and a lock reads one or two.</summary>
    private const int ReadsPerBranchMax = 2;

    private readonly ILogger _logger = logger;
    private int _atOnce;

    /// <param name="name">The name of a method of <see cref="KvCalls"/>.</param>
    public IBypassMethod For(string name, GrpcCallCount count) =>
        name switch
        {
            nameof(KvService.Range) => new Method<RangeRequest, RangeAnswer, RangeAnswerWriter>(
                this,
                count,
                RangeRequest.Parser,
                IsShort,
                request => calls.RangeAsync(request, null, CancellationToken.None)
            ),
            nameof(KvService.Put) => new Method<PutRequest, PutResponse, MessageWriter<PutResponse>>(
                this,
                count,
                PutRequest.Parser,
                static request => !request.PrevKv,
                request => calls.PutAsync(request, null, CancellationToken.None)
            ),
            nameof(KvService.DeleteRange) => new Method<
                DeleteRangeRequest,
                DeleteRangeResponse,
                MessageWriter<DeleteRangeResponse>
            >(
                this,
                count,
                DeleteRangeRequest.Parser,
                static request => !request.PrevKv,
                request => calls.DeleteRangeAsync(request, null, CancellationToken.None)
            ),
            nameof(KvService.Txn) => new Method<TxnRequest, TxnResponse, MessageWriter<TxnResponse>>(
                this,
                count,
                TxnRequest.Parser,
                IsShort,
                request => calls.TxnAsync(request, null, CancellationToken.None)
            ),
            _ => throw new ArgumentException($"{name} is not a frequent method.", nameof(name)),
        };

    private bool IsShort(RangeRequest request) =>
        request.Revision <= 0
        && store.View.HasAtMost(new(request.Key.Memory, request.RangeEnd.Memory), KeysMax, BytesMax);

    private bool IsShort(TxnRequest request) =>
        request.Compare.All(static compare => compare.RangeEnd.IsEmpty)
        && IsShort(request.Success)
        && IsShort(request.Failure);

    private bool IsShort(RepeatedField<RequestOp> branch)
    {
        var reads = 0;
        for (var i = 0; i < branch.Count; i++)
        {
            var isShort = branch[i] switch
            {
                { RequestPut.PrevKv: false } or { RequestDeleteRange: { PrevKv: false, RangeEnd.IsEmpty: true } } =>
                    true,
                { RequestRange: { RangeEnd.IsEmpty: true } range } => ++reads <= ReadsPerBranchMax && IsShort(range),
                _ => false,
            };
            if (!isShort)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// The headers of a call matter only with access control or without a leader. If access control begins after this
    /// check, the call is refused as one without a user.
    /// </summary>
    private bool MayTake(int messageBytes) =>
        messageBytes <= receiveBytesMax && !store.View.Auth.IsEnabled && store.LeaderId != 0;

    private bool TryOpen(BypassOutput output, int stream)
    {
        if (Interlocked.Increment(ref _atOnce) <= atOnceMax && output.TryOpen(stream))
        {
            return true;
        }

        Ended();
        return false;
    }

    private void Ended() => Interlocked.Decrement(ref _atOnce);

    private sealed class Method<TRequest, TAnswer, TWriter>(
        KvBypass owner,
        GrpcCallCount count,
        MessageParser<TRequest> parser,
        Func<TRequest, bool> isShort,
        Func<TRequest, ValueTask<TAnswer>> call
    ) : IBypassMethod
        where TRequest : class, IMessage<TRequest>
        where TWriter : IAnswerWriter<TWriter, TAnswer>
    {
        public bool TryBegin(ReadOnlySpan<byte> message, BypassOutput output, int stream)
        {
            if (
                !owner.MayTake(message.Length)
                || Parse(message) is not { } request
                || !isShort(request)
                || !owner.TryOpen(output, stream)
            )
            {
                return false;
            }

            _ = AnswerAsync(request, output, stream);
            return true;
        }

        private TRequest? Parse(ReadOnlySpan<byte> message)
        {
            try
            {
                return parser.ParseFrom(message);
            }
            catch (InvalidProtocolBufferException)
            {
                // The framework's handler tells the client.
                return null;
            }
        }

        private async Task AnswerAsync(TRequest request, BypassOutput output, int stream)
        {
            count.Started();
            var (answer, size, status) = (default(TAnswer), 0, Status.DefaultSuccess);
            try
            {
                answer = await call(request).ConfigureAwait(false);
                size = checked((int)TWriter.Size(answer));
            }
            catch (RpcException error)
            {
                status = error.Status;
            }
#pragma warning disable CA1031 // As the framework does: the call has failed, the server has not.
            catch (Exception error)
#pragma warning restore CA1031
            {
                LeanCall.Failed(owner._logger, error, $"/{KV.Descriptor.FullName}");
                status = LeanCall.Bug;
            }

            owner.Ended();
            count.Handled(status.StatusCode);
            if (status.StatusCode == StatusCode.OK)
            {
                output.Answer<TAnswer, TWriter>(stream, answer!, size);
            }
            else
            {
                output.Refuse(stream, status);
            }
        }
    }
}
