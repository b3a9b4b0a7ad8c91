namespace Concord.Storage;

/// <summary>
/// An open file. Reads and writes name their position, and this process buffers nothing. Errors are those of
/// <see cref="IDisk"/>.
/// </summary>
public interface IDiskFile : IDisposable
{
    string Path { get; }

    long Length { get; }

    /// <summary>
    /// All bytes from here on read as zeros. It is the length if the system cannot say more without reading them.
    /// </summary>
    long FindEndOfData() => Length;

    /// <summary>Reads until the buffer is full or the file ends; returns the bytes read.</summary>
    int Read(Span<byte> buffer, long offset);

    /// <summary>Writes all bytes. After an error any part of them may have been written.</summary>
    void Write(ReadOnlySpan<byte> bytes, long offset);

    /// <summary>
    /// Makes the file at least <paramref name="length"/> bytes long. The new bytes are allocated on the disk and read
    /// as zeros.
    /// </summary>
    void Preallocate(long length);

    /// <summary>The bytes from here on are no longer needed. A disk that can shorten files frees their room.</summary>
    void Truncate(long length) { }

    /// <summary>
    /// Waits until the disk has taken the bytes of the previous call, and begins to send the others before
    /// <paramref name="end"/>. This makes nothing durable, and some systems do nothing. Errors mean the same as those
    /// of <see cref="Flush"/>.
    /// </summary>
    void StartWriteback(long end) { }

    /// <summary>
    /// Makes the content and the length durable. After an error it is unknown what has happened to the writes since the
    /// last success. A later success proves nothing about them, because the system may have dropped them. This is also
    /// true on a full disk, so a flush never throws <see cref="DiskFullException"/>.
    /// </summary>
    void Flush();
}
