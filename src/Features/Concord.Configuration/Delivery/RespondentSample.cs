using Concord.Configuration.Releases.Questions;
using Concord.Configuration.Resolution;

namespace Concord.Configuration.Delivery;

/// <summary>
/// Thins a fleet out to the subscribers that a release may ask. The release waits for them, and describing all
/// instances of a large fleet would delay it noticeably.
/// </summary>
internal static class RespondentSample
{
    /// <summary>Of each kind, those that <see cref="Inquiry"/> would ask first.</summary>
    public static IEnumerable<ViewSubscription> Of(IEnumerable<ViewSubscription> all) =>
        all.Where(static one => one.Instance.Validator.Length > 0)
            .GroupBy(Kind.Of)
            .SelectMany(static same =>
                same.OrderBy(static one => one.Instance.Id, StringComparer.Ordinal).Take(Inquiry.AskedMax)
            );

    /// <summary>All that decides the cohort of a subscriber, and whether it is asked before others.</summary>
    /// <param name="View">With all labels, because the change may add an overlay for any of them.</param>
    /// <param name="HasApplied">Null if it has not reported.</param>
    private readonly record struct Kind(
        ViewKey View,
        long Staged,
        string Validator,
        string Client,
        bool IsRefused,
        bool? HasApplied
    )
    {
        public static Kind Of(ViewSubscription one) =>
            new(
                one.Query.Key,
                one.Key.Staged,
                one.Instance.Validator,
                one.Instance.Client,
                one.IsRefused,
                one.Report?.Applied
            );
    }
}
