using Concord.Admission;
using Concord.Configuration.Encryption;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Delivery;

/// <summary>
/// Removes the secrets that a poller still uses from the reason of its rejection. Another request has delivered them,
/// perhaps at another member, so they are read again with the rights of the poller.
/// </summary>
internal sealed class AppliedSecrets(ConfigStore store, ViewResolver resolver, ConfigQuery query)
{
    public async Task<InstanceReport> RedactAsync(InstanceReport report, CancellationToken cancellation) =>
        report is { Applied: { } applied, Rejected: { Reason.Length: > 0 } rejected }
        && store.View().Get(SecretRecords.Keys.Span) is not null
            ? report with
            {
                Rejected = rejected with
                {
                    Reason = await store.RunAsync(
                        WorkClass.ConfigRead,
                        state => Redact(state, applied, rejected),
                        cancellation
                    ),
                },
            }
            : report;

    /// <summary>
    /// Old and new secrets go in one pass. If they share a part, a later pass would not recognise the short rest.
    /// </summary>
    private string Redact(ConfigState state, ApplyReport applied, ApplyReport rejected)
    {
        var reason = rejected.Reason;
        if (!ViewSecrets.MayBeIn(state, ViewLayers.Of(state, query.Key).Scopes))
        {
            return reason;
        }

        if (Find(state, applied) is not { } used)
        {
            return SentSecrets.HiddenReason;
        }

        if (SecretRedaction.Of(reason, used.Secrets) == reason)
        {
            return reason;
        }

        return Find(state, rejected) is { } offered
            ? SecretRedaction.Of(reason, used.Secrets.Concat(offered.Secrets))
            : SentSecrets.HiddenReason;
    }

    /// <summary>Null if the release is pruned or rewritten, or if the poller may no longer read it.</summary>
    private ResolvedView? Find(ConfigState state, ApplyReport report)
    {
        var key = query.Key;
        try
        {
            var then = new ViewKey(key.Application, key.Environment, key.Names, key.Labels, report.Release);
            var view = resolver.Get(state, new(then), "applied").Delivered;
            return ResolvedView.TextOf(query.VersionOf(view)) == ResolvedView.TextOf(report.Version) ? view : null;
        }
        catch (ConfigException)
        {
            return null;
        }
    }
}
