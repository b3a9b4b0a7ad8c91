using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Shared;
using Grpc.Core;

namespace Concord.WebConsole.Pages.Documents;

/// <summary>Drafts a list of foreign names with one entry. The server checks it, like any other list.</summary>
internal static class ForeignNameDraft
{
    public const string Application = "foreign-names";

    /// <returns>The list. The same name always gets the same one.</returns>
    public static async Task<ConfigurationId> AddAsync(
        Visit visit,
        ConfigurationId document,
        string system,
        string name
    )
    {
        if (system is not ("spring" or "nacos" or "apollo" or "consul"))
        {
            throw new RpcException(new(StatusCode.InvalidArgument, "Choose Spring, Nacos, Apollo or Consul."));
        }

        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)), 0, 4);
        var list = DocumentIds.Of(Application, system, $"{document.Application}.{hash}", "");
        var path =
            $"{document.Application}/{document.Environment}/{document.Name}"
            + (document.Selector.Count > 0 ? $"@{Link.Selector(document)}" : "");
        var text = new JsonObject
        {
            ["version"] = 1,
            ["names"] = new JsonArray(new JsonObject { ["name"] = name, ["document"] = path }),
        };
        await visit.Configs.PutDraftAsync(
            new()
            {
                Id = list,
                Document = new() { Format = Format.Json, Content = text.ToJsonString(new() { WriteIndented = true }) },
                Author = Authors.Take(visit),
            },
            cancellationToken: visit.Aborted
        );
        return list;
    }
}
