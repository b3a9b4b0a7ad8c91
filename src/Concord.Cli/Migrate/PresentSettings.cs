using Concord.Cli.Config;
using Concord.Client.Configs;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Planning;
using Concord.Protocol.V1;

namespace Concord.Cli.Migrate;

/// <summary>The documents that Concord has before a migration. They count, because services will get them.</summary>
internal sealed class PresentSettings(Dictionary<ConfigPath, ConfigDocument> documents, bool acceptsForeignNames)
{
    /// <summary>Some of the documents are the author's drafts, and are not served yet.</summary>
    public bool HasDrafts { get; private init; }

    public Dictionary<ConfigPath, ConfigDocument> Published { get; private init; } = [];

    public static async Task<PresentSettings> ReadAsync(Invocation call, CancellationToken stop)
    {
        var present = await call.PatientClient.Bulk.ExportConfigsAsync(
            new() { WithDrafts = true },
            cancellationToken: stop
        );

        // The publish command leaves out the drafts of others.
        var own = await DraftTargets.OwnAsync(call.PatientClient, call.Author, stop);
        var drafted = present
            .Drafts.Select(ConfigsMapping.ToRecord)
            .IntersectBy(own, static one => one.Path)
            .Select(static one => (one.Path, one.Document));
        var published = present.Applications.SelectMany(
            static one => one.Documents,
            static (_, one) => (Path: one.Id.ToRecord(), Document: (ConfigurationDocument?)one.Document.ToRecord())
        );
        var documents = new Dictionary<ConfigPath, ConfigDocument>();
        foreach (var (path, document) in drafted.UnionBy(published, static one => one.Path))
        {
            if (document is not null)
            {
                documents[path.ToModel()] = document.ToModel() with { IsReleased = true };
            }
        }

        return new(documents, present.AcceptsForeignNames)
        {
            HasDrafts = drafted.Any(),
            Published = published.ToDictionary(
                static one => one.Path.ToModel(),
                static one => one.Document!.ToModel() with { IsReleased = true }
            ),
        };
    }

    /// <summary>What clients get now.</summary>
    public PresentSettings WithoutDrafts() => new(Published, acceptsForeignNames) { Published = Published };

    public IEnumerable<string> SecretKeysOf(ConfigPath path) =>
        documents.TryGetValue(path, out var document) && SecretMask.IsIn(document.Content)
            ? FlatSettings
                .Of(document.Parse(path.Name))
                .Where(static one => SecretMask.IsIn(one.Value.Text))
                .Select(static one => one.Key)
            : [];

    /// <summary>Each plan needs its own, because it puts its documents there.</summary>
    public TargetState ToState()
    {
        var state = new TargetState
        {
            AcceptsForeignNames = acceptsForeignNames,
            Unpublished = documents.Keys.Except(Published.Keys).ToHashSet(),
        };
        foreach (var (path, document) in documents)
        {
            state.Put(path, document);
        }

        return state;
    }

    public TargetState With(IEnumerable<PlannedDocument> planned)
    {
        var state = ToState();
        foreach (var one in planned)
        {
            state.Put(one.Path, one.Document);
        }

        return state;
    }

    /// <summary>
    /// Some of the plan's applications exist, but no foreign name refers to any of them. So the same export may have
    /// been migrated without names.
    /// </summary>
    public bool MayBeMerged(MigrationPlan plan)
    {
        if (plan.Names.Count == 0)
        {
            return false;
        }

        var applications = plan.Documents.Select(static one => one.Path.Application).ToHashSet();
        var named = ToState().NameLists().Values.SelectMany(static names => names).SelectMany(static one => one.Parts);
        return documents.Keys.Any(path => applications.Contains(path.Application))
            && !named.Any(part => applications.Contains(part.Path.Application));
    }
}
