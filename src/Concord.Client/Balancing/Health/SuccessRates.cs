namespace Concord.Client.Balancing.Health;

/// <summary>
/// Finds endpoints whose success rate in an interval is far below that of the others: below mean − k·σ, as in Envoy.
/// This finds an instance that fails every third call. Such an instance never fails five times in a row.
/// </summary>
internal static class SuccessRates
{
    public static List<(PoolEndpoint Endpoint, double Rate)> Outliers(
        IReadOnlyList<PoolEndpoint> endpoints,
        OutlierOptions options
    )
    {
        var rates = new List<(PoolEndpoint Endpoint, double Rate)>(endpoints.Count);
        foreach (var endpoint in endpoints)
        {
            var (successes, calls) = endpoint.Health.TakeInterval();
            if (!endpoint.IsEjected && calls >= Math.Max(1, options.SuccessRateRequests))
            {
                rates.Add((endpoint, (double)successes / calls));
            }
        }

        if (options.SuccessRateDeviations <= 0 || rates.Count < Math.Max(1, options.SuccessRateEndpoints))
        {
            return [];
        }

        var mean = rates.Average(one => one.Rate);
        var deviation = Math.Sqrt(rates.Average(one => (one.Rate - mean) * (one.Rate - mean)));
        // If all rates are equal, σ is only a rounding error, and no endpoint is an outlier.
        var bound = Math.Min(mean - (options.SuccessRateDeviations * deviation), mean - options.SuccessRateMargin);
        return [.. rates.Where(one => one.Rate < bound).OrderBy(one => one.Rate)];
    }
}
