using System.Collections.Concurrent;
using Concord.Cli.Status;
using Concord.Client;
using Concord.Client.Connection;
using Concord.Protocol.V1;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Grpc.Reflection.V1Alpha;

namespace Concord.Cli.OlderMembers;

/// <summary>
/// Refuses a write that an older member would carry out only in part, because protobuf drops unknown fields silently.
/// Every release describes its messages through gRPC reflection, so a new field needs no declaration here.
/// </summary>
internal sealed class OlderMemberCheck : IWriteCheck
{
    /// <summary>Null for an endpoint that needs no check or cannot tell, such as an agent.</summary>
    private readonly ConcurrentDictionary<(Uri Endpoint, string Service), KnownFields?> _known = new();

    public async Task CheckAsync(Uri endpoint, CallInvoker invoker, IMethod method, object request, CallOptions call)
    {
        if (!method.ServiceName.StartsWith(MethodTable.Package, StringComparison.Ordinal))
        {
            return;
        }

        var key = (endpoint, method.ServiceName);
        if (!_known.TryGetValue(key, out var known))
        {
            // Reflection loads all routes of a server, so only another version is asked.
            known = await HasThisVersionAsync(invoker, call) ? null : await AskAsync(invoker, method.ServiceName, call);
            _known[key] = known;
        }

        if (known?.FindUnknown((IMessage)request) is { } field)
        {
            // A command that keeps running must notice the upgrade.
            _known.TryRemove(key, out _);
            var detail = new ErrorDetail
            {
                Code = "members_outdated",
                Field = field,
                Message =
                    $"{CallErrors.Name(endpoint)} is older than this command and would ignore '{field}'. "
                    + "Nothing was changed.",
                Remedy = "Upgrade the members, or leave the option out.",
            };
            throw new ConcordServerException(StatusCode.FailedPrecondition, detail, null);
        }
    }

    private static async Task<bool> HasThisVersionAsync(CallInvoker invoker, CallOptions call)
    {
        try
        {
            var versions = await new Protocol.V1.Cluster.ClusterClient(invoker).GetVersionsAsync(new(), call);
            return versions.Version == ProgramVersion.OfThis.Version;
        }
        catch (RpcException error) when (!CallErrors.NothingSent(error))
        {
            // Releases before 0.5 lack the method.
            return false;
        }
    }

    private static async Task<KnownFields?> AskAsync(CallInvoker invoker, string service, CallOptions call)
    {
        try
        {
            using var stream = new ServerReflection.ServerReflectionClient(invoker).ServerReflectionInfo(call);
            await stream.RequestStream.WriteAsync(new() { FileContainingSymbol = service }, CancellationToken.None);
            await stream.RequestStream.CompleteAsync();
            var isAnswered = await stream.ResponseStream.MoveNext(call.CancellationToken);
            return isAnswered && stream.ResponseStream.Current.FileDescriptorResponse is { } files
                ? new(files.FileDescriptorProto.Select(FileDescriptorProto.Parser.ParseFrom))
                : null;
        }
        catch (Exception error) when (error is RpcException or InvalidOperationException)
        {
            // Agents and some proxies have no reflection, and end the stream. The write reports any other fault.
            return null;
        }
    }
}
