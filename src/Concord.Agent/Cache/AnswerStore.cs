using System.Collections.Concurrent;
using System.Security.Cryptography;
using Concord.Admission;
using Concord.Shared.Files;
using Concord.Transport.Calls;
using Google.Protobuf;

namespace Concord.Agent.Cache;

/// <summary>
/// Keeps the last answer to each request of this host's processes on disk, for times when the servers are unreachable.
/// One file for each answer, readable only by the agent's user, because answers may contain secrets. Changes
/// wait in memory until the disk has them, and count as if they were made. Thread-safe.
/// </summary>
internal sealed class AnswerStore
{
    /// <summary>
    /// The maximum number of remembered answers. A host needs a few dozen. A process that keeps making new requests
    /// must not fill the disk.
    /// </summary>
    public const int FilesMax = 4096;

    /// <summary>
    /// The most memory for answers that wait for the disk. One that does not fit is dropped, with its older version.
    /// </summary>
    private const long WaitingBytesMax = 64 << 20;

    private readonly FairScheduler _reading;
    private readonly FairScheduler _readingLong;
    private readonly string _folder;
    private readonly AnswerEncoding _encoding;
    private readonly AgentLog _log;
    private readonly DiskWriter _disk;
    private readonly long _waitingBytesMax;

    /// <summary>The paths and lengths of all files. Only the writer changes them.</summary>
    private readonly ConcurrentDictionary<string, long> _files = [];

    /// <summary>Nobody uses the disk while holding it.</summary>
    private readonly Lock _lock = new();

    /// <summary>Hashes of the answers that this run has written. An unchanged answer is not written again.</summary>
    private readonly ConcurrentDictionary<string, byte[]> _written = [];

    /// <summary>Changes that wait for the disk: the new answer, or null if the file has to be deleted.</summary>
    private readonly Dictionary<string, byte[]?> _waiting = [];

    /// <summary>The waiting changes that the disk has refused. Only a retry tries them again.</summary>
    private readonly HashSet<string> _refused = [];

    /// <summary>
    /// The running reads that further streams may join. With a read each, the last streams of a burst would miss their
    /// time limit. A member that is cut off would then give them an older release.
    /// </summary>
    private readonly Dictionary<string, Task> _recalling = [];

    /// <summary>Requests that the agent's user has no permission for.</summary>
    private readonly HashSet<string> _forbidden = [];

    /// <summary>Answers of earlier runs that were needed in this one.</summary>
    private readonly HashSet<string> _recalled = [];

    /// <summary>
    /// The answers of earlier runs, the oldest first; null until the store is full. Over the years, a host makes very
    /// many requests only once.
    /// </summary>
    private Queue<string>? _old;
    private bool _isRetryDue;
    private int _reportedEra;
    private int _era;
    private long _deletions;
    private int _reads;

    /// <summary>A read was too late, and none has ended since.</summary>
    private volatile bool _isSlow;

    /// <summary>
    /// Files of an earlier era are left. Until they are deleted, no file is read or written. A written file could be
    /// the new permissions, and then the next run would not notice the loss.
    /// </summary>
    private bool _hasForbiddenFiles;

    public AnswerStore(AdmissionControl admission, AgentOptions options, AgentLog log)
    {
        _reading = admission.Scheduler(WorkClass.AgentCacheRead);
        _readingLong = admission.Scheduler(WorkClass.AgentCacheLongRead);
        Parsing = admission.Scheduler(WorkClass.AgentCacheParse);
        _encoding = new(options.SaveSecrets);
        _folder = Path.GetFullPath(Path.Combine(options.DataDir, "answers"));
        _log = log;
        LocalFiles.CreatePrivateDirectory(_folder);
        foreach (var file in new DirectoryInfo(_folder).EnumerateFiles())
        {
            _files[file.FullName] = file.Exists ? file.Length : 0;
        }

        HadAnswers = !_files.IsEmpty;
        _waitingBytesMax = Math.Min(WaitingBytesMax, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8);
        _disk = new(WriteWaiting, log);
    }

    internal FairScheduler Parsing { get; }

