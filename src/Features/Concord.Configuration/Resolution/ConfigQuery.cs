using Concord.Configuration.Model;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using ProgramRestarts = Concord.Protocol.V1.ProgramRestarts;

namespace Concord.Configuration.Resolution;

/// <summary>The view that a caller asks for, and the instance that will use it.</summary>
/// <param name="Instance">Null for a caller that does not identify itself. It always gets the stable release.</param>
public sealed record ConfigQuery(ViewKey Key, InstanceIdentity? Instance = null)
{
    /// <summary>The caller gets the types of values, so a release that turns "1" into 1 is a change for it.</summary>
    public bool IsTyped { get; init; }

    /// <summary>The caller validates a document in this format, which it cannot get for unpublished settings.</summary>
    public ConfigFormat? QuestionFormat { get; init; }

    /// <summary>A client of another system gets these documents instead of the merged view.</summary>
    public NamedParts Parts { get; init; } = NamedParts.None;

    /// <summary>A canary of parts has its own version, because its view may equal the stable one.</summary>
    public string VersionOf(ResolvedView view)
    {
        var version = IsTyped ? view.TypedVersion : view.Version;
        return view.Key.Staged == 0 || Parts.IsEmpty ? version : $"{version}{view.Key.Staged:x8}";
    }
}

/// <summary>An instance, as it describes itself.</summary>
/// <param name="Id">The same in all its requests, at every member.</param>
public sealed record InstanceIdentity(string Id, string Host, int ProcessId, string Client)
{
    /// <summary>The same for the instance and its successor after a restart. Empty if it names none.</summary>
    public string Workload
    {
        get;
        init => field = Cut(value);
    } = "";

    /// <summary>Identifies the code that validates its settings. Empty if it answers no questions.</summary>
    public string Validator
    {
        get;
        init => field = Cut(value);
    } = "";

    /// <summary>Set for a program under <c>concord run --restart</c>, which each change restarts.</summary>
    public ProgramRestarts ProgramRestarts { get; init; }

    /// <summary>The description is kept while the instance is listed, so its length is limited.</summary>
    public static InstanceIdentity From(string id, string host, int processId, string client) =>
        new(Cut(id), Cut(host), processId, Cut(client));

    /// <summary>For protocols without names. All their clients at one address count as one instance.</summary>
    public static InstanceIdentity At(string address, string client) => From($"{client}@{address}", address, 0, client);

    /// <summary>A host is a workload of its own for each environment that runs on it.</summary>
    internal string? WorkloadIn(ViewKey view) =>
        Workload.Length == 0 ? null : $"{view.Application}/{view.Environment}/{Workload}";

    /// <summary>Only rollouts with restarts choose workloads. The others choose processes.</summary>
    internal bool IsAmong(CanarySet canaries, long release, ViewKey view) =>
        canaries.Contains(CanarySet.KeyOf(release, Id))
        || (WorkloadIn(view) is { } workload && canaries.Contains(CanarySet.KeyOf(release, workload)));

    private static string Cut(string text) => text[..Math.Min(text.Length, ConfigLimits.AuthorCharacters)];
}
