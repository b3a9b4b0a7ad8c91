namespace Concord.Configuration.Delivery;

/// <summary>Asks the other servers of the cluster for things that only they know.</summary>
/// <param name="AskAsync">Their names with their answers. The answer is null if a server gave none until the call was
/// cancelled.</param>
/// <param name="Answer">Sets the function that makes the answer of this server. It must not throw.</param>
/// <param name="Seen">A number that changes if a server came or went, or if there is another leader.</param>
public sealed record OtherServers(
    Func<CancellationToken, Task<IReadOnlyList<(string Member, ReadOnlyMemory<byte>? Told)>>> AskAsync,
    Action<Func<ReadOnlyMemory<byte>>> Answer,
    Func<int> Seen
);
