using System.Collections.Concurrent;
using Concord.Extensions.Following;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;

namespace Concord.Extensions.Live;

/// <summary>
/// Knows what the present thread does with the configuration. An options object is made synchronously. So a
/// thread-static variable can show it new settings that nobody else sees, and can note what it reads.
/// </summary>
internal static class ReadScope
{
    [ThreadStatic]
    private static Stack<ReadSet>? _recording;

    [ThreadStatic]
    private static (ConfigFollower Follower, FollowedData Data)? _candidate;

    [ThreadStatic]
    private static Reload? _reload;

    public static bool IsJudging => _candidate is not null;

    public static bool IsRecording => _recording is { Count: > 0 };

    /// <summary>The change that the present thread announces. Null if another source has changed.</summary>
    public static Reload? CurrentReload => _reload;

    /// <summary>The settings that the present thread sees.</summary>
    public static FollowedData DataOf(ConfigFollower follower)
    {
        if (_candidate is { } candidate && candidate.Follower == follower)
        {
            return candidate.Data;
        }

        return _recording is { Count: > 0 } recording ? recording.Peek().SnapshotOf(follower) : follower.Data;
    }

    public static void NoteKey(ConfigFollower follower, string key)
    {
        if (!IsRecording)
        {
            return;
        }

        foreach (var reads in _recording!)
        {
            reads.AddKey(follower, key);
        }
    }

    public static void NoteSection(ConfigFollower follower, string? path)
    {
        foreach (var reads in _recording ?? [])
        {
            reads.AddSection(follower, path);
        }
    }

    public static void NoteReadsOf(ReadSet other)
    {
        foreach (var reads in _recording ?? [])
        {
            reads.UnionWith(other);
        }
    }

    /// <summary>Notes what a function reads, also for callers that record at the same time.</summary>
    public static (T Result, Exception? Error) Record<T>(ReadSet reads, Func<T> make)
        where T : class
    {
        var recording = _recording ??= [];
        recording.Push(reads);
        try
        {
            return (make(), null);
        }
        catch (Exception error)
        {
            return (null!, error);
        }
        finally
        {
            recording.Pop();
            if (recording.TryPeek(out var outer))
            {
                outer.NoteSourcesOf(reads);
            }
        }
    }

    /// <summary>Runs an action that sees the new settings of this follower.</summary>
    public static void WithCandidate(ConfigFollower follower, FollowedData candidate, Action action)
    {
        var (outer, recording) = (_candidate, _recording);
        (_candidate, _recording) = ((follower, candidate), null);
        try
        {
            action();
        }
        finally
        {
            (_candidate, _recording) = (outer, recording);
        }
    }

    /// <summary>Runs an action that announces changed keys.</summary>
    public static void WithReload(Reload reload, Action action)
    {
        // Listeners make new objects. These must not see the settings that the thread was bound to before.
        var (outer, recording) = (_reload, _recording);
        (_reload, _recording) = (reload, null);
        try
        {
            action();
        }
        finally
        {
            (_reload, _recording) = (outer, recording);
        }
    }
}

/// <summary>One change while it is announced in the process, on one thread.</summary>
internal sealed class Reload(ConfigFollower follower, IReadOnlySet<string> changedKeys)
{
    private readonly Dictionary<(object Monitor, string Name), int> _times = [];
    private readonly List<IChangeToken> _caused = [];

    /// <summary>The tokens for the next change of each configuration that has announced this one.</summary>
    private readonly ConcurrentQueue<IChangeToken> _later = new();
    private int _runningListeners;

    /// <summary>
    /// False if another source has changed meanwhile. A monitor may then get one announcement for both changes, so it
    /// must not skip any. A change that a listener makes is another one too.
    /// </summary>
    public bool IsAlone => _runningListeners == 0 && !_later.Any(static token => token.HasChanged);

    /// <summary>Runs an action that makes one provider announce the change. The action must not throw.</summary>
    public void Announce(IEnumerable<IConfiguration> configurations, Action action)
    {
        _later.Clear();

        // The newest callback of a token runs first, so these run before those of the monitors.
        List<IDisposable> callbacks = [];
        foreach (var configuration in configurations)
        {
            var token = configuration.GetReloadToken();
            _caused.Add(token);
            callbacks.Add(token.RegisterChangeCallback(_ => _later.Enqueue(configuration.GetReloadToken()), null));
        }

        ReadScope.WithReload(this, action);
        callbacks.ForEach(static callback => callback.Dispose());
    }

    /// <summary>The action must not throw.</summary>
    public void RunListeners(Action action)
    {
        _runningListeners++;
        action();
        _runningListeners--;
    }

    public bool HasCaused(IChangeToken change) => _caused.Contains(change);

    /// <summary>
    /// Counts an announcement to a monitor, and returns their number. Several tokens may announce the same change.
    /// </summary>
    public int Count(object monitor, string name) =>
        _times[(monitor, name)] = _times.GetValueOrDefault((monitor, name)) + 1;

    public bool Touches(ReadSet reads) => reads.IsTouchedBy(follower, changedKeys);
}
