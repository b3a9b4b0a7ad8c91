using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Mvcc;

namespace Concord.Configuration.Releases;

/// <summary>What a release does with one configuration.</summary>
/// <param name="Before">The release and the document before. 0 and null if there is none.</param>
/// <param name="Content">What is written for it.</param>
/// <param name="DraftRevision">The revision of the draft that is published. Null for a rollback.</param>
public sealed record ReleaseStep(
    ConfigPath Path,
    (long Release, ConfigDocument? Document) Before,
    ConfigDocument? After,
    ReleaseContent Content,
    long? DraftRevision
)
{
    /// <inheritdoc cref="ReleaseItem.DraftedBy"/>
    public IReadOnlyList<string>? DraftedBy { get; init; }
}

/// <summary>A configuration whose draft holds changes by others than the publisher.</summary>
public sealed record DraftedByOthers(ConfigPath Path, IReadOnlyList<string> Authors);

/// <summary>
/// A release that is ready to be written: its changes, and the transaction that makes all of them or none.
/// </summary>
public sealed record ReleasePlan
{
    public required long Number { get; init; }

    /// <summary>The configurations that it touches.</summary>
    public required IReadOnlyList<ConfigPath> Paths { get; init; }

    public required IReadOnlyList<KeyDifference> Changes { get; init; }

    public required IReadOnlyList<ConfigPath> TextOnly { get; init; }

    /// <summary>The parts that were drafted by people other than the publisher.</summary>
    public IReadOnlyList<DraftedByOthers> Others { get; init; } = [];

    /// <summary>
    /// Identifies what the release changes: which draft replaces which release. It is made from their numbers and not
    /// from their texts, because somebody who may not read a text could guess it from its hash.
    /// </summary>
    public required string Mark { get; init; }

    /// <summary>Every application in an environment whose views it can change.</summary>
    public IReadOnlyList<Scope> Reaches { get; init; } = [];

    public required TransactionOperation Transaction { get; init; }

    /// <param name="unchangedDrafts">Drafts that equal what is published. They are removed with the release.</param>
    public static ReleasePlan Of(
        ConfigState state,
        IReadOnlyList<ReleaseStep> steps,
        IReadOnlyList<StoredDraft> unchangedDrafts,
        ReleaseOrigin origin,
        long rollbackTo
    )
    {
        var (last, counterRevision) = state.LastRelease();
        var changes = new List<KeyDifference>();
        var textOnly = new List<ConfigPath>();
        var characters = 0L;
        foreach (var step in steps)
        {
            var before = changes.Count;
            changes.AddRange(KeyDiff.Of(step.Path, step.Before.Document, step.After));
            characters += changes.Skip(before).Sum(static change => change.Characters);
            KeyDiff.CheckSize(characters);
            if (changes.Count == before)
            {
                textOnly.Add(step.Path);
            }
        }

        return new()
        {
            Number = last + 1,
            Mark = MarkOf(steps),
            Paths = steps.Select(static step => step.Path).ToList(),
            Changes = changes,
            TextOnly = textOnly,
            Transaction = Write(last + 1, counterRevision, steps, unchangedDrafts, origin, rollbackTo),
        };
    }

    private static string MarkOf(IReadOnlyList<ReleaseStep> steps) =>
        Convert.ToHexStringLower(
            SHA256.HashData(
                Encoding.UTF8.GetBytes(
                    string.Join(
                        '\n',
                        steps.Select(static step =>
                            string.Create(
                                CultureInfo.InvariantCulture,
                                $"{step.Path.Text} {step.Before.Release} {step.DraftRevision}"
                            )
                        )
                    )
                )
            )
        );

    /// <summary>
    /// Every release writes the counter. So the transaction compares only the revision of the counter, instead of every
    /// head, document and import that the plan was made from. Drafts can change between releases, so each published one
    /// is compared too.
    /// </summary>
    private static TransactionOperation Write(
        long number,
        long counterRevision,
        IReadOnlyList<ReleaseStep> steps,
        IReadOnlyList<StoredDraft> unchangedDrafts,
        ReleaseOrigin origin,
        long rollbackTo
    )
    {
        var comparisons = new List<Comparison> { At(ConfigKeys.Counter, counterRevision) };
        var writes = new List<Operation>
        {
            new PutOperation(ConfigKeys.Counter, Encoding.UTF8.GetBytes(number.ToString(CultureInfo.InvariantCulture))),
            new PutOperation(
                ConfigKeys.Release(number),
                Records.Encode(ReleaseRecord.Of(number, origin, rollbackTo, steps.Select(Item).ToList()))
            ),
        };
        foreach (var step in steps)
        {
            writes.Add(new PutOperation(ConfigKeys.Content(step.Path, number), step.Content.Encode()));
            writes.Add(
                new PutOperation(
                    ConfigKeys.Head(step.Path),
                    Records.Encode(new ConfigHead(number, step.After?.Format ?? default, step.After is null))
                )
            );
            if (step.DraftRevision is { } revision)
            {
                comparisons.Add(At(ConfigKeys.Draft(step.Path), revision));
                writes.Add(new DeleteOperation(KeyRange.Single(ConfigKeys.Draft(step.Path))));
            }
        }

        foreach (
            var (application, environment) in steps
                .Select(static step => (step.Path.Application, step.Path.Environment))
                .Distinct()
        )
        {
            writes.Add(new PutOperation(ConfigKeys.History(application, environment, number), default));
        }

        foreach (var draft in unchangedDrafts)
        {
            comparisons.Add(At(ConfigKeys.Draft(draft.Path), draft.Revision));
            writes.Add(new DeleteOperation(KeyRange.Single(ConfigKeys.Draft(draft.Path))));
        }

        return new(comparisons, writes, []);
    }

    private static ReleaseItem Item(ReleaseStep step) =>
        new(step.Path.Text, step.After?.Format ?? default, step.After is null, step.Before.Release)
        {
            DraftedBy = step.DraftedBy,
        };

    public static Comparison At(ReadOnlyMemory<byte> key, long revision) =>
        new(KeyRange.Single(key), ComparisonTarget.ModRevision, ComparisonResult.Equal) { Number = revision };
}
