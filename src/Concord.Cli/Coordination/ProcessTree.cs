using System.Globalization;
using System.Text;

namespace Concord.Cli.Coordination;

/// <summary>
/// Finds a command and all processes that it has started, even those that run on their own by now. Such a process has
/// another parent, but its environment still contains the name of the lock, or an earlier search has found it.
/// Only Linux tells us that much about its processes. Not thread-safe.
/// </summary>
/// <param name="command">The process id of the command.</param>
/// <param name="variable">A variable of the environment that the command was started with, as <c>NAME=VALUE</c>. No
/// other command has it.</param>
internal sealed class ProcessTree(int command, string variable)
{
    private const string Processes = "/proc";

    /// <summary>The place of the start time among the fields after the name, see proc_pid_stat(5).</summary>
    private const int StartField = 19;

    /// <summary>The result of the last search, with start times because the system uses ids again.</summary>
    private HashSet<(int Id, string Start)> _found = [];

    public static bool CanBeFound => OperatingSystem.IsLinux();

    /// <summary>Returns the ids of the processes that still run.</summary>
    public IReadOnlyList<int> Find()
    {
        var all = new Dictionary<int, (int Parent, string Start)>();
        foreach (var directory in Directory.EnumerateDirectories(Processes))
        {
            if (
                int.TryParse(Path.GetFileName(directory), NumberStyles.None, CultureInfo.InvariantCulture, out var id)
                && StatusOf(id) is { } status
            )
            {
                all.Add(id, status);
            }
        }

        var mark = Encoding.UTF8.GetBytes(variable + "\0");
        var family = all
            .Keys.Where(id => id == command || _found.Contains((id, all[id].Start)) || IsMarked(id, mark))
            .ToHashSet();
        var size = 0;
        while (size < family.Count)
        {
            size = family.Count;
            family.UnionWith(
                all.Where(one => family.Contains(one.Value.Parent)).Select(static one => one.Key).ToList()
            );
        }

        _found = [.. family.Select(id => (id, all[id].Start))];
        return [.. family];
    }

    /// <summary>Null if the process has ended, even if its parent has not collected the exit code yet.</summary>
    private static (int Parent, string Start)? StatusOf(int id)
    {
        // "id (name) state parent …", where the name may contain any character.
        var text = Encoding.UTF8.GetString(Read(id, "stat"));
        var fields = text[(text.LastIndexOf(')') + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return fields is [not ("Z" or "X"), var parent, ..]
            ? (int.Parse(parent, CultureInfo.InvariantCulture), fields[StartField])
            : null;
    }

    private static bool IsMarked(int id, byte[] mark)
    {
        var environment = Read(id, "environ").AsSpan();
        var at = environment.IndexOf(mark);
        return at == 0 || (at > 0 && environment[at - 1] == 0);
    }

    /// <summary>Empty if the process has ended, or belongs to somebody else.</summary>
    private static byte[] Read(int id, string file)
    {
        try
        {
            return File.ReadAllBytes($"{Processes}/{id.ToString(CultureInfo.InvariantCulture)}/{file}");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
