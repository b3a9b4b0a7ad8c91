using Concord.Protocol.Etcd;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Concord.Mirrors;

/// <summary>
/// Decodes only what a mirror needs from the answers of an etcd. An empty message in a list has two bytes, and its
/// objects take forty times as much. So a limit for the bytes of an answer does not protect the memory.
/// </summary>
/// <param name="keysMax">The most keys that a range asks for.</param>
internal sealed class EtcdAnswers(int keysMax) : Interceptor
{
    /// <summary>Room for the header, the count and the fields of later versions.</summary>
    private const int OtherFieldsMax = 16;

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncUnaryCallContinuation<TRequest, TResponse> continuation
    )
    {
        var method = context.Method;
        var answers = Marshallers.Create(method.ResponseMarshaller.ContextualSerializer, answer =>
            (TResponse)Decode(typeof(TResponse), answer.PayloadAsNewBuffer())
        );
        return continuation(
            request,
            new(
                new(method.Type, method.ServiceName, method.Name, method.RequestMarshaller, answers),
                context.Host,
                context.Options
            )
        );
    }

    /// <exception cref="InvalidDataException">The answer has more keys than were asked for.</exception>
    internal IMessage Decode(Type type, byte[] bytes) =>
        type == typeof(TxnResponse) ? Outcome(bytes)
        : type == typeof(RangeResponse) ? Range(bytes)
        : AuthenticateResponse.Parser.WithDiscardUnknownFields(true).ParseFrom(bytes);

    private RangeResponse Range(byte[] bytes)
    {
        using var input = new CodedInputStream(bytes);
        for (var fields = 1; input.ReadTag() != 0; fields++)
        {
            if (fields > keysMax + OtherFieldsMax)
            {
                throw new InvalidDataException($"The answer has more than {keysMax} keys.");
            }

            input.SkipLastField();
        }

        return RangeResponse.Parser.WithDiscardUnknownFields(true).ParseFrom(bytes);
    }

    /// <summary>Skips the results of the operations, which can be nested.</summary>
    private static TxnResponse Outcome(byte[] bytes)
    {
        var succeeded = WireFormat.MakeTag(TxnResponse.SucceededFieldNumber, WireFormat.WireType.Varint);
        var outcome = new TxnResponse();
        using var input = new CodedInputStream(bytes);
        while (input.ReadTag() is not 0 and var tag)
        {
            if (tag == succeeded)
            {
                outcome.Succeeded = input.ReadBool();
            }
            else
            {
                input.SkipLastField();
            }
        }

        return outcome;
    }
}
