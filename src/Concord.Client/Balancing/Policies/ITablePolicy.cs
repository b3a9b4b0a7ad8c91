namespace Concord.Client.Balancing.Policies;

/// <summary>A policy whose table can take much more memory than its endpoints.</summary>
internal interface ITablePolicy : IBalancingPolicy
{
    long TableBytes(IReadOnlyList<WeightedEndpoint> endpoints);

    /// <summary>A slower selector that also keeps each key at one endpoint, but not at the same as the table.</summary>
    IEndpointSelector BuildWithoutTable(IReadOnlyList<WeightedEndpoint> endpoints);
}
