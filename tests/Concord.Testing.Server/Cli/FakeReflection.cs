using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Grpc.Reflection.V1Alpha;

namespace Concord.Tests.Cli;

/// <summary>Describes the API of an older member. Until a test makes it older, the server has no reflection.</summary>
internal sealed class FakeReflection : ServerReflection.ServerReflectionBase
{
    private FileDescriptorProto? _file;

    /// <summary>The message's file, as a release without this field would describe it.</summary>
    public static FileDescriptorProto Without(MessageDescriptor message, string field)
    {
        var file = FileDescriptorProto.Parser.ParseFrom(message.File.SerializedData);
        var fields = file.MessageType.Single(one => one.Name == message.Name).Field;
        fields.Remove(fields.Single(one => one.Name == field));
        return file;
    }

    public void Lacks(MessageDescriptor message, string field) => _file = Without(message, field);

    public override Task ServerReflectionInfo(
        IAsyncStreamReader<ServerReflectionRequest> requestStream,
        IServerStreamWriter<ServerReflectionResponse> responseStream,
        ServerCallContext context
    ) =>
        _file is null
            ? base.ServerReflectionInfo(requestStream, responseStream, context)
            : AnswerAsync(requestStream, responseStream, context.CancellationToken);

    private async Task AnswerAsync(
        IAsyncStreamReader<ServerReflectionRequest> requests,
        IServerStreamWriter<ServerReflectionResponse> responses,
        CancellationToken cancellation
    )
    {
        while (await requests.MoveNext(cancellation))
        {
            var files = new FileDescriptorResponse { FileDescriptorProto = { _file!.ToByteString() } };
            await responses.WriteAsync(new() { FileDescriptorResponse = files }, cancellation);
        }
    }
}
