using Concord.Configuration.Approvals;
using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Overview;

/// <summary>What a user leaves behind: drafts, schedules, and secrets that may need a rotation.</summary>
internal sealed class HandoverReport(ConfigState state, string user)
{
    public Handover Read() =>
        new()
        {
            Drafts = { Drafts() },
            Schedules = { Schedules() },
            Secrets = { ConfigRights.Of(state.Store, user) is { } rights ? Secrets(rights) : [] },
        };

    private IEnumerable<Handover.Types.KeyList> Drafts() =>
        from path in state.Items(ConfigKeys.AllDrafts).Select(ConfigKeys.PathOfDraft).OfType<ConfigPath>()
        let draft = state.Draft(path)!.Record
        where (draft.Parts ?? [new(draft.Authors)]).Any(HasWritten)
        let partOf = DraftParts.Finder(draft)
        let units = DraftParts.Changes(state, path, draft).Select(static unit => unit.Key)
        select Keys(path, units.Where(unit => unit != ChangeUnits.Document && HasWritten(partOf(unit))));

    private bool HasWritten(DraftPart part) =>
        part.Authors.Any(author => (AuthorName.Split(author)?.User ?? author) == user);

    private IEnumerable<Handover.Types.Schedule> Schedules() =>
        from review in ApprovalRecords.Open(state)
        where review.Schedule?.User == user
        select new Handover.Types.Schedule
        {
            Review = review.Number,
            TimeUnixMs = review.Schedule!.Time.ToUnixTimeMilliseconds(),
            Targets = { review.Targets.Select(static one => $"{one.Application}/{one.Environment}").Distinct() },
        };

    private IEnumerable<Handover.Types.KeyList> Secrets(ConfigRights rights) =>
        from head in state.AllHeads()
        where !head.Removed && SecretMask.IsIn(state.Document(head)?.Content)
        where rights.MayReadSecrets(head.Path) || IsReadThroughShare(rights, head.Path)
        select Keys(head.Path, SecretSealer.SecretsOf(head.Path, state.Document(head)).Select(static one => one.Key));

    /// <summary>The defaults serve each environment of an importer, also one that it has no settings for.</summary>
    private bool IsReadThroughShare(ConfigRights rights, ConfigPath path) =>
        state
            .Importing(path.Application)
            .Select(static list => list.Path.Application)
            .Where(importer => rights.IsShared(path.Application, importer))
            .Any(importer =>
                path.Environment == ConfigNames.DefaultEnvironment
                    ? rights.Has(ConfigurationRight.ReadSecrets, importer, ConfigNames.DefaultEnvironment)
                    : new Importer(importer, path.Environment, EnvironmentNames.Twin(path.Environment)).Grants(
                        rights,
                        ConfigurationRight.ReadSecrets
                    )
            );

    private static Handover.Types.KeyList Keys(ConfigPath path, IEnumerable<string> keys) =>
        new() { Configuration = path.Text, Keys = { keys } };
}
