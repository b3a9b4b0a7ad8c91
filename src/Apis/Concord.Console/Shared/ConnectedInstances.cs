using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Concord.WebConsole.Shared;

/// <summary>
/// Reads the instances that follow configurations. Whoever may read a configuration can connect more of them than a
/// page has room for. People must still be able to edit, publish and roll back then.
/// </summary>
internal static class ConnectedInstances
{
    /// <summary>Without room, the list is empty and <see cref="Visit.LacksInstances"/> is set.</summary>
    /// <remarks>
    /// The list can take all the room until it is refused. So no call that the page needs may run at the same time.
    /// </remarks>
    /// <param name="application">Empty for all applications.</param>
    /// <param name="environment">Empty for all environments.</param>
    public static async Task<ListInstancesResponse> ReadAsync(
        Visit visit,
        string application = "",
        string environment = ""
    )
    {
        // The defaults reach the instances of all environments.
        var request = new ListInstancesRequest
        {
            Application = application,
            Environment = environment == Pages.Configurations.EnvironmentHead.Default ? "" : environment,
        };
        ListInstancesResponse? listed = null;
        try
        {
            listed = await visit.Configs.ListInstancesAsync(request, cancellationToken: visit.Aborted);

            // A list that only just fits would leave no room for the rest of the page.
            var spare = listed.CalculateSize();
            visit.Server.Count(visit.Http, spare);
            visit.Server.Count(visit.Http, -spare);
            return listed;
        }
        catch (RpcException e) when (IsNoRoom(visit, e))
        {
            if (listed is not null)
            {
                visit.Server.Forget(visit.Http, listed);
            }

            visit.LacksInstances = true;
            return new();
        }
    }

    /// <summary>The answer to a form gets another code, because the form may have been carried out.</summary>
    private static bool IsNoRoom(Visit visit, RpcException error) =>
        error.StatusCode == StatusCode.ResourceExhausted
        || (error.StatusCode == StatusCode.Unavailable && HttpMethods.IsPost(visit.Http.Request.Method));
}
