using System.Security.Cryptography;
using System.Text;
using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Shared;
using Microsoft.AspNetCore.Http;

namespace Concord.WebConsole.Pages.Configurations;

/// <summary>The drafted changes of an environment, and those whose boxes are ticked.</summary>
public sealed record DraftPicks(IReadOnlyList<KeyChange> Drafted, IReadOnlyList<KeyChange> Picked)
{
    public const string Form = "publish";
    public const string Field = "pick";

    /// <summary>Has the <see cref="Fingerprint"/> of the boxes that the preview was made for.</summary>
    public const string ShownField = "picked";

    /// <summary>All rows are shown up to this number, and a form may have only so many fields.</summary>
    private const int OfferedMax = 300;

    /// <summary>A single change needs a box only if a review holds it.</summary>
    public bool IsOffered =>
        Drafted.Count <= OfferedMax
        && ChangeTable.RowsOf(Drafted).Count() <= OfferedMax
        && (
            Drafted.DistinctBy(Name).Count() > 1
            || Drafted.Any(static one => one.ReviewState is "scheduled" or "rejected")
        );

    /// <summary>
    /// Null if the environment is published as a whole. That includes changes of comments, which have no box. Keys of
    /// several people are named, because the server would take only the visitor's.
    /// </summary>
    public Selection[]? Selections =>
        !IsOffered
        || (
            Picked.Count == Drafted.Count
            && Drafted.All(one => one.Review == Drafted[0].Review && one.ReviewState is "" or "open")
            && Drafted.All(one => one.Authors.Equals(Drafted[0].Authors))
        )
            ? null
            : [.. Picked.GroupBy(static one => one.Id).Select(Select)];

    /// <summary>Without a form, it ticks what no review holds, or else the open reviews.</summary>
    public static DraftPicks Of(Visit visit, IReadOnlyList<KeyChange> drafted)
    {
        if (IsSent(visit))
        {
            // The rows of a list that show its moved elements share the box of their first change.
            var sent = Sent(visit).ToHashSet();
            var lists = drafted
                .Where(one => one.ByElement is not null && sent.Contains(Name(one)))
                .Select(ListOf)
                .ToHashSet();
            return new(
                drafted,
                [
                    .. drafted.Where(one =>
                        sent.Contains(Name(one)) || (one.ByElement is not null && lists.Contains(ListOf(one)))
                    ),
                ]
            );
        }

        var state = drafted.Any(static one => one.Review == 0) ? "" : "open";
        return new(drafted, [.. drafted.Where(one => one.ReviewState == state)]);

        static (ConfigurationId, string) ListOf(KeyChange change) => (change.Id, ChangeRevert.UnitOf(change.Key));
    }

    /// <summary>True if the visitor has changed boxes since the preview was made.</summary>
    public static bool HaveChanged(Visit visit) => IsSent(visit) && Fingerprint(Sent(visit)) != visit.Form(ShownField);

    /// <summary>A hash, because browsers change the line breaks in a field, and keys may be long.</summary>
    /// <remarks>The keys of a flag that is shown in words share their box.</remarks>
    public static string Name(KeyChange change) =>
        Fingerprint([$"{change.Id.Name}@{Link.Selector(change.Id)} {change.Flag?.Name ?? change.Key}"]);

    public static string Fingerprint(IEnumerable<string> names) =>
        Convert.ToHexStringLower(
            SHA256.HashData(Encoding.UTF8.GetBytes(string.Join(' ', names.Distinct().Order(StringComparer.Ordinal))))
        )[..24];

    /// <summary>Shows the values of the plan, because the form publishes that plan. It takes whole lists.</summary>
    public DraftPicks With(PublishResponse plan)
    {
        var known = Drafted.ToLookup(static one => (one.Id, one.Key));
        var planned = plan.Changes.Select(static one => one.Clone()).ToList();
        foreach (var change in planned)
        {
            var origin = known[(change.Id, change.Key)].FirstOrDefault(new KeyChange());
            change.Authors.Add(origin.Authors);
            (change.Review, change.ReviewState) = (origin.Review, origin.ReviewState);

            // The boxes must have the names that the diff gives them when the form is sent.
            change.Flag = origin.Flag is null ? null : change.Flag ?? origin.Flag;
        }

        var byKey = planned.ToLookup(static one => (one.Id, one.Key));
        return new(
            [
                .. Drafted
                    .Select(one => byKey[(one.Id, one.Key)].FirstOrDefault(one))
                    .UnionBy(planned, static one => (one.Id, one.Key)),
            ],
            planned
        );
    }

    public static bool IsSent(Visit visit) =>
        HttpMethods.IsPost(visit.Http.Request.Method) && visit.Form(ShownField).Length > 0;

    private static IEnumerable<string> Sent(Visit visit) => visit.Http.Request.Form[Field].OfType<string>();

    /// <summary>With all rows of a document, the empty key adds its deletion or its new format.</summary>
    private Selection Select(IGrouping<ConfigurationId, KeyChange> picked) =>
        new()
        {
            Target = new()
            {
                Application = picked.Key.Application,
                Environment = picked.Key.Environment,
                Name = picked.Key.Name,
                Selector = { picked.Key.Selector },
            },
            Keys =
            {
                picked.Select(static one => one.Key),
                picked.Count() == Drafted.Count(one => one.Id.Equals(picked.Key)) ? (string[])[""] : [],
            },
        };
}
