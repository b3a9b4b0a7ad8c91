namespace Concord.Storage;

/// <summary>
/// Starts to load the newest snapshot on another thread while the log is read. Loading also checks the file, so a
/// replica reads it only once.
/// </summary>
/// <param name="snapshot">The snapshot to load. The callee disposes it.</param>
/// <returns>
/// A function that waits for the end and throws <see cref="StorageDamagedException"/> if the file is damaged. It is not
/// called if the replica starts from another snapshot or does not start.
/// </returns>
public delegate Action SnapshotReading(SnapshotReader snapshot);
