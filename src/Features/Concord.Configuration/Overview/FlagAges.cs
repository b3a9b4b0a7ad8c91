using System.Security.Cryptography;
using System.Text;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Overview;

/// <summary>When a flag was created and changed, from the history of the documents that define it.</summary>
internal sealed class FlagAges(ConfigState state)
{
    private const string Presence = "presence:";
    private const string Definition = "definition:";
    private const string Rules = "rules:";

    private static readonly FactReader Reader = FactsOf;

    /// <summary>These fields do not change what a user gets.</summary>
    private static readonly HashSet<string> Notes = new(["description", "display_name", "telemetry"], KeyText.Identity);

    private readonly ReleaseTimes _times = new(state);

    public Since? Created(IEnumerable<PublishedHead> heads, string flag) =>
        Find(heads, Presence + flag, withRemoved: false).MinBy(static one => one.TimeUnixMs);

    public Since? Changed(IEnumerable<PublishedHead> heads, string flag) =>
        Find(heads, Definition + flag, withRemoved: true).MaxBy(static one => one.TimeUnixMs);

    public Since? RulesChanged(IEnumerable<PublishedHead> heads, string flag) =>
        Find(heads, Rules + flag, withRemoved: true).MaxBy(static one => one.TimeUnixMs);

    /// <summary>The facts of a removed entry are empty.</summary>
    private static Dictionary<string, string> FactsOf(
        ConfigPath path,
        ConfigDocument? document,
        IEnumerable<string> known
    )
    {
        var facts = known.ToDictionary(static name => name, static _ => "", KeyText.Identity);
        var entries = KeyHistory
            .Settings(path, document)
            .OrderBy(static one => one.Key, StringComparer.Ordinal)
            .GroupBy(static one => FlagDocuments.EntryOf(one.Key), KeyText.Identity);
        foreach (var entry in entries)
        {
            facts[Presence + entry.Key] = "present";
            facts[Definition + entry.Key] = Hash(entry);
            if (entry.Where(static one => !IsNote(one.Key)).ToList() is [_, ..] rules)
            {
                facts[Rules + entry.Key] = Hash(rules);
            }
        }

        return facts;
    }

    private static bool IsNote(string key) => key.Split(KeyText.Separator) is [_, var name, ..] && Notes.Contains(name);

    private static string Hash(IEnumerable<KeyValuePair<string, Documents.Merging.Written>> settings)
    {
        var text = string.Join('\n', settings.Select(static one => $"{one.Key}={one.Value.Text}"));
        return Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }

    private IEnumerable<Since> Find(IEnumerable<PublishedHead> heads, string name, bool withRemoved) =>
        from head in heads
        let fact = state.Facts.Of(state, head, Reader).GetValueOrDefault(name)
        where fact is not null && (withRemoved || fact.Value.Length > 0)
        select _times.Of(head.Path, fact);
}
