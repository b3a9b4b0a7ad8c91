using System.Text;
using System.Text.Json;
using Concord.Admission;
using Concord.Api.Compatible;
using Concord.Api.Compatible.Apollo;
using Concord.Api.Compatible.Consul;
using Concord.Api.Compatible.Nacos;
using Concord.Api.Compatible.Spring;
using Concord.Configuration.Bulk;
using Concord.Configuration.Resolution;
using Concord.Documents.Model;
using Concord.Migration.Input;
using Concord.Migration.Model;
using Concord.Migration.Planning;
using Concord.Migration.Sources;
using Concord.Tests.Configs;
using Microsoft.AspNetCore.Http;

namespace Concord.Tests.Compatible;

/// <summary>
/// Migrates exports into a store in memory, and asks it through the adapters' code without a network.
/// </summary>
internal sealed class MigratedStore : IAsyncDisposable
{
    private readonly TargetState _state = new() { AcceptsForeignNames = true };
    private readonly SharedAnswers _answers;

    public MigratedStore() => _answers = new(Centre.Admission.Budget(MemoryPool.SharedAnswers));

    public ConfigCentre Centre { get; } = new();

    /// <summary>False migrates as the versions before foreign names did.</summary>
    public bool AcceptsNames
    {
        get => _state.AcceptsForeignNames;
        set => _state.AcceptsForeignNames = value;
    }

    public bool Forces { get; init; } = true;

    public Asker Asker { get; set; } = new(InstanceIdentity.At("10.0.0.1", "test"), Labels.Empty, KeyStyle.Java);

    /// <summary>Credentials become secrets.</summary>
    public async Task<MigrationPlan> MigrateAsync(
        string system,
        MigrationOptions options,
        params IEnumerable<(string Path, string Text)> files
    )
    {
        var export = new Export(
            "export",
            [.. files.Select(static file => new ExportFile(file.Path, () => Encoding.UTF8.GetBytes(file.Text)))]
        );
        options = options with { Earlier = _state.AsEarlierParts(isReplaced: Forces) };
        var plan = Planner.Plan(SourceSystems.Read(system, export, options), _state);
        var drafts = await new BulkDrafts(Centre.Store).PutAsync(
            [.. plan.Documents.Select(static one => new NewDraft(one.Path, one.Document, new(one.Credentials, [])))],
            "ann",
            isDryRun: false,
            force: Forces,
            default
        );
        string[] targets =
        [
            .. drafts
                .Where(static one => one.Effect != DraftEffect.AlreadyPublished)
                .Select(static one => $"{one.Path.Application}/{one.Path.Environment}")
                .Distinct(),
        ];
        if (targets.Length > 0)
        {
            // A later export may spell a key of an earlier one differently, which only Concord's own clients notice.
            await Centre.Releases.PublishAsync(
                [.. targets.Select(static target => ConfigCentre.Target(target))],
                new("ann", "") { Confirmed = Configuration.Model.Confirmations.Of("reread") },
                default
            );
        }

        return plan;
    }

    /// <summary>Leaves the lists of names as version 0.4 wrote them.</summary>
    public async Task RemoveDetailsAsync()
    {
        var lists = _state.NameLists().Keys;
        foreach (var path in lists)
        {
            var list = _state.Document(path)!;
            _state.Put(path, list with { Content = list.Content.Split("details:")[0] });
        }

        await new BulkDrafts(Centre.Store).PutAsync(
            [.. lists.Select(path => new NewDraft(path, _state.Document(path)!, new([], [])))],
            "ann",
            isDryRun: false,
            force: true,
            default
        );
        await Centre.PublishAsync([
            .. lists.Select(static path => $"{path.Application}/{path.Environment}").Distinct(),
        ]);
    }

    /// <returns>The warnings of the release.</returns>
    public async Task<IReadOnlyList<string>> SetAsync(string path, string key, string value)
    {
        await Centre.Drafts.EditAsync(ConfigCentre.Path(path), [new(key, value)], [], null, "ann", default);
        return (await Centre.PublishAsync(string.Join('/', path.Split('@')[0].Split('/')[..2]))).Warnings;
    }

    public string? Nacos(string space, string dataId, string group = "DEFAULT_GROUP") =>
        new NacosDataId(new(space, group, dataId, null), new(), Asker).Read(Reading())?.Text.Text;

    public string? NacosType(string space, string dataId) =>
        new NacosDataId(new(space, "DEFAULT_GROUP", dataId, null), new(), Asker).Read(Reading())?.Type;

    public string? EnvironmentOfInstances(string space) => Reading().Names.EnvironmentOfInstances(space);

    public JsonElement? Apollo(
        string environment,
        string appId,
        string name,
        string cluster = "default",
        string? dataCenter = null
    )
    {
        var key = ViewKey.From(
            ForeignNames.Application(appId),
            environment,
            [ForeignNames.Configuration(DocumentName.Parse(name).Stem)],
            [],
            ""
        );
        var asker = Asker with { Environment = environment };
        return new ApolloNamespace(appId, [cluster, dataCenter], name, key, asker).Read(Reading()) is { } found
            ? JsonElement.Parse(found.Text.Text)
            : null;
    }

    /// <summary>Highest first.</summary>
    public JsonElement Spring(string applications, string profiles, string label = "") =>
        JsonElement.Parse(
            new SpringRequest(applications.Split(','), profiles.Split(','), SpringLabel.Parse(label), "default", Asker)
            {
                IsNewest = true,
            }
                .Environment(Reading())
                .Sources.Text
        );

    /// <summary>The keys with this prefix.</summary>
    public List<(string Key, string Value)> Consul(string prefix, string? datacenter = null, string local = "default")
    {
        var http = new DefaultHttpContext
        {
            Request = { QueryString = new("?recurse"), RouteValues = { ["key"] = prefix } },
        };
        var body = new ConsulDocuments.Keys(new(new(http)), datacenter, local, Asker).Read(Reading()).Body;
        return
        [
            .. JsonElement
                .Parse(body ?? "[]"u8)
                .EnumerateArray()
                .Select(static one =>
                    (
                        one.GetProperty("Key").GetString()!,
                        Encoding.UTF8.GetString(Convert.FromBase64String(one.GetProperty("Value").GetString() ?? ""))
                    )
                ),
        ];
    }

    public ValueTask DisposeAsync()
    {
        _answers.Dispose();
        return Centre.DisposeAsync();
    }

    private Reading Reading()
    {
        var published = Centre.Reader.At(Centre.Keys, WorkDeadline.None);
        return new(published, published, _answers);
    }
}
