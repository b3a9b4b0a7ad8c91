using Concord.WebConsole.Hosting;
using Concord.WebConsole.Shared;
using Grpc.Core;
using Listed = Concord.Protocol.V1.ListApplicationsResponse.Types.Environment;

namespace Concord.WebConsole.Pages.Applications;

/// <summary>The environments of an application that the visitor may see, from development to production.</summary>
public sealed record ApplicationHead(string Name, IReadOnlyList<Listed> Present, IReadOnlyList<Listed> Deleted)
{
    public string Place => Link.Application(Name);

    public static bool IsDeleted(Listed environment) => environment is { Configurations: 0, Drafts: 0 };

    public static async Task<ApplicationHead> ReadAsync(Visit visit, string name)
    {
        var listed = await visit.Configs.ListApplicationsAsync(
            new() { WithDeleted = true },
            cancellationToken: visit.Aborted
        );
        var found = listed.Applications.FirstOrDefault(one =>
            one.Name.Equals(name, StringComparison.OrdinalIgnoreCase)
        );
        if (found is null)
        {
            // The server says whether a right is missing, or suggests a similar name.
            await visit.Configs.ListConfigurationsAsync(
                new() { Application = name, Limit = 1 },
                cancellationToken: visit.Aborted
            );
            throw new RpcException(new(StatusCode.NotFound, $"There is no application '{name}'."));
        }

        var all = found.Environments.OrderBy(static one => Environments.Stage(one.Name)).ToLookup(IsDeleted);
        return new(found.Name, [.. all[false]], [.. all[true]]);
    }
}
