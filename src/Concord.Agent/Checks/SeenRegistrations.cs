using System.Text.Json;
using System.Text.Json.Serialization;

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
    private readonly Lock _lock = new();
    private readonly Dictionary<(string Service, string Id), long> _generations = [];

    /// <summary>For the entries that this run has needed: the number of the last use.</summary>
    private readonly Dictionary<(string Service, string Id), long> _used = [];
    private long _uses;

    public SeenRegistrations(AgentOptions options, AgentLog log)
    {
        _path = Path.Combine(options.DataDir, "registrations.json");
        _log = log;
        try
        {
            foreach (
                var one in JsonSerializer.Deserialize(
                    File.ReadAllBytes(_path),
                    SeenRegistrationsJson.Default.IReadOnlyListEntry
                ) ?? []
            )
            {
                _generations[(one.Service, one.Id)] = one.Generation;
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
            var key = (service.ToLowerInvariant(), id);
            if (_generations.GetValueOrDefault(key) == generation)
            {
                return;
            }

            (_generations[key], _used[key]) = (generation, ++_uses);
            if (_generations.Count > Max)
            {
                var unused = _generations.MinBy(one => (_used.GetValueOrDefault(one.Key), one.Value)).Key;
                _generations.Remove(unused);
                _used.Remove(unused);
            }

            Write();
        }
    }

    public bool Contains(string service, string id, long generation)
    {
        lock (_lock)
        {
            if (!_generations.TryGetValue((service, id), out var seen) || seen != generation)
            {
                return false;
            }

            _used[(service, id)] = ++_uses;
            return true;
        }
    }

    private void Write()
    {
        try
        {
            File.WriteAllBytes(
                _path + ".new",
                JsonSerializer.SerializeToUtf8Bytes(
                    [.. _generations.Select(static one => new Entry(one.Key.Service, one.Key.Id, one.Value))],
                    SeenRegistrationsJson.Default.IReadOnlyListEntry
                )
            );
            File.Move(_path + ".new", _path, overwrite: true);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            _log.NotRemembered(_path, error.Message);
        }
    }

    internal sealed record Entry(string Service, string Id, long Generation);
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectRequiredConstructorParameters = true,
    RespectNullableAnnotations = true
)]
[JsonSerializable(typeof(IReadOnlyList<SeenRegistrations.Entry>))]
internal sealed partial class SeenRegistrationsJson : JsonSerializerContext;
