using Concord.Client;
using Concord.Protocol.V1;
using Grpc.Core;

namespace Concord.Cli.Cluster;

/// <summary>The members that the majority has agreed on. Listing them needs a leader.</summary>
internal static class AgreedMembers
{
    public static async Task<ListMembersResponse> ListAsync(Invocation call, CancellationToken stop)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await call.Client.Cluster.ListMembersAsync(new(), cancellationToken: stop);
            }
            catch (ConcordServerException error)
                when (error.Status == StatusCode.Unavailable && attempt < call.Endpoints.Count)
            {
                // A member that was removed or disconnected has no leader, but the next one may have one.
            }
        }
    }
}
