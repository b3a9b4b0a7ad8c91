namespace Concord.Migration.Input;

/// <summary>Reads what is checked out in a clone, as gitrepository-layout(5) describes it.</summary>
internal static class GitHead
{
    /// <returns>Null for what the folder does not record. A sparse checkout has only a part of its commit.</returns>
    public static (string? Branch, string? Commit) Of(string folder)
    {
        const string Start = "ref: refs/heads/";
        var head = Lines("HEAD").FirstOrDefault();
        var isSparse = Lines("config")
            .Concat(Lines("config.worktree"))
            .Any(static line => line.Trim().Equals("sparseCheckout = true", StringComparison.OrdinalIgnoreCase));
        if (head?.StartsWith(Start, StringComparison.Ordinal) != true)
        {
            return (null, isSparse ? null : head);
        }

        var branch = head[Start.Length..];
        var packed = Lines("packed-refs")
            .Select(static line => line.Split(' '))
            .Where(words => words[^1] == $"refs/heads/{branch}")
            .Select(static words => words[0]);
        return (branch, isSparse ? null : Lines($"refs/heads/{branch}").Concat(packed).FirstOrDefault());

        string[] Lines(string name) =>
            Path.Combine(folder, ".git", name) is var file && File.Exists(file) ? File.ReadAllLines(file) : [];
    }

    /// <summary>A hash of SHA-1 or SHA-256.</summary>
    public static bool IsCommit(string text) => text.Length is 40 or 64 && text.All(char.IsAsciiHexDigit);
}
