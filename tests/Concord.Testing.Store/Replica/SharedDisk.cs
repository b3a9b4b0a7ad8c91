using Concord.Simulator.Disk;
using Concord.Storage;

namespace Concord.Tests.Replica;

/// <summary>
/// A simulated disk that several threads can use, one operation at a time. A test can delay its flushes.
/// </summary>
internal sealed class SharedDisk(SimulatedDisk disk) : IDisk
{
    private readonly Lock _lock = new();
    private readonly ManualResetEventSlim _flushesGo = new(initialState: true);

    public long FreeBytes => Locked(() => disk.FreeBytes);

    /// <summary>The number of writes to all files.</summary>
    public int Writes { get; private set; }

    /// <summary>Gets the path before a file is created. It may block.</summary>
    public Action<string>? Creating { get; set; }

    /// <summary>Gets the end of each writeback. It may throw.</summary>
    public Action<long>? WritingBack { get; set; }

    /// <summary>Gets the path before a file is read. It may throw.</summary>
    public Action<string>? Reading { get; set; }

    public bool RefusesDeletes { get; set; }

    /// <summary>
    /// Delays all flushes until the result is disposed. Declare it with <c>using</c> after the replica: the replica
    /// waits for its disk when it is disposed, also after a failed test.
    /// </summary>
    public HeldFlushes HoldFlushes()
    {
        _flushesGo.Reset();
        return new(_flushesGo);
    }

    public void Change(Action<SimulatedDisk> change) =>
        Locked(() =>
        {
            change(disk);
            return true;
        });

    public SharedDisk AfterCrash(int seed, CrashLoss loss) => new(Locked(() => disk.CloneAfterCrash(seed, loss)));

    public IDiskFile Create(string path)
    {
        Creating?.Invoke(path);
        return new SharedFile(this, Locked(() => disk.Create(path)));
    }

    public IDiskFile Open(string path, bool writable) => new SharedFile(this, Locked(() => disk.Open(path, writable)));

    public bool Exists(string path) => Locked(() => disk.Exists(path));

    public IReadOnlyList<string> List(string directory) => Locked(() => disk.List(directory));

    public void CreateDirectory(string directory) => Change(d => d.CreateDirectory(directory));

    public void Rename(string from, string to) => Change(d => d.Rename(from, to));

    public void Delete(string path) =>
        Change(d => d.Delete(RefusesDeletes ? throw new DiskException($"Could not delete '{path}'.") : path));

    public void FlushDirectory(string directory) => Change(d => d.FlushDirectory(directory));

    public IDisposable Lock(string path) => Locked(() => disk.Lock(path));

    private T Locked<T>(Func<T> operation)
    {
        lock (_lock)
        {
            return operation();
        }
    }

    private sealed class SharedFile(SharedDisk owner, IDiskFile file) : IDiskFile
    {
        public string Path => file.Path;

        public long Length => owner.Locked(() => file.Length);

        public int Read(Span<byte> buffer, long offset)
        {
            owner.Reading?.Invoke(Path);
            lock (owner._lock)
            {
                return file.Read(buffer, offset);
            }
        }

        public void Write(ReadOnlySpan<byte> bytes, long offset)
        {
            lock (owner._lock)
            {
                owner.Writes++;
                file.Write(bytes, offset);
            }
        }

        public void Preallocate(long length)
        {
            lock (owner._lock)
            {
                file.Preallocate(length);
            }
        }

        public void Truncate(long length) => owner.Change(_ => file.Truncate(length));

        public void StartWriteback(long end) => owner.WritingBack?.Invoke(end);

        public void Flush()
        {
            owner._flushesGo.Wait();
            lock (owner._lock)
            {
                file.Flush();
            }
        }

        public void Dispose()
        {
            lock (owner._lock)
            {
                file.Dispose();
            }
        }
    }

    internal sealed class HeldFlushes(ManualResetEventSlim go) : IDisposable
    {
        public void LetGo() => go.Set();

        public void Dispose() => LetGo();
    }
}
