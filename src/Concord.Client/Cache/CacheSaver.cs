using Microsoft.Extensions.Logging;

namespace Concord.Client.Cache;

/// <summary>
/// Saves one file in the background. The files of all services share one thread outside of the pool. Hundreds of
/// services can change at once, and a slow disk would otherwise keep all threads from the calls. Thread-safe.
/// </summary>
/// <param name="save">Writes the newest content.</param>
internal sealed class CacheSaver(Action save, ILogger log)
{
    private static readonly Lock Gate = new();
    private static readonly LinkedList<(Action Save, TaskCompletionSource Done)> Waiting = [];
    private static bool _hasThread;

    private LinkedListNode<(Action Save, TaskCompletionSource Done)>? _last;

    /// <summary>Returns at once. A write that still waits covers this change too.</summary>
    public void Request()
    {
        lock (Gate)
        {
            if (!_hasThread)
            {
                new Thread(Run) { IsBackground = true, Name = "concord cache" }.UnsafeStart();
                _hasThread = true;
            }

            if (_last?.List is null)
            {
                _last = Waiting.AddLast((Save, new(TaskCreationOptions.RunContinuationsAsynchronously)));
            }
        }
    }

    /// <summary>Completes when all changes so far are written. This file goes before the others.</summary>
    public Task FlushAsync()
    {
        lock (Gate)
        {
            if (_last?.List is not null)
            {
                Waiting.Remove(_last);
                Waiting.AddFirst(_last);
            }

            return _last?.Value.Done.Task ?? Task.CompletedTask;
        }
    }

    /// <summary>Writes on this thread. The service does not depend on the file, so a failure is only logged.</summary>
    public void Save()
    {
        try
        {
            save();
        }
        catch (Exception error)
        {
            ClientLog.CacheSaveFailed(log, error);
        }
    }

    private static void Run()
    {
        while (Take() is var (write, done))
        {
            try
            {
                write();
                done.SetResult();
            }
            catch (Exception error)
            {
                // The log itself has failed. An exception on this thread would end the process.
                done.SetException(error);
            }
        }
    }

    private static (Action Save, TaskCompletionSource Done)? Take()
    {
        lock (Gate)
        {
            if (Waiting.First is not { } first)
            {
                _hasThread = false;
                return null;
            }

            Waiting.Remove(first);
            return first.Value;
        }
    }
}
