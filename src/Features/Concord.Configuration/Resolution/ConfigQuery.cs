using Concord.Documents.Model;

namespace Concord.Configuration.Resolution;

/// <summary>The view that a caller asks for, and the instance that will use it.</summary>
/// <param name="Instance">Null for a caller that does not identify itself. It always gets the stable release.</param>
public sealed record ConfigQuery(ViewKey Key, InstanceIdentity? Instance = null)
{
    /// <summary>The caller gets the types of values, so a release that turns "1" into 1 is a change for it.</summary>
    public bool IsTyped { get; init; }

    public string VersionOf(ResolvedView view) => IsTyped ? view.TypedVersion : view.Version;
}

/// <summary>An instance, as it describes itself.</summary>
/// <param name="Id">The same in all its requests, at every member.</param>
public sealed record InstanceIdentity(string Id, string Host, int ProcessId, string Client)
{
    /// <summary>The description is kept while the instance is listed, so its length is limited.</summary>
    public static InstanceIdentity From(string id, string host, int processId, string client) =>
        new(Cut(id), Cut(host), processId, Cut(client));

    /// <summary>For protocols without names. All their clients at one address count as one instance.</summary>
    public static InstanceIdentity At(string address, string client) => From($"{client}@{address}", address, 0, client);

    private static string Cut(string text) => text[..Math.Min(text.Length, ConfigLimits.AuthorCharacters)];
}
