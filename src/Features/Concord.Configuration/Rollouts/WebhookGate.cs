using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Concord.Configuration.Model;

namespace Concord.Configuration.Rollouts;

/// <summary>The request and the verdict of a gate that asks a webhook. Pure.</summary>
internal static class WebhookGate
{
    public static HttpRequestMessage Request(RemoteGate gate, Rollout rollout, Fleet fleet)
    {
        var body = new JsonObject
        {
            ["rollout"] = rollout.Release,
            ["step"] = rollout.Steps.Count,
            ["configurations"] = Array(rollout.Paths),
            ["canaries"] = Array(fleet.Canaries.Select(static one => one.Host).Distinct()),
        };
        return new(HttpMethod.Post, gate.Url)
        {
            Content = new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json"),
        };
    }

    /// <summary>A pass must be explicit, because any web server can answer 200.</summary>
    public static (GateVerdict Verdict, double? Value, string Summary) Judge(RemoteGate gate, JsonElement answer)
    {
        var reason = answer.Member("reason").Line() is { Length: > 0 } given ? $": {gate.Quote(given)}" : "";
        return answer.Member("pass").ValueKind switch
        {
            JsonValueKind.True => (GateVerdict.Pass, 0, $"the webhook agrees{reason}"),
            JsonValueKind.False => (GateVerdict.Fail, 1, $"the webhook objects{reason}"),
            _ => (GateVerdict.NoData, null, $"the answer has no \"pass\"{reason}"),
        };
    }

    private static JsonArray Array(IEnumerable<string> texts) => new([.. texts.Select(static text => (JsonNode)text)]);
}
