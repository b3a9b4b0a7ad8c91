namespace Concord.Storage;

/// <summary>
/// The data directory of one replica. Paths are relative to it, with '/' between names. Every method blocks until the
/// operation is done. It throws <see cref="DiskException"/> or <see cref="DiskFullException"/> if the operating system
/// reports an error.
/// </summary>
/// <remarks>
/// A power loss may undo written bytes until <see cref="IDiskFile.Flush"/> of the file. It may undo created, renamed
/// and deleted names until <see cref="FlushDirectory"/> of their directory.
/// </remarks>
public interface IDisk
{
    /// <summary>The free bytes of the disk. This is only a hint, because other programs may use them first.</summary>
    long FreeBytes { get; }

    /// <summary>Creates a file for reading and writing; a file of that name must not exist.</summary>
    IDiskFile Create(string path);

    /// <summary>Opens an existing file.</summary>
    IDiskFile Open(string path, bool writable);

    bool Exists(string path);

    /// <summary>The names of the files in a directory, without its path, in ordinal order.</summary>
    IReadOnlyList<string> List(string directory);

    /// <summary>Creates a directory (and flushes its parent) unless it exists.</summary>
    void CreateDirectory(string directory);

    /// <summary>Renames a file within its directory in one step, replacing what had the new name.</summary>
    void Rename(string from, string to);

    /// <summary>Deletes a file and frees its room. It also frees what <see cref="DeleteGradually"/> has left.</summary>
    void Delete(string path);

    /// <summary>
    /// Deletes a file whose room is not needed now. The room may become free in small steps after
    /// <see cref="FlushDirectory"/>, so that the flushes of other files do not wait for it.
    /// </summary>
    void DeleteGradually(string path) => Delete(path);

    /// <summary>
    /// Makes the names in a directory durable; "" is the data directory itself. Errors mean the same as those of
    /// <see cref="IDiskFile.Flush"/>.
    /// </summary>
    void FlushDirectory(string directory);

    /// <summary>
    /// Locks the data directory until the result is disposed or the process ends. Throws
    /// <see cref="DiskInUseException"/> if another process has locked it.
    /// </summary>
    IDisposable Lock(string path);
}
