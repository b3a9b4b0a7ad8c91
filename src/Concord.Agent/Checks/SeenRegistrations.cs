using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Concord.Checks;
using Concord.Shared.Files;

namespace Concord.Agent.Checks;

/// <summary>
/// Remembers on disk which checked instances were registered through this agent. Any client that may register can claim
/// to use this agent. Only instances that were really registered through it may be checked at the host's own addresses.
/// Thread-safe.
/// </summary>
internal sealed class SeenRegistrations
{
    /// <summary>
    /// The limit equals the number of instances that an agent checks. Entries live longer than their instances, so a
    /// new entry replaces the least recently used one. It does not simply replace the oldest entry, because that may
    /// belong to a database that has run since the host was set up.
    /// </summary>
    private const int Max = CheckTable.InstancesMax;

    private readonly string _path;
    private readonly AgentLog _log;
    private readonly DiskWriter _disk;
    private readonly Lock _lock = new();
    private readonly Dictionary<(string Service, string Id), Entry> _entries = [];

    /// <summary>For the entries that this run has needed: the number of the last use.</summary>
    private readonly Dictionary<(string Service, string Id), long> _used = [];
    private long _uses;

    /// <summary>The file lacks a change.</summary>
    private bool _isNews;
    private bool _hasFailed;

    public SeenRegistrations(AgentOptions options, AgentLog log)
    {
        _path = Path.Combine(options.DataDir, "registrations.json");
        _log = log;
        _disk = new(Write, log);
        try
        {
            foreach (
                var one in JsonSerializer.Deserialize(
                    File.ReadAllBytes(_path),
                    SeenRegistrationsJson.Default.IReadOnlyListEntry
                ) ?? []
            )
            {
                _entries[(one.Service, one.Id)] = one;
            }
        }
        catch (Exception error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            // The first run.
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or JsonException)
        {
            log.NotRecalled(_path, error.Message);
        }
    }

    /// <param name="service">Upper or lower case; the servers use lower case.</param>
    public void Note(string service, string id, long generation)
    {
        lock (_lock)
        {
            var key = (Service: service.ToLowerInvariant(), Id: id);
            var entry = new Entry(key.Service, id, generation);
            if (_entries.GetValueOrDefault(key) == entry)
            {
                return;
            }

            (_entries[key], _used[key]) = (entry, ++_uses);
            if (_entries.Count > Max)
            {
                var unused = _entries.MinBy(one => (_used.GetValueOrDefault(one.Key), one.Value.Generation)).Key;
                _entries.Remove(unused);
                _used.Remove(unused);
            }

            _isNews = true;
        }

        _disk.Write();
    }

    /// <summary>
    /// Whether this check may reach the host's own addresses. The servers make its target from the registration, so
    /// the first check of a noted generation tells it. The generation alone is not enough: a restored store uses its
    /// numbers again, and may bring back an earlier registration with the same target.
    /// </summary>
    public bool Allows(string service, string id, long generation, CheckSpec check)
    {
        var target = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{check.Kind} {check.Target}")));
        lock (_lock)
        {
            if (!_entries.TryGetValue((service, id), out var seen))
            {
                return false;
            }

            if (seen.Target is null && seen.Generation == generation)
            {
                // It is written later, because thousands of checks may begin together.
                _entries[(service, id)] = seen = seen with { Target = target };
                _isNews = true;
            }

            if (seen.Target != target || generation > seen.Generation)
            {
                return false;
            }

            _used[(service, id)] = ++_uses;
            return true;
        }
    }

    /// <summary>Writes the file if it lacks a change.</summary>
    public void Retry()
    {
        if (Volatile.Read(ref _isNews))
        {
            _disk.Write();
        }
    }

    /// <inheritdoc cref="DiskWriter.Finish"/>
    public void Finish() => _disk.Finish();

    private void Write()
    {
        IReadOnlyList<Entry> entries;
        lock (_lock)
        {
            entries = [.. _entries.Values];
            _isNews = false;
        }

        try
        {
            LocalFiles.Replace(
                _path,
                file => JsonSerializer.Serialize(file, entries, SeenRegistrationsJson.Default.IReadOnlyListEntry),
                LocalFiles.Unrestricted,
                flush: false,
                isOnlyWriter: true
            );
            _hasFailed = false;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            if (!_hasFailed)
            {
                _log.NotRemembered(_path, error.Message);
            }

            (_isNews, _hasFailed) = (true, true);
        }
    }

    /// <param name="Target">A hash, because a URL may contain a secret. Null until the first check.</param>
    internal sealed record Entry(string Service, string Id, long Generation, string? Target = null);
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectRequiredConstructorParameters = true,
    RespectNullableAnnotations = true
)]
[JsonSerializable(typeof(IReadOnlyList<SeenRegistrations.Entry>))]
internal sealed partial class SeenRegistrationsJson : JsonSerializerContext;
