using Concord.Protocol;
using Concord.Protocol.Etcd;
using Grpc.Core;

namespace Concord.Connectors;

/// <summary>Counts the fields in an answer of an engine or a region before it is parsed.</summary>
public sealed class CountedAnswers(long fieldsMax) : AnswerParser
{
    protected override TResponse Parse<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        DeserializationContext answer
    )
    {
        // A field has at least two bytes. So usual answers need no descriptor, whose first use is slow.
        if (answer.PayloadLength > 2 * fieldsMax)
        {
            var described = KV.Descriptor.FindMethodByName(method.Name)
                ?? Auth.Descriptor.FindMethodByName(method.Name);
            if (FieldCount.Of(answer.PayloadAsReadOnlySequence(), described.OutputType) > fieldsMax)
            {
                throw new RpcException(
                    new(StatusCode.ResourceExhausted, $"The answer has more than {fieldsMax} fields.")
                );
            }
        }

        return method.ResponseMarshaller.ContextualDeserializer(answer);
    }
}
