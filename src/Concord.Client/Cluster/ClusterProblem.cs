namespace Concord.Client.Cluster;

/// <summary>Background work of the cluster that is failing.</summary>
/// <param name="Kind">Such as "mirror" or "region". Later versions may add others.</param>
/// <param name="Name">Which one is failing. Empty for callers without the root role.</param>
/// <param name="Summary">One line for people.</param>
/// <param name="Detail">The cause and the remedy, for callers with the root role.</param>
public sealed record ClusterProblem(string Kind, string Name, string Summary, string Detail);
