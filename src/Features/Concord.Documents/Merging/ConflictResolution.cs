namespace Concord.Documents.Merging;

/// <summary>
/// What a writer decides after a collision: whose value is used, key by key. A key stands for everything above and
/// below it too, because collisions are about whole branches. The empty key is the whole document.
/// </summary>
/// <param name="Mine">Keys that get the value of the writer.</param>
/// <param name="Theirs">Keys that get the value of the other person.</param>
public sealed record ConflictResolution(IReadOnlyCollection<string> Mine, IReadOnlyCollection<string> Theirs)
{
    public static ConflictResolution None { get; } = new([], []);
}
