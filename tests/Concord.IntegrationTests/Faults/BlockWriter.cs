using Concord.Protocol.Etcd;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace Concord.IntegrationTests.Faults;

/// <summary>Writes large values to any member that accepts them, in order to use up disk space.</summary>
internal sealed class BlockWriter(string[] addresses)
{
    private static readonly ByteString Block = ByteString.CopyFrom(new byte[512 << 10]);

    private readonly KV.KVClient[] _members =
    [
        .. addresses.Select(address => new KV.KVClient(GrpcChannel.ForAddress(address))),
    ];

    public int Count { get; private set; }

    public async Task PutAsync()
    {
        try
        {
            await _members[Count % _members.Length]
                .PutAsync(
                    new PutRequest { Key = ByteString.CopyFromUtf8("block"), Value = Block },
                    deadline: DateTime.UtcNow.AddSeconds(10)
                );
        }
        catch (RpcException error)
            when (error.StatusCode
                    is StatusCode.ResourceExhausted
                        or StatusCode.Unavailable
                        or StatusCode.DeadlineExceeded
            )
        {
            // The member without free space reports it.
        }

        Count++;
    }
}
