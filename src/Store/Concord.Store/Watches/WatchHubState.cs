namespace Concord.Store;

/// <summary>The present numbers of a replica's watches.</summary>
/// <param name="Behind">Watches that read history, because they started at an old revision or their reader was too
/// slow.</param>
/// <param name="Waiting">Notices that wait for the readers of their streams.</param>
/// <param name="Events">Events that watches got since the start. A change counts once for each watch.</param>
public readonly record struct WatchHubState(int Streams, int Watches, int Behind, long Waiting, long Events);
