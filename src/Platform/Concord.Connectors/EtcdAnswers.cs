using Concord.Protocol.Etcd;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.Connectors;

/// <summary>Decodes only what a mirror needs from the answers of an etcd.</summary>
/// <param name="keysMax">The most keys that a range asks for.</param>
internal sealed class EtcdAnswers(int keysMax) : AnswerParser
{
    /// <summary>Room for the header, the count and the fields of later versions.</summary>
    private const int OtherFieldsMax = 16;

    protected override TResponse Parse<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        DeserializationContext answer
    ) => (TResponse)Decode(typeof(TResponse), answer.PayloadAsNewBuffer());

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
