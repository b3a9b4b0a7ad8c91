using System.Text.Json;
using Concord.Client.Configs;
using Concord.Migration.Comparing;
using Concord.Migration.Model;
using Concord.Migration.Planning;
using BulkDraft = Concord.Protocol.V1.PutDraftsResponse.Types.Entry;
using DraftEffect = Concord.Protocol.V1.PutDraftsResponse.Types.Effect;

namespace Concord.Cli.Migrate;

/// <param name="Effect">created, changed, alreadyDrafted or alreadyPublished.</param>
/// <param name="Secrets">The keys that this run marks as secret.</param>
/// <param name="Credentials">Those of them that it has taken for credentials.</param>
/// <param name="OnlyAdds">The change keeps all that the configuration has, so it needs no --force.</param>
internal sealed record MigratedDocument(
    ConfigurationPath Path,
    string Effect,
    IReadOnlyList<string> Sources,
    IReadOnlyList<string> Secrets,
    IReadOnlyList<string> Credentials,
    bool OnlyAdds
);

internal sealed record MigratedName(string Name, IReadOnlyList<string> Documents);

/// <param name="Names">The number of names whose answers were compared.</param>
/// <param name="WithPublished">Concord's side was what it serves now, without any draft.</param>
/// <param name="Equal">The number of those names without a difference.</param>
/// <param name="Excluded">What the operator has left out.</param>
/// <param name="Unseen">What the API of the old server cannot show.</param>
internal sealed record ComparedServer(
    string Url,
    int Names,
    bool WithPublished,
    int Equal,
    IReadOnlyList<string> Excluded,
    IReadOnlyList<string> Unseen
);

/// <summary>The result of a migration, and its JSON form.</summary>
internal sealed record MigrationReport(
    IReadOnlyList<MigratedDocument> Documents,
    int ComparedValues,
    IReadOnlyList<Difference> Differences,
    IReadOnlyList<Remark> LeftOut,
    IReadOnlyList<Remark> Notes
)
{
    public bool DryRun { get; init; }

    /// <summary>What the clients of the old system ask for, and the documents that they get.</summary>
    public IReadOnlyList<MigratedName> Names { get; init; } = [];

    /// <summary>Null if only the export was compared.</summary>
    public ComparedServer? ComparedWith { get; init; }

    /// <summary>What could not be asked or read. It never counts as equal.</summary>
    public IReadOnlyList<Remark> NotCompared { get; init; } = [];

    /// <summary>What the old system has, or may have, and no export has.</summary>
    public IReadOnlyList<Remark> NotInExport { get; init; } = [];

    /// <summary>Null if there is nothing to publish.</summary>
    public string? PublishCommand { get; init; }

    /// <param name="drafts">The server's answer for each document of the plan, in the same order.</param>
    public static MigrationReport Of(SourceSet source, MigrationPlan plan, IReadOnlyList<BulkDraft> drafts)
    {
        var documents = plan.Documents.Zip(drafts, (planned, draft) =>
            new MigratedDocument(
                draft.Id.ToRecord(),
                JsonNamingPolicy.CamelCase.ConvertName(draft.Effect.ToString()),
                planned.Sources,
                [.. planned.Secrets, .. planned.Credentials],
                planned.Credentials,
                draft.OnlyAdds
            )
        );
        var placeholders = plan
            .Documents.Where(static one => one.Document.Content.Contains("${", StringComparison.Ordinal))
            .Select(static one => new Remark(
                one.Path.Text,
                "Its ${…} stay as they are. The service fills them in, as before."
            ));
        return new(
            [.. documents.OrderBy(static one => one.Path.ToString(), StringComparer.Ordinal)],
            plan.Compared,
            [.. plan.Differences.OrderBy(static one => one.OnlyOwnClients)],
            [.. source.LeftOut],
            [
                .. plan.Notes,
                .. placeholders,
                .. drafts.SelectMany(
                    static one => one.Notes,
                    static (one, note) => new Remark(one.Id.ToRecord().ToString(), note)
                ),
            ]
        )
        {
            Names =
            [
                .. plan.Names.Select(static one => new MigratedName(
                    one.Name,
                    [.. one.Parts.Select(static part => part.Path.Text)]
                )),
            ],
        };
    }

    public bool IsProved() => Differences.Count == 0 && NotCompared.Count == 0;

    /// <summary>A missing value stays null.</summary>
    public MigrationReport Hiding(Func<Difference, bool> isHidden, string standIn) =>
        this with
        {
            Differences =
            [
                .. Differences.Select(one =>
                    isHidden(one)
                        ? one with
                        {
                            Before = one.Before is null ? null : standIn,
                            After = one.After is null ? null : standIn,
                        }
                        : one
                ),
            ],
        };

    public MigrationReport With(Comparison comparison, string url, bool withPublished) =>
        this with
        {
            ComparedWith = new(
                url,
                comparison.Names,
                withPublished,
                comparison.Equal,
                comparison.Excluded,
                comparison.Unseen
            ),
            Differences = [.. comparison.Differences, .. Differences],
            NotCompared = comparison.NotCompared,
            NotInExport = comparison.Warnings,
        };

    public MigrationReport WithoutOldServer(SourceSet source) =>
        OldServer.UnknownWithout(source.System) is { } warning
            ? this with
            {
                NotInExport = [new(source.System, warning)],
            }
            : this;

    /// <summary>'publish --all' takes the author's own drafts, which may differ from the migrated ones.</summary>
    public MigrationReport WithNotesOnOwnDrafts(IReadOnlyList<ConfigurationPath> own, IReadOnlyList<BulkDraft> drafts)
    {
        var migrated = drafts
            .Where(static one => one.Effect != DraftEffect.AlreadyPublished)
            .Select(static one => one.Id.ToRecord())
            .ToList();
        return this with
        {
            Notes =
            [
                .. Notes,
                .. own.Except(migrated)
                    .Select(static path => new Remark(
                        path.ToString(),
                        "You drafted this earlier. The publish command includes it."
                    )),
                .. migrated
                    .Except(own)
                    .Select(static path => new Remark(
                        path.ToString(),
                        "Somebody else drafted this. The publish command leaves it out."
                    )),
            ],
        };
    }
}
