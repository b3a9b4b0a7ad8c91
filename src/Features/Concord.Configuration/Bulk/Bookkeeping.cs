using Concord.Configuration.Approvals;
using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Bulk;

/// <summary>What an apply writes about the files that equal what is published.</summary>
internal sealed class Bookkeeping
{
    /// <summary>New <see cref="AppliedVersions"/>.</summary>
    public List<(ConfigPath Path, long Release)> Matched { get; } = [];

    public List<(string Application, StoredSchema Schema)> MatchedSchemas { get; } = [];

    /// <summary>Drafts of earlier files, whose change was taken back before its review ended.</summary>
    public List<StoredDraft> OutdatedDrafts { get; } = [];

    /// <summary>The state may be newer than the comparison, so what has changed since is left alone.</summary>
    public void Write(DraftBatch batch, Actor actor, DateTimeOffset time)
    {
        var state = batch.State;
        foreach (var (path, release) in Matched.Where(one => AppliedVersions.Of(state, one.Path.Text) < one.Release))
        {
            batch.Add(new([], [AppliedVersions.Put(path.Text, release)], []), ConfigRights.ToEdit(path));
        }

        foreach (var (application, schema) in MatchedSchemas)
        {
            batch.Add(
                new([], KnownVersions.Applied(application, schema), []),
                state.Rights.ToUse(ConfigurationRight.Owner, application, "*")
            );
        }

        var discarded = OutdatedDrafts.FindAll(one => state.Draft(one.Path)?.Revision == one.Revision);
        discarded.ForEach(one => batch.Write(one.Path, null));

        var paths = discarded.Select(static one => one.Path).ToHashSet();
        var emptied = discarded
            .SelectMany(static one => one.Record.Parts ?? [])
            .Select(static part => part.Review)
            .Distinct()
            .Select(number => ApprovalRecords.Review(state, number))
            .OfType<ReviewRecord>()
            .Where(review => review.IsOpen && PathsOf(review).All(paths.Contains));

        foreach (var review in emptied)
        {
            batch.Add(
                ApprovalRecords.Save(
                    state,
                    review.With(ReviewStep.Withdraw, actor, time, "The files no longer have this change.")
                )
            );
        }
    }

    /// <summary>A review of files names each of its documents.</summary>
    public static IEnumerable<ConfigPath> PathsOf(ReviewRecord review) =>
        review
            .ReleaseTargets()
            .Select(static one => new ConfigPath(one.Application, one.Environment, one.Name ?? "", one.Selector));
}