    /// <summary>A working disk needs far less, and a call has five seconds.</summary>
    internal TimeSpan SoonMax { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The most bytes of all files. A host needs a few megabytes. New answers may fill only half of it, so that they
    /// leave room for the saved ones to grow.
    /// </summary>
    internal long BytesMax { get; set; } = 1L << 30;

    /// <summary>Earlier runs have left answers.</summary>
    public bool HadAnswers { get; }

    /// <summary>
    /// The era is a number that changes when all answers are deleted. Answers that the servers still confirm have to be
    /// stored again.
    /// </summary>
    public int Era => Volatile.Read(ref _era);

    /// <summary>A number that changes with the era, and when the servers refuse a single request.</summary>
    public long Deletions => Volatile.Read(ref _deletions);

    /// <param name="kind">Which method.</param>
    /// <param name="question">The request. Equal requests have equal answers.</param>
    /// <param name="era">The era in which the request was made. An answer to a request from an earlier era is not
    /// stored. Null: the present era.</param>
    /// <param name="mayWait">False if the caller holds a lock that other calls need.</param>
    /// <param name="isNewest">Decides whether the answer is stored. No other answer is stored meanwhile.</param>
    public void Remember(
        string kind,
        IMessage question,
        IMessage answer,
        int? era = null,
        bool mayWait = true,
        Func<bool>? isNewest = null
    )
    {
        var path = PathOf(kind, question);
        var bytes = _encoding.Encode(answer);
        lock (_lock)
        {
            if ((era ?? _era) == _era && (isNewest?.Invoke() ?? true))
            {
                _forbidden.Remove(path);
                Change(path, bytes);
            }
        }

        _disk.Write(mayWait);
    }

    /// <summary>Deletes an answer, because the servers refuse the request now.</summary>
    public void Forget(string kind, IMessage question)
    {
        var path = PathOf(kind, question);
        lock (_lock)
        {
            _deletions++;
            Change(path, null);
        }

        _disk.Write();
    }

    /// <summary>
    /// The agent's user has no permission for this request. If that is new, a permission was taken away. It is unknown
    /// which other answers needed it, so all are deleted. Views that are still followed are stored again with the next
    /// message.
    /// </summary>
    public void Forbid(string kind, IMessage question)
    {
        var path = PathOf(kind, question);
        lock (_lock)
        {
            // A process that keeps making new forbidden requests must not fill the memory.
            if (_forbidden.Count >= FilesMax)
            {
                _forbidden.Clear();
            }

            if (!_forbidden.Add(path))
            {
                return;
            }

            BeginEra();
        }

        _disk.Write();
    }

    /// <summary>Deletes all answers, and begins a new era.</summary>
    public void ForgetAll()
    {
        lock (_lock)
        {
            BeginEra();
        }

        _disk.Write();
    }

    /// <summary>Makes the changes that the disk has refused. An answer may never be sent a second time.</summary>
    public void Retry()
    {
        lock (_lock)
        {
            if (!_hasForbiddenFiles && _refused.Count == 0)
            {
                return;
            }

            _isRetryDue = true;
        }

        _disk.Write();
    }

    /// <inheritdoc cref="DiskWriter.Flush"/>
    public void Flush() => _disk.Flush();

    /// <inheritdoc cref="DiskWriter.Finish"/>
    public void Finish()
    {
        _disk.Finish();
        if (Volatile.Read(ref _hasForbiddenFiles))
        {
            _log.NotForgotten(_folder, "the agent stops before the disk has deleted them");
        }
    }

    /// <summary>Null: the request was never made, or its answer was not kept.</summary>
    public async Task<T?> RecallAsync<T>(
        string kind,
        IMessage question,
        MessageParser<T> parser,
        CancellationToken cancellation
    )
        where T : class, IMessage<T>
    {
        var (path, era) = (PathOf(kind, question), Era);
        var found = Find(path);
        if (found.Waiting is not null)
        {
            // A newer answer may replace this one during the wait, so the call must not keep its bytes.
            found = default;
            using var permit = await Parsing.AcquireAsync(path, cancellation);
            found = Find(path);
            if (found.Waiting is not null)
            {
                return _encoding.Decode(found.Waiting, parser);
            }
        }

        if (!found.IsOnDisk)
        {
            return null;
        }

        var reading = _files.GetValueOrDefault(path) > AnswerThrottle.UsualBytes ? _readingLong : _reading;
        var readPermit = await reading.AcquireAsync(path, cancellation);
        var answer = await ReadAsync(path, parser, readPermit).WaitAsync(cancellation);
        return era == Era ? answer : null;
    }

    /// <summary>
    /// The same for a caller that can ask the servers instead. A slow disk gives it null. Concurrent callers share the
    /// answer, so they must not change it.
    /// </summary>
    public Task<T?> RecallSoonAsync<T>(
        string kind,
        IMessage question,
        MessageParser<T> parser,
        CancellationToken cancellation
    )
        where T : class, IMessage<T>
    {
        var path = PathOf(kind, question);
        lock (_lock)
        {
            if (_recalling.GetValueOrDefault(path) is not Task<T?> shared)
            {
                _recalling[path] = shared = Task.Run(RecallInTimeAsync, CancellationToken.None);
            }

            return shared.WaitAsync(cancellation);
        }

        async Task<T?> RecallInTimeAsync()
        {
            using var timeLimit = new CancellationTokenSource();
            timeLimit.CancelAfter(
                _isSlow && Volatile.Read(ref _reads) >= _reading.Class.Concurrency ? TimeSpan.Zero : SoonMax
            );
            try
            {
                return await RecallAsync(kind, question, parser, timeLimit.Token);
            }
            catch (OperationCanceledException)
            {
                _isSlow = true;
                return null;
            }
            finally
            {
                lock (_lock)
                {
                    _recalling.Remove(path);
                }
            }
        }
    }

    /// <summary>The same for the start of the agent. It blocks its thread while the disk hangs.</summary>
    public T? Recall<T>(string kind, IMessage question, MessageParser<T> parser)
        where T : class, IMessage<T> => Read(PathOf(kind, question), parser);

    private (byte[]? Waiting, bool IsOnDisk) Find(string path)
    {
        lock (_lock)
        {
            return _waiting.TryGetValue(path, out var waiting)
                ? (waiting, false)
                : (null, !_hasForbiddenFiles && _files.ContainsKey(path));
        }
    }

    /// <summary>A read cannot be cancelled, so it keeps its thread and its permit when its caller leaves.</summary>
    private async Task<T?> ReadAsync<T>(string path, MessageParser<T> parser, Permit permit)
        where T : class, IMessage<T>
    {
        Interlocked.Increment(ref _reads);
        try
        {
            return await Task.Factory.StartNew(
                () => Read(path, parser),
                CancellationToken.None,
                TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously,
                TaskScheduler.Default
            );
        }
        finally
        {
            _isSlow = false;
            Interlocked.Decrement(ref _reads);
            permit.Dispose();
        }
    }

    private T? Read<T>(string path, MessageParser<T> parser)
        where T : class, IMessage<T>
    {
        try
        {
            lock (_lock)
            {
                if (_waiting.TryGetValue(path, out var waiting) || _hasForbiddenFiles)
                {
                    return waiting is null ? null : _encoding.Decode(waiting, parser);
                }
            }

            var bytes = File.ReadAllBytes(path);
            var content = bytes.AsSpan(Math.Min(SHA256.HashSizeInBytes, bytes.Length));
            if (
                bytes.Length < SHA256.HashSizeInBytes
                || !SHA256.HashData(content).AsSpan().SequenceEqual(bytes.AsSpan(0, SHA256.HashSizeInBytes))
            )
            {
                return null;
            }

            lock (_lock)
            {
                _recalled.Add(path);
            }

            return _encoding.Decode(content, parser);
        }
        catch (Exception error)
            when (error
                    is IOException
                        or UnauthorizedAccessException
                        or InvalidProtocolBufferException
                        or CryptographicException
            )
        {
            return null;
        }
    }

    /// <summary>Requires the lock.</summary>
    private void BeginEra()
    {
        _deletions++;
        _era++;
        _waiting.Clear();
        _refused.Clear();
        _recalled.Clear();
        _recalling.Clear();
        _hasForbiddenFiles = _isRetryDue = true;
    }

    /// <summary>Requires the lock.</summary>
    /// <param name="bytes">The new answer. Null deletes the file.</param>
    private void Change(string path, byte[]? bytes)
    {
        _recalling.Remove(path);
        var wasWaiting = _waiting.Remove(path);
        if (
            _waiting.Count < FilesMax
            && (bytes?.Length ?? 0) + _waiting.Values.Sum(static one => one?.LongLength ?? 0) <= _waitingBytesMax
        )
        {
            _waiting[path] = bytes;
        }
        else if (
            wasWaiting || (_files.ContainsKey(path) && (bytes is null || !IsWritten(path, SHA256.HashData(bytes))))
        )
        {
            _waiting[path] = null;
        }
    }

    private bool IsWritten(string path, byte[] hash) =>
        _written.TryGetValue(path, out var before) && before.AsSpan().SequenceEqual(hash);

    private void WriteWaiting()
    {
        List<string> paths;
        int? newEra;
        lock (_lock)
        {
            paths = [.. _waiting.Keys.Where(path => _isRetryDue || !_refused.Contains(path))];
            newEra = _hasForbiddenFiles && _isRetryDue ? _era : null;
            _isRetryDue = false;
        }

        if (newEra is { } era)
        {
            var problem = DeleteAll();
            lock (_lock)
            {
                _hasForbiddenFiles = problem is not null || era != _era;
            }

            if (problem is not null && _reportedEra != era)
            {
                _reportedEra = era;
                _log.NotForgotten(_folder, problem);
            }
        }

        paths.ForEach(Save);
    }

    private void Save(string path)
    {
        byte[]? bytes;
        lock (_lock)
        {
            if (_hasForbiddenFiles || !_waiting.TryGetValue(path, out bytes))
            {
                return;
            }
        }

        try
        {
            if (bytes is null)
            {
                Delete(path);
            }
            else
            {
                Write(path, bytes);
            }

            lock (_lock)
            {
                _refused.Remove(path);

                // A newer change may have come meanwhile.
                if (!_hasForbiddenFiles && _waiting.GetValueOrDefault(path) == bytes)
                {
                    _waiting.Remove(path);
                }
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            _written.TryRemove(path, out _);
            lock (_lock)
            {
                if (_waiting.ContainsKey(path) && _refused.Add(path))
                {
                    _log.NotRemembered(path, error.Message);
                }
            }
        }
    }

    private void Write(string path, byte[] bytes)
    {
        RestoreFolder();
        var hash = SHA256.HashData(bytes);
        if (IsWritten(path, hash))
        {
            return;
        }

        var length = hash.Length + bytes.Length;
        if (!HasRoom(isNew: !File.Exists(path), length - _files.GetValueOrDefault(path)))
        {
            // An older version would stay for ever.
            Delete(path);
            return;
        }

        // The checksum comes first, so a file that a crash left incomplete is recognised.
        LocalFiles.Replace(
            path,
            file =>
            {
                file.Write(hash);
                file.Write(bytes);
            },
            flush: false,
            isOnlyWriter: true
        );
        _files[path] = length;
        _written[path] = hash;
    }

    /// <summary>Returns why files may be left, or null. A file that stays does not keep the others.</summary>
    private string? DeleteAll()
    {
        string? problem = null;
        Try(() =>
        {
            RestoreFolder();
            Array.ForEach(Directory.GetFiles(_folder), file => Try(() => File.Delete(file)));
        });
        _files.Clear();
        _written.Clear();
        return problem;

        void Try(Action step)
        {
            try
            {
                step();
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                problem = error.Message;
            }
        }
    }

    /// <summary>Whether an answer may be stored. Answers that this run has not needed make room for it.</summary>
    private bool HasRoom(bool isNew, long addedBytes)
    {
        if (!Fits())
        {
            _old ??= new(
                new DirectoryInfo(_folder)
                    .EnumerateFiles()
                    .OrderBy(static file => file.LastWriteTimeUtc)
                    .Select(static file => file.FullName)
            );
            while (!Fits() && _old.TryDequeue(out var path))
            {
                lock (_lock)
                {
                    if (_written.ContainsKey(path) || _recalled.Contains(path) || !_waiting.TryAdd(path, null))
                    {
                        continue;
                    }
                }

                Save(path);
            }
        }

        return Fits();

        bool Fits() =>
            isNew ? _files.Count < FilesMax && Total() <= BytesMax / 2 : addedBytes <= 0 || Total() <= BytesMax;

        long Total() => _files.Sum(static file => file.Value) + addedBytes;
    }

    /// <summary>Somebody may delete the folder to clear the answers while the agent runs.</summary>
    private void RestoreFolder()
    {
        if (!Directory.Exists(_folder))
        {
            LocalFiles.CreatePrivateDirectory(_folder);
            _written.Clear();
            _files.Clear();
        }
    }

    private void Delete(string path)
    {
        _written.TryRemove(path, out _);
        lock (_lock)
        {
            _recalled.Remove(path);
        }

        if (File.Exists(path))
        {
            File.Delete(path);
        }

        _files.TryRemove(path, out _);
    }

    /// <summary>The file of an answer. The request's own hash is no safe key, because it easily collides.</summary>
    public string PathOf(string kind, IMessage question)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(System.Text.Encoding.UTF8.GetBytes(kind + "\0"));
        hash.AppendData(Bytes(question));
        return Path.Combine(_folder, Convert.ToHexStringLower(hash.GetHashAndReset()));
    }

    /// <summary>The same bytes for equal messages, also if they contain maps.</summary>
    private static byte[] Bytes(IMessage message)
    {
        using var stream = new MemoryStream();
        using (var output = new CodedOutputStream(stream, leaveOpen: true) { Deterministic = true })
        {
            message.WriteTo(output);
        }

        return stream.ToArray();
    }
}
