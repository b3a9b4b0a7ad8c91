using Concord.Admission;
using Concord.Documents.Model;

namespace Concord.Documents.Formats;

/// <summary>
/// Limits how many long texts of TOML have a syntax tree at the same time. Reads, edits, new subscriptions, followed
/// views and messages to Redis clients all work at once. Each tree may take some 50 MB in one step, so their trees
/// together would fill a small heap.
/// </summary>
/// <remarks>A caller blocks its thread while it waits. These are few, because their own places limit them.</remarks>
public static class TomlTrees
{
    /// <summary>The tree of such a text has at most some 10 MB, so it takes no place.</summary>
    internal const int FewCharacters = 32 * 1024;

    public static int Count { get; } = ResourceLimits.ConfigCalls(ProcessLimits.MemoryBytes);

    internal static SemaphoreSlim Places { get; } = new(Count);

    /// <param name="work">It parses the text. It must not keep the tree or call this method.</param>
    public static T InPlace<T>(string text, Func<T> work)
    {
        if (text.Length <= FewCharacters)
        {
            return work();
        }

        // Only the asynchronous wait keeps the order of the callers. It also lets the pool replace this thread.
        Places.WaitAsync().GetAwaiter().GetResult();
        try
        {
            LongWork.Step();
            return work();
        }
        finally
        {
            Places.Release();
        }
    }
}
