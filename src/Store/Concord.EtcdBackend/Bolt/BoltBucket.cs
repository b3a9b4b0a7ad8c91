namespace Concord.EtcdBackend.Bolt;

/// <summary>A bucket to write.</summary>
/// <param name="Pairs">Returns the pairs. It is called twice and must return the same ones.</param>
public sealed record BoltBucket(string Name, Func<BoltPairs> Pairs);
