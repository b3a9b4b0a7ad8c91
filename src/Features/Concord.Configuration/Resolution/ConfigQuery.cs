namespace Concord.Configuration.Resolution;

/// <summary>The view that a caller asks for, and the instance that will use it.</summary>
/// <param name="Instance">Null for a caller that does not identify itself, such as a mirror or a Redis client.</param>
public sealed record ConfigQuery(ViewKey Key, InstanceIdentity? Instance = null);

/// <summary>An instance, as it describes itself.</summary>
public sealed record InstanceIdentity(string Id, string Host, int ProcessId, string Client);
