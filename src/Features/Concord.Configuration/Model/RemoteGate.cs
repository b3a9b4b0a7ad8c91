namespace Concord.Configuration.Model;

/// <summary>A gate that asks another system: Prometheus if it has a query, and otherwise a webhook.</summary>
/// <param name="Min">The query fails below this value.</param>
/// <param name="Max">The query fails above this value.</param>
public sealed record RemoteGate(string Url, string? Query = null, double? Min = null, double? Max = null)
{
    private const string Field = "plan.gates";

    /// <summary>The record of a rollout repeats its gates, and is written often.</summary>
    private const int CharactersMax = 2_000;

    public IReadOnlyList<GateHeader>? Headers { get; init; }

    internal RemoteGate Checked()
    {
        GateHeader.Check(Headers ?? []);
        RequestText.CheckLength(Url ?? "", CharactersMax, Field + ".url");
        RequestText.CheckLength(Query ?? "", CharactersMax, Field + ".query");
        if (
            !Uri.TryCreate(Url, UriKind.Absolute, out var url) || url is not { Scheme: "http" or "https", UserInfo: "" }
        )
        {
            throw RolloutPlan.Invalid(
                "The address of a gate is not valid.",
                Field + ".url",
                "Give an http or https URL without a user and a password."
            );
        }

        var query = string.IsNullOrWhiteSpace(Query) ? null : Query;
        var limits = new[] { Min, Max }.OfType<double>().ToList();
        return limits.Count == (query is null ? 0 : 1) && limits.TrueForAll(double.IsFinite)
            ? this with
            {
                Query = query,
            }
            : throw RolloutPlan.Invalid(
                "A query needs exactly one limit, and a limit needs a query.",
                Field,
                "Give the query with a number as either its max or its min."
            );
    }
}
