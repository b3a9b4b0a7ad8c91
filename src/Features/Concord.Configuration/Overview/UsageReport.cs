using Concord.Configuration.Delivery;
using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Shared.Conventions;
using Google.Protobuf;
using Presence = Concord.Protocol.V1.ListInstancesResponse.Types.Presence;
using Row = Concord.Protocol.V1.GetUsageResponse.Types.Row;

namespace Concord.Configuration.Overview;

/// <summary>Joins the keys of an environment with what its instances report about them, for one request.</summary>
internal sealed class UsageReport(ConfigState state, ViewResolver resolver)
{
    private const int KeysMax = 5_000;

    /// <summary>Each of these missing keys is compared with all unread ones.</summary>
    private const int SuggestionsMax = 200;

    private static readonly string[] Order = ["missing", "unused", "restart", "live", "unknown"];

    private readonly Dictionary<string, Row> _rows = new(KeyText.Identity);
    private readonly HashSet<string> _set = new(KeyText.Identity);

    public GetUsageResponse Read(ConfigStore store, FleetInstances instances, GetUsageRequest request)
    {
        var application = ConfigNames.Application(request.Application, "application");
        var environment = state.Spelled(application, ConfigNames.Environment(request.Environment, "environment"));
        state.Rights.RequireSome(application, environment);
        Existence.RequireServed(state, application, environment);
        var fleet = new FleetSnapshot(state, instances, name => name == application);
        var connected = fleet
            .In(application, environment, withImporters: false)
            .Where(static one =>
                one.Status is { Presence: Presence.Connected, View: { Release: 0, Names: not [FlagDocuments.Name] } }
            )
            .Select(fleet.Shown)
            .ToList();
        var whole = new ViewSelection(state, new(ViewKey.OfAll(state, application, environment)));
        Add(whole, []);
        foreach (var family in connected.GroupBy(static one => one.Status.View.WithStaged(0).With(Labels.Empty)))
        {
            var plain = new ViewSelection(state, new(family.Key));
            foreach (var same in family.GroupBy(one => plain.KeyFor(new(family.Key.With(one.Labels)))))
            {
                Add(new(state, new(same.Key)), same.Select(static one => one.Status.Usage));
            }
        }

        // Importers read these keys too, and so may the instances of a silent member.
        var isComplete =
            fleet.Silent.Count == 0
            && !instances
                .WithAbsent((_, imports) => imports.Any(one => one.Application == application))
                .All.Exists(one => Reach.AreSame(one.Status.View.Environment, environment));
        var rows = Judge(
            StoredSchema.NeedingRestart(state, whole.Layers.Scopes.Select(static one => one.Application), _set),
            isComplete
        );
        return new()
        {
            Keys = { store.Retain(rows.Take(KeysMax), static row => 128 + (4 * row.Key.Length)) },
            More = rows.Count > KeysMax,
            Instances = connected.DistinctBy(static one => one.Status.Instance.Id).Count(),
            Reporting = connected
                .Where(static one => one.Status.Usage is not null)
                .DistinctBy(static one => one.Status.Instance.Id)
                .Count(),
            Silent = { fleet.Silent },
        };
    }

    private void Add(ViewSelection view, IEnumerable<ByteString?> usages)
    {
        var keys = FlagSet.OtherSettings(resolver.Inspect(state, view)).Select(static one => one.Key).ToList();
        _set.UnionWith(keys);
        keys.ForEach(key => RowOf(key));
        foreach (
            var same in usages.GroupBy<ByteString?, ByteString?>(static one => one, ReferenceEqualityComparer.Instance)
        )
        {
            state.Checkpoint();
            var (read, count) = (new ReadKeys(same.Key), same.Count());
            foreach (var row in keys.Union(read.Missing, KeyText.Identity).Select(RowOf))
            {
                var use = read.Of(row.Key);
                row.Live += use == KeyUse.Live ? count : 0;
                row.AtStart += use == KeyUse.AtStart ? count : 0;
                row.Unread += use == KeyUse.Unread ? count : 0;
                row.Unknown += use == KeyUse.Unknown ? count : 0;
            }
        }
    }

    private List<Row> Judge(HashSet<string> declared, bool isComplete)
    {
        foreach (var row in _rows.Values)
        {
            row.Declared = declared.Contains(row.Key);
            row.Use = row switch
            {
                _ when !_set.Contains(row.Key) => "missing",
                { Live: 0, AtStart: 0, Unknown: 0, Unread: > 0 } when isComplete => "unused",
                { AtStart: > 0 } or { Declared: true } => "restart",
                { Live: > 0, Unknown: 0 } when isComplete => "live",
                _ => "unknown",
            };
        }

        List<Row> rows =
        [
            .. _rows
                .Values.OrderBy(static row => Array.IndexOf(Order, row.Use))
                .ThenBy(static row => row.Key, KeyText.ByteOrder),
        ];
        var unread = _set.Where(key => _rows[key] is { Live: 0, AtStart: 0 }).ToList();
        foreach (var row in rows.TakeWhile(static row => row.Use == "missing").Take(SuggestionsMax))
        {
            row.Similar = NearestName.Of(row.Key, unread, state.Checkpoint) ?? "";
        }

        return rows;
    }

    private Row RowOf(string key) => _rows.TryGetValue(key, out var row) ? row : _rows[key] = new() { Key = key };
}
