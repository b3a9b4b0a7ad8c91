namespace Concord.Documents.Model;

/// <summary>A key that two people changed to different values. Null means that the key is not there.</summary>
/// <param name="Key">Empty for the whole configuration: one of them withdrew it, or the texts cannot be
/// merged.</param>
public sealed record KeyCollision(string Key, string? Before, string? Theirs, string? Yours)
{
    /// <summary>The change that a merge of the texts would lose, for people.</summary>
    public string? Loss { get; init; }

    /// <summary>The length of the key and of all its values.</summary>
    public long Characters => Key.Length + (Before?.Length ?? 0) + (Theirs?.Length ?? 0) + (Yours?.Length ?? 0);

    public override string ToString() =>
        Key.Length > 0 ? $"'{Key}' is {Shown(Theirs)} there and {Shown(Yours)} in yours"
        : Loss is not null ? $"the two texts cannot be merged without losing {Loss}"
        : Theirs is not null && Yours is not null ? "the two texts cannot be merged"
        : $"it is {Theirs ?? "withdrawn"} there and {Yours ?? "withdrawn"} in yours";

    private static string Shown(string? value) => value is null ? "not set" : $"'{ConfigNames.Shorten(value)}'";
}
