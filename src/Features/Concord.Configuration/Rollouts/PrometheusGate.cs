using System.Globalization;
using System.Text.Json;
using Concord.Configuration.Model;

namespace Concord.Configuration.Rollouts;

/// <summary>The request and the verdict of a gate that uses Prometheus' instant queries. Pure.</summary>
internal static class PrometheusGate
{
    public const string Canaries = "$canaries";
    public const string Stable = "$stable";

    /// <summary>The query is in the body, because it may name thousands of instances.</summary>
    public static HttpRequestMessage Request(RemoteGate gate, Fleet fleet, bool isTrial)
    {
        var url = new UriBuilder(gate.Url);
        url.Path = url.Path.TrimEnd('/') + "/api/v1/query";
        var query = gate.Query!;
        foreach (var (name, subscribers) in new[] { (Canaries, fleet.Canaries), (Stable, fleet.Rest) })
        {
            query = query.Contains(name, StringComparison.Ordinal)
                ? query.Replace(name, Pattern(fleet, subscribers), StringComparison.Ordinal)
                : query;
        }

        // By default, Thanos answers without the stores that are down. Prometheus ignores the parameter.
        // The trial omits it, because an error there refuses the rollout.
        return new(HttpMethod.Post, url.Uri)
        {
            Content = new FormUrlEncodedContent(
                isTrial ? [new("query", query)] : [new("query", query), new("partial_response", "false")]
            ),
        };
    }

    /// <summary>The worst series decides. A series without a finite value prevents a pass.</summary>
    public static (GateVerdict Verdict, double? Value, string Summary) Judge(RemoteGate gate, JsonElement answer)
    {
        if (answer.Member("error") is { ValueKind: JsonValueKind.String } error)
        {
            return (GateVerdict.Error, null, $"Prometheus refuses the query: {gate.Quote(error.Line())}");
        }

        var result = answer.Member("data").Member("result");
        List<double>? values = (answer.Member("data").Member("resultType").Line(), result.ValueKind) switch
        {
            ("scalar", _) => [ValueOf(result)],
            ("vector", JsonValueKind.Array) =>
            [
                .. result.EnumerateArray().Select(static one => ValueOf(one.Member("value"))),
            ],
            _ => null,
        };
        if (values is null)
        {
            return (GateVerdict.Error, null, "the answer is neither a scalar nor an instant vector");
        }

        // Remarks on the query itself begin with "PromQL". Other warnings come from a store that has failed.
        List<string> warnings = answer.Member("warnings") is { ValueKind: JsonValueKind.Array } listed
            ? [.. listed.EnumerateArray().Select(static one => one.Line())]
            : [];
        if (warnings.Find(static one => !one.StartsWith("PromQL ", StringComparison.Ordinal)) is { } failure)
        {
            return (GateVerdict.NoData, null, $"the answer is partial: {gate.Quote(failure)}");
        }

        // A cluster of VictoriaMetrics says it this way while a storage node is down.
        if (answer.Member("isPartial").ValueKind == JsonValueKind.True)
        {
            return (GateVerdict.NoData, null, "the answer is partial");
        }

        var remark = warnings is [var first, ..] ? $", with a warning: {gate.Quote(first)}" : "";
        var finite = values.Where(double.IsFinite).Cast<double?>().ToList();
        var worst = gate.Max is null ? finite.Min() : finite.Max();
        var summary = string.Create(
            CultureInfo.InvariantCulture,
            $"the value is {worst:G6} ({(gate.Max is null ? "min" : "max")} {gate.Max ?? gate.Min}){remark}"
        );
        return worst > gate.Max || worst < gate.Min ? (GateVerdict.Fail, worst, summary)
            : worst is null || finite.Count < values.Count
                ? (GateVerdict.NoData, null, $"the query has no finite value{remark}")
            : (GateVerdict.Pass, worst, summary);
    }

    /// <summary>
    /// A regular expression for hosts, pods and registered addresses. Instances choose their names, so each character
    /// that could end a string or mean something in the expression becomes a wildcard.
    /// </summary>
    private static string Pattern(Fleet fleet, IReadOnlyList<Subscriber> subscribers)
    {
        var names = subscribers
            .SelectMany(static one => one.Hosts)
            .Concat(subscribers.SelectMany(Bracketed))
            .Concat(fleet.RegistrationsOf(subscribers).SelectMany(static one => one.Addresses))
            .Where(static name => name.Length > 0)
            .Distinct()
            .Select(static name => string.Concat(name.Select(Escaped)))
            .DefaultIfEmpty("no instance");
        return $"({string.Join('|', names)})(:[0-9]+)?";

        // Before a port, an IPv6 address has brackets.
        static IEnumerable<string> Bracketed(Subscriber one) =>
            from host in one.Pods?.Hosts ?? []
            where host.Contains(':', StringComparison.Ordinal)
            select $"[{host}]";

        static string Escaped(char c) =>
            c == '.' ? "[.]"
            : char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or ':' ? c.ToString()
            : "[^a-zA-Z0-9]";
    }

    private static double ValueOf(JsonElement sample) =>
        sample.ValueKind == JsonValueKind.Array
        && sample.GetArrayLength() == 2
        && double.TryParse(sample[1].Line(), CultureInfo.InvariantCulture, out var value)
            ? value
            : double.NaN;
}
