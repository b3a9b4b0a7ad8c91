using Concord.Configuration.Resolution;
using Concord.Protocol.V1;

namespace Concord.Configuration.Delivery;

/// <summary>
/// The secrets that an instance has got. They are removed from the reason of its rejection, because validators quote
/// values. One thread adds views, and another one redacts reports.
/// </summary>
internal sealed class SentSecrets
{
    public const string HiddenReason = Model.Rejection.HiddenReason;

    private volatile Sent _last = new("", []);
    private Sent _applied = new("", []);

    public void Add(string version, ResolvedView view) => _last = new(version, view.Secrets);

    /// <summary>False if an earlier connection has delivered what the instance uses.</summary>
    public bool Knows(ApplyReport applied) =>
        ResolvedView.TextOf(_applied.Version) == ResolvedView.TextOf(applied.Version);

    public ApplyReport Redact(ApplyReport report)
    {
        var last = _last;
        var (version, secrets) = last;
        _applied = report.Applied && report.Version == version ? last : _applied;
        return report.Reason.Length == 0 ? report
            : report.Version == version
                ? report with
                {
                    Reason = SecretRedaction.Of(report.Reason, secrets.Concat(_applied.Secrets)),
                }
            : report with { Reason = HiddenReason };
    }

    private sealed record Sent(string Version, IReadOnlyCollection<string> Secrets);
}
