using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;

namespace Concord.WebConsole.Pages.Services;

/// <summary>Reads the instances of a service in parts. A page may have no room for all their metadata.</summary>
internal static class InstanceParts
{
    private const int PartSize = 1_000;

    /// <summary>A part counts for the page until the next one is asked for.</summary>
    public static async IAsyncEnumerable<ListServiceInstancesResponse> ReadAsync(
        Visit visit,
        string service,
        string environment = ""
    )
    {
        var client = new Registry.RegistryClient(visit.Api);
        var asked = new ListServiceInstancesRequest
        {
            Filter = new() { Service = service, Environment = environment },
            Limit = PartSize,
        };
        do
        {
            var part = await client.ListServiceInstancesAsync(asked, cancellationToken: visit.Aborted);
            yield return part;
            visit.Server.Forget(visit.Http, part);
            part.Instances.Clear();
            asked.After = part.Next;
        } while (asked.After.Length > 0);
    }
}
